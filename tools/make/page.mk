# The core for web pages: WebAssembly, compressed, part of the package from then on. zig brings the compiler
# and a C library. -z stack-size: the usual 64 KiB are too few, and an overflow would overwrite data silently.
# A page with a core in it has to stay below 1 MB: hence -Os for what runs once, and a smaller core for each
# family beside the whole one. Its name lists its families; the experiments of lab run services. Incident drills
# have a core of their own, with the models whose names begin a string in a playbook; the drills on whole systems need
# the whole core. Systems have one with the graph and the models that have an adapter. Only the whole core has the checker of histories.
PAGE_CORE  = python/distlab/_live/core.wasm.gz
PAGE_PARTS = $(patsubst %,python/distlab/_live/core-%.wasm.gz,$(patsubst lab,lab-services drill systems,$(sort $(basename $(MODELS)))))
PAGE_DRILL = lab.incident_drill $(filter $(MODELS),$(shell grep -rhoE '"[a-z]+\.[a-z_]+' csrc/models/lab/incident_drill/playbooks | tr -d '"'))
PAGE_SYSTEMS = services.graph $(shell grep -rl '\.adapter = ' csrc/models | cut -d/ -f3,4 | tr / .)
page_models = $(if $(filter drill,$1),$(sort $(PAGE_DRILL)),$(if $(filter systems,$1),$(sort $(PAGE_SYSTEMS)),\
                $(filter-out lab.incident_drill,$(filter $(addsuffix .%,$(subst -, ,$1)),$(MODELS)))))
# What installs the compiler. setup.py brings its own.
PAGE_NEEDS = $(BIN)/python
PAGE_CALLS = open sweep scene unused rows rows_at text table
PAGE_CC    = build/page/zig cc -target wasm32-wasi -Os -g0 -msimd128
PAGE_FLAGS = -std=gnu11 -ffp-contract=off -fno-math-errno -fvisibility=hidden -ffile-prefix-map=$(CURDIR)/= -Icsrc/include -Icsrc
PAGE_LINK  = -mexec-model=reactor -Wl,--gc-sections,-s,-z,stack-size=1048576,--max-memory=402653184 \
             $(PAGE_CALLS:%=-Wl,--export=page_%)
PAGE_SINGLES = $(patsubst %,build/page/%.o,$(basename $(wildcard page/*.c)) $(filter-out csrc/app/registry csrc/app/testing/%,$(SINGLES)))
PAGE_UNITS   = $(UNITS:%=build/page/%.o)
PAGE_OBJECTS = $(PAGE_SINGLES) $(PAGE_UNITS)

.PHONY: page-core
page-core: $(PAGE_CORE)

# -O2 makes code a tenth larger and up to a tenth faster; the cores of drills and systems have no space for the last lines.
PAGE_SMALL = page/% %/unit-O1.o \
             $(addprefix csrc/,app/% $(addprefix engine/,frame/% base/closed_forms% base/distribution% checkers/% explorer/% history/%) \
               components/contrast/% components/generated_histories/% components/scaler/% components/fault_timeline/% \
               $(addprefix engine/,protocol/trial% sim/world_faults% sim/world_outputs% sim/world_trace% sim/disk%) \
               engine/scene/% $(addprefix models/,check/% lab/% replication/%) \
               $(addprefix engine/base/,estimator% intervals% numerics% quadrature% quantity% statistics% words%) \
               $(addprefix engine/,sim/faults% sim/trace% sim/core_check% sim/atlas% protocol/protocol_check%) \
               $(addprefix models/,transactions/engine/% messaging/partitioned_log/%) \
               $(addprefix models/,services/graph/% messaging/outbox_relay/% messaging/idempotent_consumer/%) \
               models/messaging/queue/% models/caching/tier/% models/consensus/raft/% components/raft/%)
$(filter-out $(PAGE_SMALL:%=build/page/%),$(PAGE_OBJECTS)): PAGE_FLAGS += -O2
PAGE_FIELDS = $(addprefix build/page/csrc/,models/% components/% engine/sim/% engine/protocol/%)
$(filter $(PAGE_FIELDS),$(PAGE_OBJECTS)): PAGE_FLAGS += -include page/without_docs.h
build/page/csrc/engine/base/memory.o: PAGE_FLAGS += -Dcalloc=page_calloc -Drealloc=page_realloc

build/page/zig: | $(PAGE_NEEDS)
	$(BIN)/pip install -q --disable-pip-version-check 'ziglang>=0.13'
	mkdir -p $(@D)
	ln -sf "$$($(BIN)/python -c 'import ziglang; print(ziglang.__path__[0])')/zig" $@

$(PAGE_SINGLES): build/page/%.o: %.c
$(PAGE_UNITS): build/page/%.o: $(BUILD)/units/%.c
$(PAGE_OBJECTS): | build/page/zig
	@mkdir -p $(@D)
	@$(PAGE_CC) $(PAGE_FLAGS) -MMD -MP -MF $(@:.o=.d) -c $(firstword $(filter %.c,$^)) -o $@

# An object without its list of headers is out of date.
$(PAGE_OBJECTS): %.o: %.d
$(PAGE_OBJECTS:.o=.d): ;
include $(wildcard $(PAGE_OBJECTS:.o=.d))

$(PAGE_PARTS): python/distlab/_live/core-%.wasm.gz: csrc/app/registry.c $(PAGE_OBJECTS)
	@mkdir -p build/page/$*/app
	@printf 'X(dlab_%s)\n' $(subst .,_,$(call page_models,$*)) > build/page/$*/app/registry.h
	@$(PAGE_CC) -Ibuild/page/$* $(PAGE_FLAGS) $(PAGE_LINK) $^ -o build/page/$*.wasm
	gzip -9nc build/page/$*.wasm > $@

$(PAGE_CORE): $(wildcard page/*) $(SOURCES) $(shell find csrc -name '*.h') | $(PAGE_NEEDS)
	@$(MAKE) -j$(JOBS) --no-print-directory $(PAGE_PARTS)
	@$(PAGE_CC) $(PAGE_FLAGS) $(PAGE_LINK) -Wl,--export=page_check csrc/app/registry.c $(PAGE_OBJECTS) -o build/page/core.wasm
	gzip -9nc build/page/core.wasm > $@
