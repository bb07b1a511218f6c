/* See cluster.h. The scope of a search as parameter fields. */
#include <distlab/cluster.h>
#include <distlab/model.h>

const dlab_field dlab_scope_fields[] = {
    DLAB_FIELD(dlab_scope, timeouts, .dflt = 3, .min = 0, .max = 200, .low = 0, .high = 6, .group = "Scope",
               .label = "Timeouts allowed", .doc = "Number of timers that may fire."),
    DLAB_FIELD(dlab_scope, operations, .dflt = 0, .min = 0, .max = 30, .low = 0, .high = 4,
               .label = "Operations allowed",
               .doc = "Number of operations that may be asked, by clients or by an operator."),
    DLAB_FIELD(dlab_scope, crashes, .dflt = 0, .min = 0, .max = 100, .low = 0, .high = 2,
               .label = "Crashes allowed", .doc = "Number of crashes. Each server may restart at any time."),
    DLAB_FIELD(dlab_scope, duplicates, .dflt = 0, .min = 0, .max = 100, .low = 0, .high = 2,
               .label = "Duplicates allowed", .doc = "Number of messages that may arrive twice."),
    DLAB_FIELD(dlab_scope, partitions, .dflt = 0, .min = 0, .max = 100, .low = 0, .high = 2,
               .label = "Partitions allowed",
               .doc = "Number of times that one server is cut off, or hears nobody, until this heals."),
    DLAB_FIELD(dlab_scope, in_flight, .dflt = 16, .min = 1, .max = 200, .low = 4, .high = 32,
               .label = "Limit on messages in flight",
               .doc = "Number of messages that can be on their way. What a step sends beyond it is lost."),
    DLAB_FIELD(dlab_scope, torn_writes, .when = "crashes",
               .doc = "Crashes may leave half of an asynchronous write on the disk."),
    DLAB_FIELD(dlab_scope, tick, .unit = "s", .dflt = 0, .min = 0, .max = 10, .low = 0, .high = 0.1,
               .label = "Clock step",
               .doc = "Step of the clocks. With 0 they stand still, and any timer that runs may fire."),
    DLAB_FIELD(dlab_scope, ticks_apart, .dflt = 0, .min = 0, .max = 100, .low = 0, .high = 3, .when = "tick",
               .label = "Most ticks between clocks",
               .doc = "Ticks that one clock may be ahead of another. With 0 all clocks agree."),
    DLAB_END,
};
