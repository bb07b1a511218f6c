# The core for web pages: WebAssembly, compressed, part of the package from then on. zig brings the compiler
# and a C library. -z stack-size: the usual 64 KiB are too few, and an overflow would overwrite data silently.
PAGE_CORE  = python/distlab/_live/core.wasm.gz
# What installs the compiler. setup.py brings its own.
PAGE_NEEDS = $(BIN)/python
PAGE_CALLS = warning_codes omission lengths open sweep scene unused rows rows_at text table check
PAGE_CC    = build/page/zig cc -target wasm32-wasi -Os -g0 -msimd128
PAGE_FLAGS = -std=gnu11 -ffp-contract=off -fno-math-errno -fvisibility=hidden -ffile-prefix-map=$(CURDIR)/= -Icsrc/include -Icsrc
PAGE_LINK  = -mexec-model=reactor -Wl,--gc-sections,-s,-z,stack-size=1048576,--max-memory=402653184 \
             $(PAGE_CALLS:%=-Wl,--export=page_%)
PAGE_SINGLES = $(patsubst %,build/page/%.o,$(basename $(wildcard page/*.c)) $(filter-out csrc/app/testing/%,$(SINGLES)))
PAGE_UNITS   = $(UNITS:%=build/page/%.o)
PAGE_OBJECTS = $(PAGE_SINGLES) $(PAGE_UNITS)

.PHONY: page-core
page-core: $(PAGE_CORE)

# Code that rarely runs, which csrc/units.txt marks with -O1, is compiled for size, and all other code for speed.
PAGE_COLD = %/unit-O1.o $(COLD:%.c=build/page/%.o)
$(filter-out $(PAGE_COLD),$(PAGE_OBJECTS)): PAGE_FLAGS += -O2
build/page/csrc/engine/base/memory.o: PAGE_FLAGS += -Dcalloc=page_calloc -Drealloc=page_realloc

build/page/zig: | $(PAGE_NEEDS)
	$(BIN)/pip install -q --disable-pip-version-check $(if $(wildcard $(VENV)/.needs-test),$(PINNED)) 'ziglang>=0.13'
	mkdir -p $(@D)
	ln -sf "$$($(BIN)/python -c 'import ziglang; print(ziglang.__path__[0])')/zig" $@

$(PAGE_SINGLES): build/page/%.o: %.c
$(PAGE_UNITS): build/page/%.o: $(BUILD)/units/%.c
$(PAGE_OBJECTS): tools/make/page.mk csrc/units.txt | build/page/zig
	@mkdir -p $(@D)
	@$(PAGE_CC) $(PAGE_FLAGS) -MMD -MP -MF $(@:.o=.d) -c $(firstword $(filter %.c,$^)) -o $@

# An object without its list of headers is out of date.
$(PAGE_OBJECTS): %.o: %.d
$(PAGE_OBJECTS:.o=.d): ;
include $(wildcard $(PAGE_OBJECTS:.o=.d))

build/page/core.wasm: $(PAGE_OBJECTS)
	@$(PAGE_CC) $(PAGE_LINK) $^ -o $@

$(PAGE_CORE): $(wildcard page/*) $(SOURCES) $(shell find csrc -name '*.h') | $(PAGE_NEEDS)
	@$(MAKE) -j$(JOBS) --no-print-directory build/page/core.wasm
	gzip -9nc build/page/core.wasm > $@
