# Builds and runs the C tests, without Python: `make run-test_NAME`, `make walk-MODEL`, `make fuzz-MODEL`, or all with
# `make c-tests`. VARIANT=asan adds the sanitizers. The tiers run them through tests/support/c_programs.py.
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
SIDE_BY_SIDE = -k -j$$(($(JOBS) + 1)) --output-sync=target --no-print-directory

.PHONY: c-tests check-c check-walks check-threads test-sanitizers lib-release lib-asan lib-tsan \
        $(WALKS) $(FUZZES) $(RUNS)

# Tests that run for seconds. Optimising any other takes longer than running it.
LONG_TESTS = closed_forms crdt explorer fault_timeline fuzz graph_systems group hosted isolation_% lineage \
             linearizability% machines paxos raft_search reach registry row rpc_theory sampler scene scheduler \
             schedules search session% setup shrink strategies swim_search
TEST_FLAGS = $(if $(filter $(LONG_TESTS),$*),-O1,-O0)

vpath test_%.c $(sort $(dir $(C_TEST_SOURCES)))
$(OUT)/test_%: test_%.c $(LIBRARY)
	@mkdir -p $(@D)
	$(CC) $(FLAGS) $(TEST_FLAGS) $(LINK_$(VARIANT)) -Itests/support $(CFLAGS) \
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
	$(MAKE) VARIANT=asan WALK_PART=sample c-tests

check-walks: lib
	@$(MAKE) WALK_PART=statistics $(WALKS)

test-sanitizers: $(UNITS:%=$(BUILD)/units/%.c)
	@tools/make/prepare.sh $(PYTHON) tests
	$(MAKE) -s $(SIDE_BY_SIDE) VARIANT=asan c-tests

check-threads: lib-tsan
	$(MAKE) $(THREAD_BUILD) $(THREAD_TESTS:%=run-%)

# The units are written first, because builds that run side by side all read them.
lib-release lib-asan: lib-%: $(UNITS:%=$(BUILD)/units/%.c)
	@$(MAKE) --no-print-directory VARIANT=$* lib

# These tests bring their own models: the registry lists only those of the folders, and no others are compiled.
THREAD_BUILD = VARIANT=tsan OUT=$(BUILD)/threads ONLY='$(THREAD_FOLDERS)' CFLAGS='$(CFLAGS) -iquote $(BUILD)/threads'
lib-tsan: $(BUILD)/threads/app/registry.h $(UNITS:%=$(BUILD)/units/%.c)
	@$(MAKE) --no-print-directory $(THREAD_BUILD) lib

$(BUILD)/threads/app/registry.h: csrc/app/registry.h
	@mkdir -p $(@D)
	grep ^X.dlab_check_ $< > $@
