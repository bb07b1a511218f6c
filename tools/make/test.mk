# The tests. `make test`: C tests under sanitizers, then pytest. `make test MODEL=consensus.raft`: those about one
# model. `make test-release`: what only a release needs. `make test-whole`: both, without sampling long walks.
ifeq ($(origin MODEL),command line)
MODEL_TESTS := $(shell $(PYTHON) tools/make/model_tests.py $(MODEL))
$(if $(filter 0,$(.SHELLSTATUS)),,$(error $(MODEL_TESTS)))
C_TEST_SOURCES := $(filter %.c,$(MODEL_TESTS)) $(wildcard tests/models/test_*.c)
WALKED = $(MODEL)
else
C_TEST_SOURCES := $(sort $(shell find tests -name 'test_*.c'))
WALKED = $(MODELS)
endif
C_TESTS = $(addprefix $(OUT)/,$(basename $(notdir $(C_TEST_SOURCES))))
# What runs threads, and so runs again under the thread sanitizer, and the folders of csrc that it needs.
THREAD_TESTS   = test_explorer test_policy test_sweep
THREAD_FOLDERS = engine app components/generated_histories components/retry \
                 models/check models/lab/schedule_explorer/specs
# A run for each test, and for the registry walk and the fuzzing one for each model.
WALKS  = $(WALKED:%=walk-%)
FUZZES = $(WALKED:%=fuzz-%)
RUNS   = $(patsubst $(OUT)/%,run-%,$(filter-out $(OUT)/test_registry $(OUT)/test_fuzz,$(C_TESTS)))
# Where the seconds of stages and C tests are noted.
TIMES  = $(CURDIR)/build/times.txt
# A file stays with one worker, so that what its tests share (a wheel, the book, a browser) is made once. There
# is a worker to spare, since tests of kernels, browsers and interrupts often wait.
PYTEST = $(BIN)/python -m pytest -n $$(($(JOBS) + 1)) --dist loadfile -q
# Which cases of the long walks run; empty: all. See tests/support/sampling.py. The number comes from the files of the
# commit, not from its history, which a shallow clone lacks.
SAMPLE := $(shell printf %d 0x0$$(git rev-parse -q --verify 'HEAD^{tree}' 2>/dev/null | cut -c1-5))
SIDE_BY_SIDE = -k -j$$(($(JOBS) + 1)) --output-sync=target --no-print-directory

.PHONY: test test-release test-whole test-sanitizers check-c check-walks check-threads check-python check-model \
        check-ports c-tests stage-python stage-c javascript-tools workflow-tools $(WALKS) $(FUZZES) $(RUNS)

# Written first, because the builds that run side by side all read them.
test test-release: $(UNITS:%=$(BUILD)/units/%.c)

ifdef MODEL_TESTS
test:
	@tools/make/prepare.sh $(PYTHON) tests
	@$(MAKE) -s $(SIDE_BY_SIDE) check-model check-c check-walks
else
test: export DISTLAB_TIMES = $(TIMES)
test:
	@mkdir -p $(dir $(TIMES)) && rm -f $(TIMES)
	$(MAKE) --no-print-directory $(BIN)/python
	$(MAKE) $(SIDE_BY_SIDE) stage-python stage-c
	$(MAKE) check-python
endif

# The source distribution, the wheel, the second compiler, the book, Pyodide, and the compilers of other systems.
test-release: $(VENV)/.test
	@tools/make/prepare.sh $(PYTHON) tests
	@$(if $(TESTS_PYODIDE),$(BROWSER_BUILD) tests,echo 'no tests in Pyodide: they need `make emsdk` or micromamba')
	$(PYTEST) $(SAMPLE:%=--sample=%) -m release $(shell grep -rl --include='test_*.py' 'mark\.release' tests)
	$(MAKE) -s -j$(JOBS) --no-print-directory check-ports

test-whole:
	$(MAKE) test SAMPLE=
	$(MAKE) test-release SAMPLE=
	$(MAKE) conditions intervals

# axe-core and the width of a phone on every page of a built site, or on those that match PAGES='lessons/03*/*'.
SITE = build/book
.PHONY: check-site
check-site: $(VENV)/.test
	DISTLAB_SITE='$(SITE)' DISTLAB_SITE_PAGES='$(PAGES)' \
	    $(BIN)/python -m pytest -qs --timeout 0 tests/docs/test_book.py -k accessible

