# The core, the C tests and the examples for one target, in OUT. `python tools/ports` calls this with the
# compiler (CC), the archiver (AR), the ending of programs (EXE), the optimisation (LEVEL) and the
# sources of cmocka (CMOCKA).
FLAGS = -std=gnu11 -ffp-contract=off -fno-math-errno -fvisibility=hidden -pthread -Icsrc/include -Icsrc
WARNINGS = -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wno-enum-float-conversion -Werror
CMOCKA_HAS = INTTYPES_H SIGNAL_H STRINGS_H SNPRINTF VSNPRINTF GCC_THREAD_LOCAL_STORAGE

SOURCES  = $(sort $(shell find csrc -name '*.c' -not -path 'csrc/binding/*'))
OBJECTS  = $(SOURCES:%.c=$(OUT)/%.o)
LIBRARY  = $(OUT)/libdistlab.a
TEST_SOURCES = $(shell find tests -name 'test_*.c')
TESTS    = $(patsubst %.c,$(OUT)/%$(EXE),$(notdir $(TEST_SOURCES)))
EXAMPLES = $(patsubst examples/%.c,$(OUT)/%$(EXE),$(wildcard examples/*.c))

.DELETE_ON_ERROR:
.PHONY: fingerprints tests examples
fingerprints: $(OUT)/fingerprints$(EXE)
tests: $(TESTS)
examples: $(EXAMPLES)

$(OUT)/csrc/%.o: csrc/%.c
	@mkdir -p $(@D)
	$(CC) $(FLAGS) $(LEVEL) $(WARNINGS) -MMD -MP -MF $(@:.o=.d) -c $< -o $@

# What is not shipped is optimised only as far as that saves time.
vpath %.c tests/models $(sort $(dir $(TEST_SOURCES)))
$(OUT)/%.o: %.c
	@mkdir -p $(@D)
	$(CC) $(FLAGS) $(LEVEL:-O3=-O1) -w -I$(CMOCKA)/include -Itests/support -MMD -MP -MF $(@:.o=.d) -c $< -o $@

$(OUT)/cmocka.o:
	$(CC) -O0 -w -I$(CMOCKA)/include $(CMOCKA_HAS:%=-DHAVE_%) -c $(CMOCKA)/src/cmocka.c -o $@

$(LIBRARY): $(OBJECTS)
	rm -f $@
	$(AR) qcs $@ $^

$(TESTS): $(OUT)/%$(EXE): $(OUT)/%.o $(OUT)/cmocka.o $(LIBRARY)
	$(CC) $^ -pthread -lm -o $@

$(EXAMPLES): $(OUT)/%$(EXE): $(OUT)/examples/%.o $(LIBRARY)
	$(CC) $^ -pthread -lm -o $@

$(OUT)/fingerprints$(EXE): $(OUT)/fingerprints.o $(LIBRARY)
	$(CC) $^ -pthread -lm -o $@

-include $(OBJECTS:.o=.d) $(wildcard $(OUT)/*.d $(OUT)/examples/*.d)
