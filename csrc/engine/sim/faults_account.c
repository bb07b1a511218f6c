/* Tracks which rows of a fault plan take effect in a run, so that the user is warned of those that do not.
 * The run's list of warnings (its account, frame/account.h) has an entry for each row.
 *
 * A row with a time starts out with the warning that it comes too late. That warning stands until the row's
 * fault begins, or finds no node in the role that it targets, such as the leader.
 *
 * A row with only a rate may, by chance, never fire. So it gets a warning only if its role cannot be filled,
 * or has been vacant many times. */
#include "engine/sim/faults_account.h"

#include <distlab/component.h>

#include "engine/containers/text.h"
#include "engine/frame/account.h"
#include "engine/frame/condition.h"
#include "engine/sim/faults_plan.h"

enum { NO_PART, BY_CHANCE, TOOK_PART }; /* values of the `count` of a row's entry in the account */
/* In one run, up to this many faults of a row may find their role vacant by chance. */
enum { MISSES_BY_CHANCE = 9 };

/* The key of a row in the account. Rows of different plans in a sweep or campaign share it if they have the
 * same number, time, kind and target. */
static uint64_t item_of(const dlab_fault_row *row, uint32_t number)
{
    return (uint64_t)row->kind << 56 | (uint64_t)row->target << 52 | dlab_item_at(number, row->time);
}

int dlab_faults_find_origins(dlab_faults *faults, size_t planned)
{
    dlab_ctx *ctx = faults->host.ctx;
    const dlab_port *port = ctx->port;
    /* A search that steers the run may skip any fault, so the rows of such a run get no warnings. */
    const bool steered = ctx->chooser != NULL && ctx->chooser->names_events;
    const size_t user_rows = faults->host.more_numbers != NULL ? faults->row_count : planned;
    const size_t own_rows =
        port != NULL && port->fault_count <= planned ? planned - port->fault_count : planned;
    if (ctx->account == NULL || steered || user_rows == 0) return DLAB_OK;
    if ((faults->origins = dlab_alloc(ctx, faults->row_count, sizeof *faults->origins)) == NULL)
        return ctx->err.code;
    for (size_t k = 0; k < user_rows; k++) {
        if (faults->rows[k].kind == DLAB_FAULT_LOAD) continue; /* the frame accounts for it */
        const uint32_t number = k < own_rows  ? (uint32_t)k
                                : k < planned ? port->fault_numbers[k - own_rows]
                                              : faults->host.more_numbers[k - planned];
        faults->origins[k] =
            (dlab_fault_origin){ .item = item_of(&faults->rows[k], number),
                                 .component = port != NULL && k < own_rows ? port->name : NULL,
                                 .open = true };
    }
    return DLAB_OK;
}

/* Return the account's entry for a row if no fault of that row has begun yet; otherwise NULL. */
static dlab_account_entry *open_entry(const dlab_faults *faults, size_t row)
{
    if (faults->origins == NULL || !faults->origins[row].open) return NULL;
    const dlab_fault_origin *origin = &faults->origins[row];
    dlab_account_entry *entry =
        dlab_account_asked(faults->host.ctx, origin->component, "faults", origin->item);
    return entry != NULL && entry->count != TOOK_PART ? entry : NULL;
}

/* Begin the entry's warning with the name of the row, and return an appender for the rest. */
static dlab_appender begin_warning(const dlab_faults *faults, size_t row, dlab_account_entry *entry)
{
    dlab_appender warning = dlab_appender_of(entry->text, sizeof entry->text);
    if (faults->origins[row].component != NULL) dlab_append(&warning, "%s: ", faults->origins[row].component);
    dlab_append(&warning, "row %u of faults ", (uint32_t)entry->item);
    return warning;
}

static dlab_appender begin_late_warning(const dlab_faults *faults, size_t row, dlab_account_entry *entry)
{
    dlab_appender warning = begin_warning(faults, row, entry);
    dlab_append(&warning, "comes too late: it begins at %g s, but ", faults->rows[row].time);
    return warning;
}

/* The parameter that the user can raise to make a run longer: `duration`, whose value is then in `seconds`,
 * or `jobs`. */
typedef struct run_length {
    const char *parameter; /* NULL: neither */
    double seconds;
} run_length;

static run_length length_of_run(const dlab_ctx *ctx)
{
    if (ctx->port != NULL) return (run_length){ ctx->port->demand.terms != NULL ? "duration" : "jobs", 0 };
    if (ctx->model == NULL || ctx->params == NULL) return (run_length){ NULL, 0 };
    const dlab_member duration = dlab_member_find(ctx->model->params, "duration");
    const char *owner = (const char *)ctx->params + duration.base;
    if (duration.field != NULL && duration.field->type == DLAB_DOUBLE &&
        !dlab_field_is_off(duration.field, owner))
        return (run_length){ "duration", dlab_field_number(duration.field, owner) };
    return (run_length){ dlab_member_find(ctx->model->params, "jobs").field != NULL ? "jobs" : NULL, 0 };
}

