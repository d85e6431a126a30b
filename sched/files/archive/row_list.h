/* The paths of each row, as the CLI sends them (sched/shared/proto/files/prepare_protocol.h). */
#pragma once

#include "core/base/bytes.h"

struct row_list {
	struct buffer content;
	struct bytes rest;
	char **paths; /* of the current row; NULL-terminated */
	uint32_t capacity;
};

/* Ends the process if the CLI has gone. */
void row_list_receive(struct row_list *list);
/* Go to the next row. Returns false at the end. */
bool row_list_next(struct row_list *list);
void row_list_fini(struct row_list *list);
