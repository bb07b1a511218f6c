# The tests: C tests under sanitizers, then pytest.
C_TEST_SOURCES = $(sort $(shell find tests -name 'test_*.c'))
C_TESTS = $(addprefix $(OUT)/,$(basename $(notdir $(C_TEST_SOURCES))))
# What runs threads, and so runs again under the thread sanitizer, and the folders of csrc that it needs.
THREAD_TESTS   = test_explorer test_sweep
THREAD_FOLDERS = engine app components/generated_histories models/check models/lab/schedule_explorer/specs
# A run for each test, and for the registry walk one for each model; the longest begin first.
WALKS  = $(MODELS:%=walk-%)
RUNS   = $(patsubst $(OUT)/%,run-%,$(filter-out $(OUT)/test_registry,$(C_TESTS)))
# Where the seconds of stages and C tests are noted.
TIMES  = $(CURDIR)/build/times.txt

.PHONY: test check-c check-threads check-python c-tests stage-python stage-c $(WALKS) $(RUNS)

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
	@tools/timed.sh 'stage: C tests' $(MAKE) -s check-c check-threads

vpath test_%.c $(sort $(dir $(C_TEST_SOURCES)))
$(OUT)/test_%: test_%.c $(LIBRARY)
	@mkdir -p $(@D)
	$(CC) $(FLAGS) -Itests/support $(CFLAGS) -MMD -MP $< $(LIBRARY) -lcmocka -lm -o $@

-include $(C_TESTS:=.d)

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
