/* What the files of this folder share. */
#ifndef DISTLAB_QUORUM_SYSTEM_INTERNAL_H
#define DISTLAB_QUORUM_SYSTEM_INTERNAL_H
#include "models/quorum/system/system.h"

extern const dlab_table dlab_members_table, dlab_quorums_table;

/* The nodes as rows; rows = NULL: all are alike. */
void dlab_quorum_fill_members(dlab_quorum *q, const dlab_member_row *rows);

#endif
