/* Text read form by form: EDN (Clojure's notation, as Jepsen and Knossos write it) and JSON. A form becomes
 * a flat tree of nodes in the order of the text; nothing recurses, depth has a limit, and every error names
 * line and column and says what was expected. */
#ifndef DISTLAB_HISTORY_NOTATION_H
#define DISTLAB_HISTORY_NOTATION_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <distlab/history.h>
#include <distlab/memory.h>

#include "engine/containers/rows.h"

#define DLAB_NODE_KINDS(X)         \
    X(NIL, "nil")                  \
    X(BOOL, "a boolean")           \
    X(INT, "an integer")           \
    X(REAL, "a fraction")          \
    X(BIG, "a number out of size") \
    X(TEXT, "a string")            \
    X(KEYWORD, "a keyword")        \
    X(SYMBOL, "a symbol")          \
    X(CHARACTER, "a character")    \
    X(LIST, "a list")              \
    X(SET, "a set")                \
    X(MAP, "a map")                \
    X(TAGGED, "a tagged value")

enum {
#define X(code, name) DLAB_NODE_##code,
    DLAB_NODE_KINDS(X)
#undef X
};

enum { DLAB_DEPTH_MAX = 64 };

/* A node of a form. Children follow their parent; those of a map alternate between key and value. */
typedef struct dlab_form {
    int64_t line, number; /* number: of an integer or boolean */
    double real;
    size_t start; /* where a string, keyword, symbol, tag, character or big number has its text */
    uint32_t length, column, kind, children;
    uint32_t next; /* the first node after this one and its descendants */
} dlab_form;

/* A form that is not complete: a container, or a tag or `#_` that waits for its form. */
typedef struct dlab_frame {
    uint32_t node, what;
    size_t nodes, text; /* the counts to restore if the form is dropped */
    char closer;
} dlab_frame;

enum { DLAB_FRAME_CONTAINER, DLAB_FRAME_TAG, DLAB_FRAME_DROP };

typedef struct dlab_reader {
    const char *at, *end, *line_start;
    int64_t line;
    int32_t notation; /* DLAB_NOTATION_* */
    /* If the whole text is one list, its elements are read as separate forms. */
    bool started, inside, finished;
    char closer;
    int64_t opened_line;
    uint32_t opened_column;
    uint64_t forms;
    dlab_frame stack[DLAB_DEPTH_MAX];
    int depth;
    DLAB_TYPED_ROWS(dlab_form) nodes; /* the nodes of the last form */
    dlab_buffer text;                 /* the texts of these nodes */
    dlab_memory *memory;
    dlab_error *err;
} dlab_reader;

/* The text must outlive the reader; it is checked to be UTF-8. */
int dlab_reader_open(dlab_reader *reader, const char *text, size_t length, int32_t notation,
                     dlab_memory *memory, dlab_error *err);
void dlab_reader_close(dlab_reader *reader);

/* Read the next form; *found is false at the end of the text. */
int dlab_reader_next(dlab_reader *reader, bool *found);

static inline dlab_form *dlab_reader_nodes(const dlab_reader *reader) { return reader->nodes.rows; }

static inline const char *dlab_node_text(const dlab_reader *reader, const dlab_form *node)
{
    return reader->text.rows != NULL ? reader->text.rows + node->start : "";
}

/* Helpers of edn.c and json.c. These two fail with the current position, or with the position of a node. */
__attribute__((format(printf, 2, 3))) int dlab_reader_fail(dlab_reader *reader, const char *format, ...);
__attribute__((format(printf, 3, 4))) int dlab_reader_fail_at(dlab_reader *reader, const dlab_form *node,
                                                              const char *format, ...);
dlab_form dlab_reader_node(const dlab_reader *reader, uint32_t kind); /* at the current position */
int dlab_reader_leaf(dlab_reader *reader, const dlab_form *node, bool *form);
int dlab_reader_push_frame(dlab_reader *reader, const dlab_form *node, uint32_t what, char closer);
int dlab_reader_pop_container(dlab_reader *reader, bool *form);
int dlab_reader_keep(dlab_reader *reader, dlab_form *node, const char *text, size_t length);
int dlab_reader_string(dlab_reader *reader, dlab_form *node); /* at the opening quote */
int dlab_reader_end_inside(dlab_reader *reader);              /* fails: the text ends too early */
void dlab_reader_new_line(dlab_reader *reader);               /* `at` is just after a newline */
int dlab_reader_hex(dlab_reader *reader, const char *at, uint32_t *code);

/* Convert a number whose syntax has been checked. It becomes an integer, a fraction, or text if it is too
 * large. */
int dlab_reader_number(dlab_reader *reader, dlab_form *node, const char *text, size_t length, bool whole);

/* Read the next form of EDN or JSON. *found stays false at the end of the text or of its enclosing list. */
int dlab_edn_form(dlab_reader *reader, bool *found);
int dlab_json_form(dlab_reader *reader, bool *found);

/* Convert the operations of a Jepsen log to EDN, keeping their line numbers. */
int dlab_log_to_edn(const char *text, size_t length, dlab_memory *memory, dlab_buffer *out, dlab_error *err);

/* Split values of the form [key value] into key and value, if all values are such pairs and some read has the
 * argument [key nil]. Returns whether it did. */
bool dlab_history_pair_up(dlab_history *history);

/* Print a node as EDN, with maps and sets sorted so that equal values give equal text. `bare` gives plain
 * EDN, as inside another value. Otherwise it gives the interned form: ##1.5 for the fraction 1.5, 'x for the
 * symbol x. */
int dlab_node_print(const dlab_reader *reader, uint32_t node, bool bare, dlab_buffer *out, dlab_error *err);

/* Print a string in quotes, with escapes that are valid in both EDN and JSON. */
int dlab_print_string(dlab_buffer *out, dlab_memory *memory, const char *text, size_t length,
                      dlab_error *err);
int dlab_print_real(dlab_buffer *out, dlab_memory *memory, double value, dlab_error *err);

/* What an interned text stands for. A string that could be taken for something else is kept with quotes
 * around it, so texts and values correspond one to one. */
enum {
    DLAB_TEXT_PLAIN,  /* a string, as it is */
    DLAB_TEXT_QUOTED, /* a string with quotes around it */
    DLAB_TEXT_NUMBER, /* a number with a prefix: ##1.5 */
    DLAB_TEXT_SYMBOL, /* a symbol with a prefix: 'x */
    DLAB_TEXT_RAW     /* a keyword, character, map or tagged value as EDN writes it */
};
int dlab_text_class(const char *text, size_t length, dlab_memory *memory, dlab_error *err);

/* Can JSON write this text of class NUMBER as a number (or as NaN or an infinity)? JSON distinguishes only
 * these numbers from strings, so a string that looks like one is interned with quotes. */
bool dlab_text_is_json_number(const char *text, size_t length);
bool dlab_text_needs_json_quotes(const char *text, size_t length);

/* Is this a valid name of a keyword? */
bool dlab_text_is_name(const char *text, size_t length);

#endif
