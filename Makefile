# The two commands: `make run` (first lessons as pages) and `make test` (everything CI runs).
# Further: make lab, book, playground, bench, soak, properties, install PREFIX=..., uninstall PREFIX=..., generate,
# fingerprints, format, clean.
PYTHON ?= python3
VENV   ?= .venv
BIN     = $(VENV)/bin
CC     ?= cc
PREFIX ?= /usr/local
BUILD   = build/c

# One C library, three ways: release, asan (address and undefined behaviour), tsan (threads).
# -g1 gives their reports files and lines; for a debugger, add CFLAGS=-g.
VARIANT ?= release
FLAGS_release = -O3
FLAGS_asan = -O1 -g1 -fno-omit-frame-pointer -fsanitize=address,undefined,float-cast-overflow -fno-sanitize-recover=undefined
FLAGS_tsan = -O1 -g1 -fno-omit-frame-pointer -fsanitize=thread
WARNINGS = -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Werror
FLAGS = -std=gnu11 -ffp-contract=off -fno-math-errno -fvisibility=hidden -fPIC -pthread -Icsrc/include -Icsrc $(FLAGS_$(VARIANT))

OUT     = $(BUILD)/$(VARIANT)
# Folders of csrc that the library is made of; none: all of them.
ONLY    =
SOURCES = $(sort $(shell find csrc -name '*.c' -not -path 'csrc/binding/*'))
OBJECTS = $(patsubst %.c,$(OUT)/%.o,$(filter $(if $(ONLY),$(foreach folder,$(ONLY),csrc/$(folder)/%),%),$(SOURCES)))
LIBRARY = $(OUT)/libdistlab.a
C_TEST_SOURCES = $(sort $(shell find tests -name 'test_*.c'))
C_TESTS = $(addprefix $(OUT)/,$(basename $(notdir $(C_TEST_SOURCES))))
# What runs threads, and so runs again under the thread sanitizer, and the folders of csrc that it needs.
THREAD_TESTS   = test_explorer test_sweep
THREAD_FOLDERS = engine app components/generated_histories models/check models/lab/schedule_explorer/specs
# A run for each test, and for the registry walk one for each model; the longest begin first.
MODELS := $(shell sed -n 's/^X(dlab_\([a-z0-9]*\)_\(.*\))/\1.\2/p' csrc/app/registry.h)
WALKS  = $(MODELS:%=walk-%)
RUNS   = $(patsubst $(OUT)/%,run-%,$(filter-out $(OUT)/test_registry,$(C_TESTS)))
# How many tests run at once, and where the seconds of stages and C tests are noted.
JOBS  ?= 2
TIMES  = $(CURDIR)/build/times.txt
VERSION = $(shell sed -n 's/^\#define DLAB_VERSION "\(.*\)".*/\1/p' csrc/include/distlab/version.h)

# Python compiles a module when it is first imported, and keeps the result: most that pip installs never are.
unexport PYTHONDONTWRITEBYTECODE

.DELETE_ON_ERROR:
.PHONY: run test lab bench bugs soak book playground page-core lib install uninstall generate generate-check fingerprints properties format clean check-c check-threads check-python c-tests stage-python stage-c $(WALKS) $(RUNS)

run: $(VENV)/.notebooks
	$(BIN)/python tools/pages.py build/pages

test: export DISTLAB_TIMES = $(TIMES)
test:
	@mkdir -p $(dir $(TIMES)) && rm -f $(TIMES)
	$(MAKE) --no-print-directory $(BIN)/python
	$(MAKE) -k -j$$(($(JOBS) + 1)) --output-sync=target --no-print-directory stage-python stage-c
	$(MAKE) check-python

# Side by side, with a job to spare: pip and apt use one core at most, and often wait for the network.
stage-python:
	@tools/timed.sh 'stage: Python packages and build, beside the next two' $(MAKE) $(VENV)/.test

