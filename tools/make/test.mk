# The tiers of tests; docs/reference/tests.md explains them.
#   make check        the tests and linters of the changed files, and further tests within a budget
#   make test         the quick tests; MODEL=consensus.raft or TESTS=PATHS chooses tests of any cost
#   make test-slow    what CI adds: type checkers, sanitizers, all lessons, and one part of the slow tests
#   make test-whole   everything, with the newest libraries; it continues where it stopped
SINCE = HEAD
PART  = $(strip $(shell cat tests/part.txt))
TESTS =
# A file stays with one worker, so that what its tests share (a wheel, the book, a browser) is made once.
PYTEST = $(BIN)/python -m pytest -q -n $(JOBS) --dist loadfile
# Slow tests get a worker to spare, since kernels, browsers and real programs often wait.
SLOW_PYTEST = $(PYTEST) -n $$(($(JOBS) + 1))
QUIETLY = -s --no-print-directory

.PHONY: check test test-slow test-whole test-release costs constraints test-packages quick-setup slow-setup \
        check-python check-model check-ports stage-python stage-c

check: test-packages
	@$(MAKE) $(QUIETLY) in-place
	$(IN_PLACE) $(PYTEST) --dist worksteal --tier all --changed-since '$(SINCE)'

ifdef MODEL_TESTS
test: check-model
else ifneq ($(TESTS),)
test: slow-setup
	$(SLOW_PYTEST) --tier all $(TESTS)
else
test: quick-setup
	$(PYTEST) --tier quick
endif

check-model: test-packages
	@$(MAKE) $(QUIETLY) in-place
	$(IN_PLACE) $(PYTEST) --dist worksteal --tier quick,ci,parts --model $(MODEL) $(MODEL_TESTS) tests/models/test_*

test-slow: slow-setup
	@$(MAKE) $(QUIETLY) -j$(JOBS) lib-asan lib-tsan
	$(SLOW_PYTEST) --tier 'ci,$(PART)'

# The folder holds an environment without pinned versions, zig included, and the list of the tests that have passed.
WHOLE = build/whole
test-whole: export CONSTRAINTS =
test-whole: export DISTLAB_STRICT ?= 1
test-whole: override VENV = $(WHOLE)/venv
test-whole:
	@$(PYTHON) tools/make/whole_run.py $(WHOLE)
	@rm -f build/page/zig
	@tools/make/prepare.sh $(PYTHON) slow
	@$(MAKE) $(QUIETLY) VENV=$(VENV) build/page/zig
	@$(MAKE) $(QUIETLY) VENV=$(VENV) slow-setup
	@$(MAKE) $(QUIETLY) -j$(JOBS) lib-asan lib-tsan
	VENV=$(VENV) $(SLOW_PYTEST) --tier all --resume=$(WHOLE)/passed.txt $(TESTS)
	@$(if $(TESTS),,touch $(WHOLE)/finished)

# Pins the versions that `make test-whole` has passed with.
constraints:
	@[ -e $(WHOLE)/finished ] || { echo '`make test-whole` must pass first: it tries the newest versions' >&2; exit 2; }
	$(WHOLE)/venv/bin/pip freeze --all --exclude distlab --exclude pip > $(WHOLE)/versions.txt
	{ grep '^#' tests/constraints.txt; cat $(WHOLE)/versions.txt; } > $(WHOLE)/constraints.txt
	mv $(WHOLE)/constraints.txt tests/constraints.txt

# Records the costs of the quick tests, which include the new ones, or those of TESTS.
costs: $(if $(TESTS),slow-setup,quick-setup)
	$(PYTEST) --record-costs --tier $(if $(TESTS),all $(TESTS),quick)

# System packages come first: every later step may need them.
test-packages:
	@tools/make/prepare.sh $(PYTHON) tests

quick-setup: test-packages
	@echo 'installing packages and building'
	@$(MAKE) $(QUIETLY) $(VENV)/.quick

slow-setup:
	@tools/make/prepare.sh $(PYTHON) slow
	@$(MAKE) $(QUIETLY) $(VENV)/.test
	@$(MAKE) $(QUIETLY) $(VENV)/.needs-real

# The source distribution, the wheel, the second compiler, the book, Pyodide, and the compilers of other systems.
test-release: slow-setup
	$(SLOW_PYTEST) --tier ci,parts -m release $(shell grep -rl --include='test_*.py' 'mark\.release' tests)

# All other tests in Python; and all in C, without and with sanitizers.
check-python:
	$(SLOW_PYTEST) --tier quick,ci,parts -m 'not release' --ignore-glob '*.c'

stage-python: test-packages
	$(MAKE) $(VENV)/.test
	$(MAKE) -s check-walks

stage-c: test-packages
	$(MAKE) -s javascript-tools check-c check-threads

# axe-core and the width of a phone on every page of a built site, or on those that match PAGES='lessons/03*/*'.
SITE = build/book
.PHONY: check-site
check-site: $(VENV)/.test
	DISTLAB_SITE='$(SITE)' DISTLAB_SITE_PAGES='$(PAGES)' \
	    $(BIN)/python -m pytest -qs --timeout 0 tests/docs/test_book.py -k accessible

# The core compiles for other systems. `make ports` also runs it there, which needs emulators.
PORT_TARGETS = x86_64-windows-gnu aarch64-macos.11.0
.PHONY: $(PORT_TARGETS:%=port-%)
check-ports: $(PORT_TARGETS:%=port-%)
$(PORT_TARGETS:%=port-%): port-%: build/page/zig
	$(MAKE) VARIANT=$* CC='build/page/zig cc -target $*' AR='build/page/zig ar' \
	    CFLAGS='-O0 -g0 -fno-sanitize=undefined -Wno-enum-float-conversion' lib
	@echo 'the core compiles for $*'