/* Did the run end because it reached this length, and not earlier, for example at a decision? The last event
 * may come up to 10% before the limit. */
static bool has_ended(run_length length, double end)
{
    return length.parameter != NULL && end >= 0.9 * length.seconds;
}

/* Does the row name this role, as its target, its peer or a member of its group? */
static bool needs_role(const dlab_faults *faults, size_t row, int32_t role)
{
    const dlab_fault_roles *roles = faults->roles != NULL ? &faults->roles[row] : NULL;
    if (faults->rows[row].target == role) return true;
    if (roles == NULL) return false;
    return roles->peer == role ||
           (role == DLAB_TARGET_LEADER ? roles->leader_is_member : roles->followers > 0);
}

static bool is_impossible(const dlab_faults *faults, size_t row)
{
    return faults->host.nodes == 1 && faults->rows[row].target == DLAB_TARGET_FOLLOWER;
}

int dlab_faults_enter(const dlab_faults *faults)
{
    if (faults->origins == NULL) return DLAB_OK;
    /* Only a host that computes its faults ahead needs the run's length now. Other hosts report the end of
     * the run later. */
    const run_length length =
        faults->host.works_ahead ? length_of_run(faults->host.ctx) : (run_length){ NULL, 0 };
    for (size_t row = 0; row < faults->row_count; row++) {
        dlab_account_entry *entry = open_entry(faults, row);
        if (entry == NULL) continue;
        if (is_impossible(faults, row)) {
            dlab_appender warning = begin_warning(faults, row, entry);
            dlab_append(&warning, "strikes nobody: a single node has no follower");
        } else if (faults->rows[row].time < 0) {
            entry->count = BY_CHANCE;
        } else if (entry->text[0] == '\0') {
            dlab_appender warning = begin_late_warning(faults, row, entry);
            dlab_append(&warning, "the run has no work left by then");
            if (has_ended(length, faults->rows[row].time))
                dlab_append(&warning, "; raise %s", length.parameter);
        }
    }
    return faults->host.ctx->err.code;
}

/* Does the fault stop this node, or cut it off from at least half of the nodes? */
static bool disables_node(const dlab_blow *fault, uint32_t node)
{
    enum {
        KINDS = 1u << DLAB_FAULT_CRASH | 1u << DLAB_FAULT_PAUSE | 1u << DLAB_FAULT_ISOLATE |
                1u << DLAB_FAULT_FLAPPING | 1u << DLAB_FAULT_ONE_WAY | 1u << DLAB_FAULT_CLOG
    };
    if (node >= fault->nodes) return false;
    if (fault->kind != DLAB_FAULT_PARTITION)
        return (KINDS >> fault->kind & 1) != 0 && fault->victim == node && fault->peer == DLAB_NO_NODE;
    uint32_t side_size = 0;
    for (uint32_t other = 0; other < fault->nodes; other++)
        side_size += dlab_side_has(fault, other) == dlab_side_has(fault, node);
    return 2 * side_size <= fault->nodes;
}

static double warmup_of(const dlab_ctx *ctx)
{
    const bool has_own_params = ctx->port == NULL && ctx->model != NULL && ctx->params != NULL;
    return has_own_params ? dlab_param_seconds(ctx->model, ctx->params, "warmup") : 0;
}

/* Note if the first fault of a row takes the leader away for good in a chosen warm-up. */
static void note_lost_leader(dlab_faults *faults, const dlab_fault *fault)
{
    const dlab_fault_row *row = &faults->rows[fault->row];
    if (faults->host.leader == NULL || row->time <= 0 || row->duration.kind >= 0 || row->by_hand) return;
    if (row->time < warmup_of(faults->host.ctx) &&
        disables_node(&fault->blow, faults->host.leader(faults->host.self)))
        faults->leader_lost = dlab_ns(row->time);
}

void dlab_faults_failed_over(dlab_faults *faults)
{
    if (faults->leader_lost == 0) return;
    const double warmup = warmup_of(faults->host.ctx);
    dlab_happened(faults->host.ctx, "warmup", faults->host.now(faults->host.self) >= dlab_ns(warmup),
                  "the leader failed at %g s, so metrics count only those of its outages that outlast "
                  "warmup = %g s, or only their end; lower warmup",
                  dlab_seconds(faults->leader_lost), warmup);
    faults->leader_lost = 0;
}

void dlab_faults_reached(dlab_faults *faults, size_t process)
{
    const uint32_t row = faults->processes[process].row;
    dlab_account_entry *entry = open_entry(faults, row);
    if (entry != NULL) entry->count = TOOK_PART;
    dlab_account_disturb(faults->host.ctx);
    if (faults->origins == NULL || !faults->origins[row].open) return;
    faults->origins[row].open = false;
    note_lost_leader(faults, &faults->processes[process]);

    /* A leader that is cut off counts as unavailable, even if nobody sends to it. */
    if (faults->host.leader != NULL && dlab_faults_awaits_message(faults, row) &&
        disables_node(&faults->processes[process].blow, faults->host.leader(faults->host.self)))
        dlab_faults_note_traffic(faults, row, true);
}

