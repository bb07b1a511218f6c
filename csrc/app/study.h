/* What a study keeps beside its public struct, shared by the files that fill, read and print it. */
#ifndef DISTLAB_APP_STUDY_H
#define DISTLAB_APP_STUDY_H
#include <distlab/estimator.h>
#include <distlab/study.h>

#include "app/app.h"
#include "app/row_accounts.h"
#include "engine/frame/change.h"
#include "engine/frame/policy.h"
#include "engine/frame/warning.h"

enum { DLAB_DOTTED_BYTES = 4 * DLAB_NAME_BYTES };
typedef DLAB_TYPED_ROWS(const char *) dlab_value_texts;

/* A setting or an axis whose name has dots; see study_dotted.c. */
typedef struct dlab_dotted {
    struct dlab_dotted *next;
    char name[DLAB_DOTTED_BYTES];
    struct dlab_axis *axis; /* NULL: it has one value */
    dlab_value_texts given;
    bool begins_with_list; /* the first given text is a list or a range */
    /* The run fills the rest. */
    dlab_setting setting;
    dlab_value_texts values;
    bool is_written;
} dlab_dotted;

typedef struct dlab_axis {
    const dlab_field *field;
    dlab_buffer values;  /* each row holds the bytes of one value */
    dlab_dotted *dotted; /* NULL: `field` is a parameter */
} dlab_axis;

struct dlab_study_plan {
    dlab_memory memory;
    dlab_buffer base; /* rows of parameters the axes start from */
    dlab_axis axes[DLAB_AXES_MAX];
    int axis_count;
    dlab_dotted *dotted;                         /* the first of a list */
    const dlab_layout *outputs[DLAB_TABLES_MAX]; /* of the tables from which columns have been read */
    dlab_arena arena;                            /* holds both, and the texts of values */
    dlab_names_given names_given;
    bool chosen[DLAB_FIELDS_MAX];  /* the parameters that a setting or an axis changes */
    bool is_exact;                 /* the settings are those of a form, which shows every switch */
    bool keeps_lengths;            /* a length that was not chosen keeps its default */
    bool derived[DLAB_FIELDS_MAX]; /* the lengths that the run has derived */
    /* For each distribution among the parameters, the text that set it. NULL: its default; "": no text. */
    const char *distribution_texts[DLAB_FIELDS_MAX];
    bool has_points; /* the base rows come from dlab_study_points */
    bool ran;
    const uint64_t *key; /* of every run, to repeat one that does not follow from the seed; or NULL */
    dlab_buffer points, keys, metrics_rows; /* filled by the run */
    dlab_buffer unsettled;                  /* dlab_unsettled, by point */
    dlab_row_accounts accounts;             /* what each run has reported */
    dlab_layout params, metrics;            /* last, because they are large and are not zeroed */
};
typedef struct dlab_study_plan dlab_study_plan;

/* The study's plan, which is allocated on first use; NULL after any error. */
dlab_study_plan *dlab_study_open(dlab_study *study);

/* The plan of a study that has run and has this point and repetition; otherwise NULL with the error set. */
dlab_study_plan *dlab_study_ran(dlab_study *study, size_t point, size_t rep);

/* The number and the bytes of the value that an axis has at a point. The last axis varies fastest. */
size_t dlab_study_axis_position(const dlab_study_plan *plan, const dlab_axis *axis, size_t point);
const void *dlab_study_axis_value(const dlab_study_plan *plan, int axis, size_t point);

/* Find a column of the model or of a part, or a counter of a policy, whose `field` is DLAB_STUDY_COUNTER. */
enum { DLAB_STUDY_COUNTER = -1 };
int dlab_study_column(dlab_study *study, const char *name, dlab_column *column);

/* One column of a point over its repetitions. */
dlab_interval dlab_study_merge(dlab_study *study, size_t point, const dlab_column *column);

/* The same as one side of a comparison, for any column but a counter. `influence` gets a number for each
 * repetition, as in <distlab/estimator.h>. For a maximum or minimum, this is the mean over the runs. If
 * `failed` is not NULL, these shares of the runs' requests count as infinitely slow. */
