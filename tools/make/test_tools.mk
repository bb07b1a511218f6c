# Programs that tests use, and that neither pip nor Debian brings.
.PHONY: javascript-tools workflow-tools

# The linter and the type checker of JavaScript, and axe-core, in the versions that package.json names.
javascript-tools: build/javascript/package.json
build/javascript/package.json: tools/javascript/package.json
	@mkdir -p $(@D) && cp $< $@
	npm install --prefix $(@D) --include=dev --no-package-lock --no-audit --no-fund --ignore-scripts --loglevel=error

# Installs the program of a target build/NAME/VERSION.
FROM_CONDA_FORGE = micromamba create -qy -p $(abspath $(@D)) --override-channels -c conda-forge $(notdir $(@D))=$(@F)

# The linter of GitHub's workflows: conda-forge's build, or else one from its source.
ACTIONLINT = 1.7.12
workflow-tools: build/actionlint/$(ACTIONLINT)
build/actionlint/$(ACTIONLINT):
	rm -rf $(@D)
	if command -v micromamba >/dev/null; then $(FROM_CONDA_FORGE); \
	else GOBIN=$(abspath $(@D))/bin go install github.com/rhysd/actionlint/cmd/actionlint@v$(ACTIONLINT); fi
	touch $@

# The driver of Firefox, which Debian lacks: conda-forge's build, or else one from its source.
GECKODRIVER = 0.37.1
.PHONY: firefox-driver
firefox-driver: build/geckodriver/$(GECKODRIVER)
build/geckodriver/$(GECKODRIVER):
	rm -rf $(@D)
	if command -v micromamba >/dev/null; then $(FROM_CONDA_FORGE); \
	else cargo install -q --locked --debug --root $(@D) geckodriver@$(GECKODRIVER); fi
	touch $@

# Another Python with the libraries of distlab, for tests/package/test_other_pythons.py: `make build/python3.14/ready`.
build/python%/ready: pyproject.toml tests/constraints.txt
	rm -rf $(@D)
	micromamba create -qy -p $(abspath $(@D)) --override-channels -c conda-forge --no-pyc python=$* pip
	$(@D)/bin/python tools/make/requirements.py > $(@D)/requirements.txt
	$(@D)/bin/python -m pip install -q --disable-pip-version-check --root-user-action ignore --no-compile $(PINNED) \
	    -r $(@D)/requirements.txt pytest pytest-timeout simpy
	touch $@
