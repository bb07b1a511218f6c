/* The textbook case of each anomaly, and how a script becomes events. */
#include "engine/checkers/isolation/script.h"

#include <string.h>

#define ORDERED(VARIANT, then)                                                      \
    [DLAB_ANOMALY_G0##VARIANT] = { "Wx1" then " Wx2 Rx21", true },                  \
    [DLAB_ANOMALY_G1C##VARIANT] = { "Rx1" then " Wx1", false },                     \
    [DLAB_ANOMALY_G_SINGLE##VARIANT] = { "Wx1" then " Rx", false },                 \
    [DLAB_ANOMALY_G_NONADJACENT##VARIANT] = { "Wy1 Ry1,Rx Wx1" then " Ry", false }, \
    [DLAB_ANOMALY_G2_ITEM##VARIANT] = { "Rx,Wy1 Wx1" then " Ry", false },           \
    [DLAB_ANOMALY_G2##VARIANT] = { "Sp,Wy1 Ip1" then " Ry", false }

static const struct {
    const char *script;
    bool lists;
} cases[DLAB_ANOMALY_COUNT] = {
    [DLAB_ANOMALY_G0] = { "Wx1,Wy1 Wx2,Wy2 Rx12 Ry21", true },
    [DLAB_ANOMALY_G1C] = { "Wx1,Ry1 Wy1,Rx1", false },
    [DLAB_ANOMALY_G_SINGLE] = { "Wx1 Rx1,Wy1 Ry1,Rx", false },
    [DLAB_ANOMALY_G_NONADJACENT] = { "Wx1 Wy1 Rx1,Ry Rx,Ry1", false },
    [DLAB_ANOMALY_G2_ITEM] = { "Rx,Wy1 Ry,Wx1", false },
    [DLAB_ANOMALY_G2] = { "Sp,Ip1 Sp,Ip2", false },
    ORDERED(_PROCESS, "."),
    ORDERED(_REALTIME, ";"),
    [DLAB_ANOMALY_G1A] = { "!Wx1 Rx1", false },
    [DLAB_ANOMALY_G1B] = { "Wx1,Wx2 Rx1", false },
    [DLAB_ANOMALY_LOST_UPDATE] = { "Rx,Wx1 Rx,Wx2 Rx12", false },
    [DLAB_ANOMALY_INTERNAL] = { "Wx1,Rx", false },
    [DLAB_ANOMALY_NON_REPEATABLE_READ] = { "Wx1 Rx,Rx1", false },
    [DLAB_ANOMALY_FRACTURED_READ] = { "Wx1,Wy1 Rx,Ry1", false },
    [DLAB_ANOMALY_DIRTY_UPDATE] = { "!Wx1 Rx1,Wx2 Rx12", false },
    [DLAB_ANOMALY_DUPLICATE_ELEMENTS] = { "Wx1 Rx11", true },
    [DLAB_ANOMALY_INCOMPATIBLE_ORDER] = { "Wx1 Wx2 Rx12 Rx21", true },
    [DLAB_ANOMALY_FUTURE_READ] = { "Rx1,Wx1", false },
    [DLAB_ANOMALY_CYCLIC_VERSIONS] = { "Wx1,Wx2 Rx21", true },
    [DLAB_ANOMALY_UNWRITTEN_VALUE] = { "Wx1 Rx2", false },
};

const char *dlab_script_of(int anomaly, bool *lists)
{
    *lists |= cases[anomaly].lists;
    return cases[anomaly].script;
}

int dlab_script_step(dlab_history *history, uint32_t f, int64_t key, dlab_value value, dlab_value *step,
                     dlab_error *err)
{
    if (f >= DLAB_F_COUNT &&
        dlab_history_intern(history, f == DLAB_SCRIPT_INSERT ? "insert" : "select", 6, &f, err))
        return err->code;
    const dlab_value parts[] = { dlab_text(f), dlab_int(key), value };
    return dlab_history_list(history, parts, 3, step, err);
}

int dlab_script_event(dlab_history *history, int64_t process, int32_t type, dlab_value steps, dlab_error *err)
{
    const dlab_history_event event = { .time = (int64_t)history->events * DLAB_SCRIPT_TICK_NS,
                                       .process = process,
                                       .value = steps,
                                       .f = DLAB_F_TXN,
                                       .type = type };
    return dlab_history_event_add(history, &event, err);
}

typedef struct parser {
    dlab_history *history;
    const char *at;
    bool lists;
    char names[DLAB_SCRIPT_KEYS + 1];
    int64_t key;
    dlab_error *err;
} parser;

/* Parse the next step into its form in the call and its form in the response. */
static void read_step(parser *p, dlab_value *asked, dlab_value *answered)
{
    const char letter = *p->at++, name = *p->at++;
    const bool writes = letter == 'W' || letter == 'I';
    const uint32_t f = letter == 'I'   ? DLAB_SCRIPT_INSERT
                       : letter == 'S' ? DLAB_SCRIPT_SELECT
                       : letter == 'R' ? DLAB_F_R
                       : p->lists      ? DLAB_F_APPEND
                                       : DLAB_F_W;
    dlab_value digits[DLAB_SCRIPT_MAX];
    size_t count = 0;
    while (*p->at >= '0' && *p->at <= '9') digits[count++] = dlab_int(*p->at++ - '0');
    if (strchr(p->names, name) == NULL) p->names[strlen(p->names)] = name;
    const int64_t key = p->key + (strchr(p->names, name) - p->names);
    dlab_value value = count > 0 ? digits[count - 1] : dlab_nil();
    if (!writes && (p->lists || letter == 'S'))
        (void)dlab_history_list(p->history, digits, count, &value, p->err);
    (void)dlab_script_step(p->history, f, key, writes ? value : dlab_nil(), asked, p->err);
    (void)dlab_script_step(p->history, f, key, value, answered, p->err);
}

int dlab_script_play(dlab_history *history, const char *script, bool lists, int64_t key, int64_t process,
                     dlab_error *err)
{
    parser p = { history, script, lists, "", key, err };
    dlab_history_event open[DLAB_SCRIPT_MAX];
    size_t open_count = 0;
    while (*p.at != '\0' && err->code == DLAB_OK) {
        dlab_value asked[DLAB_SCRIPT_MAX], answered[DLAB_SCRIPT_MAX], call;
        dlab_history_event *end = &open[open_count++];
        size_t count = 0;
        end->process = process;
        end->type = *p.at == '!' ? DLAB_HISTORY_FAIL : *p.at == '?' ? DLAB_HISTORY_INFO : DLAB_HISTORY_OK;
        p.at += end->type != DLAB_HISTORY_OK;
        do {
            read_step(&p, &asked[count], &answered[count]);
            count++;
        } while (*p.at == ',' && p.at++);
        if (err->code || dlab_history_list(history, asked, count, &call, err) ||
            dlab_history_list(history, end->type == DLAB_HISTORY_OK ? answered : asked, count, &end->value,
                              err) ||
            dlab_script_event(history, process, DLAB_HISTORY_INVOKE, call, err))
            break;
        if (*p.at == ';' || *p.at == '.') {
            (void)dlab_script_event(history, process, end->type, end->value, err);
            open_count--;
        }
        process += *p.at != '.';
        p.at += strspn(p.at, ";. ");
    }
    for (size_t k = 0; k < open_count && err->code == DLAB_OK; k++)
        (void)dlab_script_event(history, open[k].process, open[k].type, open[k].value, err);
    return err->code;
}