dlab_interval dlab_study_merge_side(dlab_study *study, size_t point, const dlab_column *column,
                                    double *influence, const double *failed);

/* If a column is a time that leaves out failed requests, write their share in each repetition. Returns
 * whether any has failed. */
bool dlab_study_failed_shares(dlab_study *study, size_t point, const dlab_column *column, double *shares);

/* Hand over the warnings of a point: about its parameters, from its account, and of settling. Returns whether
 * its parameters are valid. */
bool dlab_study_give_warnings(dlab_study *study, size_t point, dlab_warnings *to);

/* The warnings with one code and subject: that of the first point, and the number of points that have one. */
typedef struct dlab_warning_group {
    dlab_warning first;
    size_t first_point, points;
} dlab_warning_group;

/* The warnings of all points. A parameter without effect counts only if it has none at any point, and then
 * marks no point. */
typedef struct dlab_warning_summary {
    DLAB_TYPED_ROWS(dlab_warning_group) groups;
    DLAB_TYPED_ROWS(uint32_t) codes; /* of each point, with the bit 1 << code for each */
} dlab_warning_summary;

/* Fill an empty summary. It must be released also after an error. */
int dlab_study_summarise_warnings(dlab_study *study, dlab_warning_summary *summary);
void dlab_warning_summary_free(dlab_study *study, dlab_warning_summary *summary);

/* Append the names of the codes of a point: "overload, guarantee". */
void dlab_append_warning_codes(dlab_appender *to, uint32_t codes);

/* Whether a metric can differ between the runs of a point; see dlab_metric_variation. */
dlab_variation dlab_study_variation(dlab_study *s, size_t point, const char *metric);

/* The allowance for rare, large values that the runs of a point may have missed. */
dlab_tail dlab_study_tail(dlab_study *s, size_t point);

/* What follows "WORD." at the start of a name, or NULL. */
const char *dlab_after_word(const char *name, const char *word);

/* A draft of one of the study's rows, which shares all tables that exist now. */
dlab_draft dlab_study_draft(dlab_study *study, char *row);

/* Find or add a name with dots; NULL with the error set. */
dlab_dotted *dlab_study_dotted(dlab_study *study, const char *name);

/* A copy of a text, which lasts as long as the study; NULL with the error set. */
const char *dlab_study_copy_text(dlab_study *study, const char *text);

/* Append such a copy. */
int dlab_study_note_text(dlab_study *study, dlab_value_texts *texts, const char *text);

/* Find out what the names with dots mean. For each axis among them, this calls the second function, which
 * turns its given texts into values. */
int dlab_study_resolve_dotted(dlab_study *study);
int dlab_study_read_axis(dlab_study *study, dlab_axis *axis);

/* Write the names with dots: into the base rows as far as no axis affects them, and later into the points. */
int dlab_study_write_dotted(dlab_study *study, const dlab_buffer *rows);

/* Find a column such as "db.utilisation". If the name cannot be that of a part, the error is `otherwise`. */
int dlab_study_part_column(dlab_study *study, const char *name, const dlab_error *otherwise,
                           dlab_column *column);

/* The output table of such a column, or -1. Its `field` is raised by DLAB_FIELDS_MAX times (table + 1). */
static inline int dlab_study_table_of(const dlab_column *column)
{
    return column->field / DLAB_FIELDS_MAX - 1;
}

/* The layout of any column but a counter. `local` becomes the same column with its index in that layout. */
const dlab_layout *dlab_study_layout_of(const dlab_study *study, const dlab_column *column,
                                        dlab_column *local);

/* The output row that holds the column of a part in one run; NULL if there is none, or with the error set. */
const void *dlab_study_part_row(dlab_study *study, const dlab_column *column, size_t point, size_t rep);

/* A counter: whether some run has it; its value in a row, or NaN; its mean at a point. */
bool dlab_study_has_counter(const dlab_study *study, const char *name);
double dlab_study_counter(const dlab_study *study, const char *name, size_t row);
dlab_interval dlab_study_merge_counter(dlab_study *study, size_t point, const char *name);

#endif
