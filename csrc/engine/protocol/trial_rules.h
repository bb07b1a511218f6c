/* Rows of a model's `rules` that hold for every protocol which runs as a trial (distlab/trial.h). */
#ifndef DISTLAB_PROTOCOL_TRIAL_RULES_H
#define DISTLAB_PROTOCOL_TRIAL_RULES_H

/* The condition says when the model has clients of its own, and no client_rate. */
#define DLAB_RULE_CLOSED_LOOP(when_)                                                                 \
    {                                                                                                \
        .text = "Each client has one operation at a time, so the load falls when replies are slow.", \
        .when = (when_)                                                                              \
    }

#define DLAB_RULE_ONE_CORE                                                                           \
    {                                                                                                \
        .text = "A server handles one message at a time, as on a single core.", .when = "processing" \
    }

#define DLAB_RULE_INDEPENDENT_CRASHES                                              \
    {                                                                              \
        .text = "Servers crash independently of each other.", .when = "crash_rate" \
    }

#endif