void dlab_faults_missed(dlab_faults *faults, uint32_t row)
{
    dlab_account_entry *entry = open_entry(faults, row);
    if (entry == NULL) return;
    const bool timed = faults->rows[row].time >= 0;
    if (++faults->origins[row].misses != (timed ? 1 : MISSES_BY_CHANCE + 1) || is_impossible(faults, row))
        return;
    entry->count = NO_PART;
    dlab_appender warning = begin_warning(faults, row, entry);
    dlab_append(&warning, "strikes nobody: ");
    if (needs_role(faults, row, DLAB_TARGET_LEADER) && faults->host.leader(faults->host.self) == DLAB_NO_NODE)
        dlab_append(&warning, "there is no leader");
    else if (needs_role(faults, row, DLAB_TARGET_FOLLOWER)) dlab_append(&warning, "too few followers are up");
    else dlab_append(&warning, "its node is its own peer");
    if (timed) dlab_append(&warning, " at %g s", faults->rows[row].time);
    else dlab_append(&warning, " whenever it is due");

    /* A row without a rate fires only once. Record the miss, because a point of a sweep that lacks its fault
     * would look better than the others. */
    if (timed && !(faults->rows[row].rate > 0)) dlab_account_missed(faults->host.ctx, entry);
}

void dlab_faults_had_effect(const dlab_faults *faults, uint32_t row, bool had_effect, const char *why_not)
{
    const uint64_t about_effect = UINT64_C(1) << 62; /* distinguishes this entry from the row's main entry */
    const dlab_fault_origin *origin = &faults->origins[row];
    if (origin->item == 0) return; /* the model added this row, not the user */
    dlab_account_entry *entry =
        dlab_account_asked(faults->host.ctx, origin->component, "faults", origin->item | about_effect);
    if (entry == NULL) return;
    if (had_effect) entry->count = TOOK_PART;
    dlab_appender warning = begin_warning(faults, row, entry);
    dlab_append(&warning, "%s", why_not);
}

void dlab_faults_note_traffic(const dlab_faults *faults, uint32_t row, bool is_crossed)
{
    if (!dlab_faults_awaits_message(faults, row)) return;
    if (!is_crossed && faults->rows[row].time < 0) return; /* chance may have put it between the messages */
    faults->origins[row].is_crossed = is_crossed;
    dlab_faults_had_effect(
        faults, row, is_crossed,
        "meets no message: while it lasts, none is sent between the nodes whose links it affects");
}

void dlab_faults_warn_of_row(const dlab_faults *faults, uint32_t row, const char *text)
{
    const uint64_t about_harm = UINT64_C(1) << 61; /* distinguishes this entry from the row's others */
    if (faults->origins == NULL || faults->origins[row].item == 0) return;
    const dlab_fault_origin *origin = &faults->origins[row];
    dlab_account_entry *entry =
        dlab_account_asked(faults->host.ctx, origin->component, "faults", origin->item | about_harm);
    if (entry == NULL) return;
    dlab_appender warning = begin_warning(faults, row, entry);
    dlab_append(&warning, "%s", text);
}

void dlab_faults_cut_short(const dlab_faults *faults)
{
    if (faults->origins == NULL || faults->healed) return;
    const run_length length = length_of_run(faults->host.ctx);
    for (size_t row = 0; row < faults->row_count; row++) {
        const double time = faults->rows[row].time;
        const bool was_due = time >= 0 && (length.seconds == 0 || time < length.seconds);
        if (!was_due || faults->origins[row].misses > 0 || is_impossible(faults, row)) continue;
        dlab_account_entry *entry = open_entry(faults, row);
        if (entry != NULL) entry->count = BY_CHANCE;
    }
}

void dlab_faults_close(const dlab_faults *faults, int64_t end)
{
    if (faults->origins == NULL || faults->healed) return;
    const dlab_ctx *ctx = faults->host.ctx;
    if (ctx->port != NULL && ctx->port->end > 0) end = ctx->port->end;
    for (size_t row = 0; row < faults->row_count; row++) {
        const double time = faults->rows[row].time;
        const bool late = time >= 0 && dlab_ns(time) >= end && faults->origins[row].misses == 0;
        dlab_account_entry *entry = late && !is_impossible(faults, row) ? open_entry(faults, row) : NULL;
        if (entry == NULL) continue;
        dlab_appender warning = begin_late_warning(faults, row, entry);
        const run_length length = length_of_run(ctx);
        const double end_seconds = dlab_seconds(end);
        if (!has_ended(length, end_seconds)) dlab_append(&warning, "faults end at %g s", end_seconds);
        else
            dlab_append(&warning, "faults end at %g s; raise %s",
                        fmax(end_seconds, fmin(length.seconds, time)), length.parameter);
    }
}