# Side by side, with a job to spare: pip and apt use one core at most, and often wait for the network.
stage-python:
	@tools/make/timed.sh 'stage: Python packages and build, beside the C tests' $(MAKE) $(VENV)/.test
	@tools/make/timed.sh 'stage: walks without sanitizers' $(MAKE) -s check-walks

stage-c:
	@tools/make/timed.sh 'stage: system packages' tools/make/prepare.sh $(PYTHON) tests
	@tools/make/timed.sh 'stage: C tests' $(MAKE) -s javascript-tools check-c check-threads

# Tests that run for seconds. With sanitizers, optimising any other takes longer than running it.
LONG_TESTS = closed_forms crdt explorer fault_timeline fuzz graph_systems group hosted isolation_% lineage \
             linearizability% machines paxos raft_search reach registry row rpc_theory sampler scene scheduler \
             schedules search session% setup shrink strategies swim_search
TEST_FLAGS_asan = $(if $(filter $(LONG_TESTS),$*),,-O0)

vpath test_%.c $(sort $(dir $(C_TEST_SOURCES)))
$(OUT)/test_%: test_%.c $(LIBRARY)
	@mkdir -p $(@D)
	$(CC) $(FLAGS) $(TEST_FLAGS_$(VARIANT)) $(LINK_$(VARIANT)) -Itests/support $(CFLAGS) \
	    -MMD -MP $< $(LIBRARY) -lcmocka -lm -o $@

-include $(C_TESTS:=.d)

# C tests: built and run in one variant; a sanitizer that is not in the binary is a failure.
c-tests: $(RUNS) $(WALKS) $(FUZZES)

$(WALKS): walk-%: $(OUT)/test_registry
	@tools/make/run_c_test.sh $(VARIANT) $< $* $(WALK_PART)

$(FUZZES): fuzz-%: $(OUT)/test_fuzz
	@tools/make/run_c_test.sh $(VARIANT) $< $*

$(RUNS): run-%: $(OUT)/%
	@tools/make/run_c_test.sh $(VARIANT) $<

# The sanitizers make a run five times as long. So the statistical tests of the registry walk run in full
# without them, and a tenth of their runs with them. `make test-sanitizers` runs all of it with them.
check-c:
	$(MAKE) VARIANT=asan WALK_PART='$(if $(SAMPLE),sample $(SAMPLE),whole)' c-tests

check-walks: lib
	@$(MAKE) WALK_PART=statistics $(WALKS)

test-sanitizers: $(UNITS:%=$(BUILD)/units/%.c)
	@tools/make/prepare.sh $(PYTHON) tests
	$(MAKE) -s $(SIDE_BY_SIDE) VARIANT=asan c-tests

# These tests bring their own models: the registry lists only those of the folders, and no others are compiled.
check-threads: $(BUILD)/threads/app/registry.h
	$(MAKE) VARIANT=tsan OUT=$(BUILD)/threads ONLY='$(THREAD_FOLDERS)' CFLAGS='$(CFLAGS) -iquote $(BUILD)/threads' \
	    $(THREAD_TESTS:%=run-%)

$(BUILD)/threads/app/registry.h: csrc/app/registry.h
	@mkdir -p $(@D)
	grep ^X.dlab_check_ $< > $@

check-python:
	$(PYTEST) $(SAMPLE:%=--sample=%) -m 'not release' tests

check-model: $(VENV)/.needs-test in-place
	$(IN_PLACE) $(PYTEST) -n $(JOBS) --dist load --model $(MODEL) $(filter %.py,$(MODEL_TESTS)) tests/models/test_*.py

# The core compiles for other systems. `make ports` also runs it there, which needs emulators.
PORT_TARGETS = x86_64-windows-gnu aarch64-macos.11.0
.PHONY: $(PORT_TARGETS:%=port-%)
check-ports: $(PORT_TARGETS:%=port-%)
$(PORT_TARGETS:%=port-%): port-%: build/page/zig
	$(MAKE) VARIANT=$* CC='build/page/zig cc -target $*' AR='build/page/zig ar' \
	    CFLAGS='-O0 -g0 -fno-sanitize=undefined -Wno-enum-float-conversion' lib
	@echo 'the core compiles for $*'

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