stage-c:
	@tools/timed.sh 'stage: system packages' tools/prepare.sh $(PYTHON) tests
	@tools/timed.sh 'stage: C tests' $(MAKE) -s check-c check-threads lib

lab: $(VENV)/.notebooks
	$(BIN)/python -m distlab notebooks build/lab
	cd build/lab && $(abspath $(BIN))/jupyter lab

# All pages, offline; lessons that did not change are not executed again.
book: $(VENV)/.docs
	$(BIN)/python tools/book build/book

# All models and a checker for histories as web pages, for any web server or a folder on disk.
playground: $(VENV)/.notebooks
	$(BIN)/python -m distlab playground build/playground

# Every figure of speed beside its goal and its peers; BENCH="models raft" prints some.
bench: $(VENV)/.test
	$(BIN)/pip install -q --disable-pip-version-check 'simpy>=4'
	$(BIN)/python benchmarks/peer.py
	$(BIN)/python benchmarks/run.py $(BENCH)

# Every planted bug of Raft: how a search finds it, and how short its schedule gets.
bugs: $(VENV)/.test
	$(BIN)/python benchmarks/bugs.py

# A million random schedules of Raft without a bug, then each planted bug by the same ones; goes on where it was.
soak: $(VENV)/.test
	mkdir -p build
	$(BIN)/python benchmarks/soak.py --state build/soak.json

# Windows, macOS and Arm from here: builds, C tests in emulators, same results. PORTS=--help shows the parts.
.PHONY: ports
ports: build/page/zig
	$(BIN)/python tools/ports $(PORTS)

generate: $(VENV)/.test
	$(BIN)/python tools/generate.py

generate-check: $(VENV)/.test
	$(BIN)/python tools/generate.py --check

# Record what the models compute, after a change that is meant; `make test` compares with this record.
fingerprints: $(VENV)/.test
	$(BIN)/python tools/fingerprints.py --record

# Random settings of every model, more than `make test` tries: PROPERTIES="--seed 7 --settings 1000 consensus.raft".
properties: $(VENV)/.test
	$(BIN)/python tests/properties $(PROPERTIES)

format: $(VENV)/.test
	$(BIN)/clang-format -i $(shell find csrc page tests benchmarks examples -name '*.[ch]')
	$(BIN)/ruff check --fix -q python tests tools benchmarks examples

# The core for web pages: WebAssembly, compressed, part of the package from then on. zig brings the compiler
# and a C library. -z stack-size: the usual 64 KiB are too few, and an overflow would overwrite data silently.
# A page with a core in it has to stay below 1 MB: hence -Os for what runs once, and a smaller core for each
# family beside the whole one. Its name lists its families; the experiments of lab run services. Incident drills
# have a core of their own, with the models whose names begin a string in a playbook. Only the whole core has the
# checker of histories.
PAGE_CORE  = python/distlab/_live/core.wasm.gz
PAGE_PARTS = $(patsubst %,python/distlab/_live/core-%.wasm.gz,$(patsubst lab,lab-services drill,$(sort $(basename $(MODELS)))))
PAGE_DRILL = lab.incident_drill $(filter $(MODELS),$(shell grep -rhoP '"\K[a-z]+\.[a-z_]+' csrc/models/lab/incident_drill/playbooks))
page_models = $(if $(filter drill,$1),$(sort $(PAGE_DRILL)),\
                $(filter-out lab.incident_drill,$(filter $(addsuffix .%,$(subst -, ,$1)),$(MODELS))))
PAGE_CALLS = open sweep rows rows_at text table
PAGE_CC    = build/page/zig cc -target wasm32-wasi -Os -g0 -msimd128
PAGE_FLAGS = -std=gnu11 -ffp-contract=off -fno-math-errno -fvisibility=hidden -ffile-prefix-map=$(CURDIR)/= -Icsrc/include -Icsrc
PAGE_LINK  = -mexec-model=reactor -Wl,--gc-sections,-s,-z,stack-size=1048576,--max-memory=402653184 \
             $(PAGE_CALLS:%=-Wl,--export=page_%)
