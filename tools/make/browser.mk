# distlab for Pyodide, the Python of notebooks in the browser; tools/browser does the work.
# PYODIDE=FOLDER names a full distribution of Pyodide, to be used in place of downloads.
BROWSER_BUILD = $(BIN)/python -u tools/browser --jobs $(JOBS) $(if $(PYODIDE),--pyodide '$(PYODIDE)')
# The tests build for Pyodide if they can get a compiler. A strict run fails without one.
TESTS_PYODIDE = $(or $(filter 1,$(DISTLAB_STRICT)),$(wildcard build/browser/emsdk-*),\
                  $(shell command -v emcc || command -v micromamba))

.PHONY: emsdk pyodide pyodide-for-tests pyodide-if-possible check-pyodide side-modules
emsdk: $(VENV)/.needs-docs
	@tools/make/prepare.sh $(PYTHON) browser
	@$(BROWSER_BUILD) emsdk

# The first step fails early, before minutes of compiling, if Emscripten or a package is missing.
pyodide: $(VENV)/.needs-docs
	@tools/make/prepare.sh $(PYTHON) browser
	@$(BROWSER_BUILD) check
	@$(MAKE) -s --no-print-directory $(VENV)/.docs
	@$(BROWSER_BUILD) site

pyodide-for-tests: $(VENV)/.test
	@tools/make/prepare.sh $(PYTHON) browser
	@$(BROWSER_BUILD) tests

# Running tests call this, so it must not install into their environment.
pyodide-if-possible:
	@$(if $(TESTS_PYODIDE),$(BROWSER_BUILD) tests)

# All lessons and labs in Pyodide under Node, or those of LESSONS='notebooks/03*/*.ipynb'.
check-pyodide: $(if $(PYODIDE),pyodide-for-tests)
	$(if $(PYODIDE),,$(error lessons need matplotlib: name a full distribution with PYODIDE=FOLDER))
	node tools/browser/run.mjs build/browser/tests --with ipython --with pytest \
	    tests/webassembly/run_lessons.py $(LESSONS)

# tools/browser calls make again for this part, with CC, AR and EMCC, and with headers in $(OUT)/include.
ifneq ($(filter emscripten-%,$(VARIANT)),)
FLAGS_$(VARIANT) = $(LEVEL)
# Pyodide has no shared memory.
PTHREAD  =
WARNINGS =
BINDING  = $(patsubst %.c,$(OUT)/%.o,$(wildcard csrc/binding/*.c))
SIDE_MODULE = $(EMCC) -sSIDE_MODULE=2 -Wl,--strip-all,--compress-relocations

side-modules: $(OUT)/_core.abi3.so $(OUT)/fingerprints.so

$(BINDING) $(OUT)/tests/models/fingerprints.o: $(OUT)/%.o: %.c
	@mkdir -p $(@D)
	$(CC) $(FLAGS) -DNDEBUG -I$(OUT)/include -MMD -MP -c $< -o $@

$(OUT)/_core.abi3.so: $(BINDING) $(LIBRARY)
	$(SIDE_MODULE) -sEXPORTED_FUNCTIONS=_PyInit__core $^ -o $@

# Tests load this program into Pyodide, so that it computes with the C library that notebooks have.
$(OUT)/tests/models/fingerprints.o: FLAGS += -Dmain=fingerprints -fvisibility=default
$(OUT)/fingerprints.so: $(OUT)/tests/models/fingerprints.o $(LIBRARY)
	$(SIDE_MODULE) -sEXPORTED_FUNCTIONS=_fingerprints $^ -o $@

-include $(BINDING:.o=.d) $(OUT)/tests/models/fingerprints.d
endif