PAGE_OBJECTS = $(patsubst %.c,build/page/%.o,$(wildcard page/*.c) $(filter-out csrc/app/registry.c,$(SOURCES)))

page-core: $(PAGE_CORE)

# -O2 makes code a tenth larger and up to a tenth faster; the core of the drills has no room for the last three.
PAGE_SMALL = page/page.o page/page_check.o \
             $(addprefix csrc/,app/% $(addprefix engine/,frame/% base/closed_forms% base/distribution% checkers/% explorer/% history/%) \
               components/contrast/% components/generated_histories/% $(addprefix models/,check/% lab/% replication/%))
$(filter-out $(PAGE_SMALL:%=build/page/%),$(PAGE_OBJECTS)): PAGE_FLAGS += -O2
build/page/csrc/engine/base/memory.o: PAGE_FLAGS += -Dcalloc=page_calloc -Drealloc=page_realloc

build/page/zig: | $(BIN)/python
	$(BIN)/pip install -q --disable-pip-version-check 'ziglang>=0.13'
	mkdir -p $(@D)
	ln -sf "$$($(BIN)/python -c 'import ziglang; print(ziglang.__path__[0])')/zig" $@

$(PAGE_OBJECTS): build/page/%.o: %.c $(shell find csrc page -name '*.h') | build/page/zig
	@mkdir -p $(@D)
	@$(PAGE_CC) $(PAGE_FLAGS) -c $< -o $@

$(PAGE_PARTS): python/distlab/_live/core-%.wasm.gz: csrc/app/registry.c $(PAGE_OBJECTS)
	@mkdir -p build/page/$*/app
	@printf 'X(dlab_%s)\n' $(subst .,_,$(call page_models,$*)) > build/page/$*/app/registry.h
	@$(PAGE_CC) -Ibuild/page/$* $(PAGE_FLAGS) $(PAGE_LINK) $^ -o build/page/$*.wasm
	gzip -9nc build/page/$*.wasm > $@

$(PAGE_CORE): $(wildcard page/*) $(SOURCES) $(shell find csrc -name '*.h') | $(BIN)/python
	@$(MAKE) -j$(JOBS) --no-print-directory $(PAGE_PARTS)
	@$(PAGE_CC) $(PAGE_FLAGS) $(PAGE_LINK) -Wl,--export=page_check csrc/app/registry.c $(PAGE_OBJECTS) -o build/page/core.wasm
	gzip -9nc build/page/core.wasm > $@

# Environments: one folder, rebuilt when the sources of the extension or the package change.
INPUTS = pyproject.toml setup.py $(shell find csrc python notebooks -type f -name '*.[chpit]*' \
           -not -path '*/__pycache__/*' -not -name '*.so' -not -path '*/.ipynb_checkpoints/*')

$(BIN)/python:
	tools/prepare.sh $(PYTHON)
	$(PYTHON) -m venv $(VENV)
	$(BIN)/pip install -q --disable-pip-version-check --upgrade pip

$(VENV)/.notebooks: $(BIN)/python $(PAGE_CORE) $(INPUTS)
	rm -rf build/lib* build/bdist*
	$(BIN)/pip install -q --disable-pip-version-check '.[notebooks]'
	touch $@

$(VENV)/.docs: $(BIN)/python $(PAGE_CORE) $(INPUTS)
	rm -rf build/lib* build/bdist*
	$(BIN)/pip install -q --disable-pip-version-check '.[docs]'
	touch $@

$(VENV)/.test: $(BIN)/python $(PAGE_CORE) $(INPUTS)
	rm -rf build/lib* build/bdist*
	$(BIN)/pip install -q --disable-pip-version-check --no-compile '.[test]'
	touch $@

# The core for plain C.
lib: $(LIBRARY)

$(LIBRARY): $(OBJECTS)
	rm -f $@
	$(AR) rcs $@ $^

$(OUT)/%.o: %.c
	@mkdir -p $(@D)
	$(CC) $(FLAGS) $(WARNINGS) $(CFLAGS) -MMD -MP -c $< -o $@

vpath test_%.c $(sort $(dir $(C_TEST_SOURCES)))
$(OUT)/test_%: test_%.c $(LIBRARY)
	@mkdir -p $(@D)
	$(CC) $(FLAGS) -Itests/support $(CFLAGS) -MMD -MP $< $(LIBRARY) -lcmocka -lm -o $@

-include $(OBJECTS:.o=.d) $(C_TESTS:=.d)

# Library, headers and pkg-config file for plain C: needs a C compiler and make, no Python. PREFIX may be
# relative to here; DESTDIR goes in front of it (packagers). A warning of an unknown compiler is no reason to stop.
PLACE  = $(patsubst ~/%,$(HOME)/%,$(PREFIX))
ROOTED = $(if $(filter /%,$(PLACE)),$(PLACE),$(CURDIR)/$(PLACE))
TARGET = $(DESTDIR)$(ROOTED)
ifneq ($(filter install uninstall,$(MAKECMDGOALS)),)
ifeq ($(PREFIX),)
$(error PREFIX is empty: name a directory, for example make install PREFIX=$$HOME/.local)
endif
ifneq ($(words x$(ROOTED)x),1)
$(error PREFIX = '$(ROOTED)' has a space in it, which pkg-config and compiler flags do not survive)
endif
ifneq ($(findstring ',$(TARGET)),)
$(error PREFIX or DESTDIR = '$(TARGET)' has a quote in it)
endif
endif

install: WARNINGS := $(filter-out -Werror,$(WARNINGS))
install: $(LIBRARY)
	install -d '$(TARGET)/include/distlab/models' '$(TARGET)/lib/pkgconfig'
	install -m 644 csrc/include/distlab/*.h '$(TARGET)/include/distlab'
	install -m 644 csrc/include/distlab/models/*.h '$(TARGET)/include/distlab/models'
	install -m 644 $(LIBRARY) '$(TARGET)/lib'
	printf '%s\n' 'prefix=$(ROOTED)' 'includedir=$${prefix}/include' 'libdir=$${prefix}/lib' '' 'Name: distlab' \
	    'Description: laboratory for distributed systems' 'Version: $(VERSION)' 'Cflags: -I$${includedir}' \
	    'Libs: -L$${libdir} -ldistlab -lm -pthread' > '$(TARGET)/lib/pkgconfig/distlab.pc'

uninstall:
	rm -rf '$(TARGET)/include/distlab'
	rm -f '$(TARGET)/lib/libdistlab.a' '$(TARGET)/lib/pkgconfig/distlab.pc'

# C tests: built and run in one variant; a sanitizer that is not in the binary is a failure.
c-tests: run-test_fuzz $(WALKS) $(RUNS)

$(WALKS): walk-%: $(OUT)/test_registry
	@tools/run_c_test.sh $(VARIANT) $< $*

$(RUNS): run-%: $(OUT)/%
	@tools/run_c_test.sh $(VARIANT) $<

check-c:
	$(MAKE) VARIANT=asan c-tests

# These tests bring their own models: the registry lists only those of the folders, and no others are compiled.
check-threads: $(BUILD)/threads/app/registry.h
	$(MAKE) VARIANT=tsan OUT=$(BUILD)/threads ONLY='$(THREAD_FOLDERS)' CFLAGS='$(CFLAGS) -iquote $(BUILD)/threads' \
	    $(THREAD_TESTS:%=run-%)

$(BUILD)/threads/app/registry.h: csrc/app/registry.h
	@mkdir -p $(@D)
	grep ^X.dlab_check_ $< > $@

# A file stays with one worker, so that what its tests share (a wheel, the book, a browser) is made once.
check-python:
	$(BIN)/python -m pytest tests -n $(JOBS) --dist loadfile -q

clean:
	rm -rf build dist *.egg-info python/*.egg-info
