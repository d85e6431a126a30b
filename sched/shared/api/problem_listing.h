/* A list of problems as a listing: the response to RPC_PROBLEMS and RPC_NODE_PROBLEMS, and the
 * content of a node's report. */
#pragma once

#include "core/proto/column.h"
#include "sched/shared/api/problem.h"

/* clang-format off */
#define PROBLEM_COLUMNS(X) \
	X(PROBLEM_COLUMN_KIND, TEXT, "KIND", IN_TABLE, \
	  API("kind", "What is wrong, such as disk-full", .required = true)) \
	X(PROBLEM_COLUMN_SEVERITY, TEXT, "SEVERITY", IN_TABLE, \
	  API("severity", "critical, error, warning, or unknown for a gap in the list", \
	      .required = true)) \
	X(PROBLEM_COLUMN_SUBJECT, TEXT, "SUBJECT", IN_TABLE, \
	  API("subject", "The node, calendar entry or other object", .required = true)) \
	X(PROBLEM_COLUMN_NODE, TEXT, "NODE", IN_WIDE, API("node", "Its id, if it is a node")) \
	X(PROBLEM_COLUMN_COUNT, NUMBER, "COUNT", IN_WIDE, \
	  API("count", "1, or how many entries the subject `(others)` stands for", .required = true)) \
	X(PROBLEM_COLUMN_SINCE, TIME, "SINCE", IN_TABLE, API("since", "When it began")) \
	X(PROBLEM_COLUMN_DEADLINE, TIME, "DEADLINE", IN_WIDE, \
	  API("deadline", "When the harm will be done, if that is known")) \
	X(PROBLEM_COLUMN_DETAIL, TEXT, "DETAIL", IN_TABLE, \
	  API("detail", "The particulars", .required = true)) \
	X(PROBLEM_COLUMN_REMEDY, TEXT, "REMEDY", IN_TABLE, API("remedy", "What to do", .required = true))
/* clang-format on */
enum problem_column { PROBLEM_COLUMNS(COLUMN_ENUM) };
extern const struct column problem_columns[];
extern const struct column_view problem_view;

/* Start `listing`, and fill it from a finished list. Its cells are always typed. */
void problem_list_to_listing(const struct problem_list *list, struct listing_builder *listing);
MUST_USE enum err problem_list_encode(const struct problem_list *list, struct buffer *out);
/* UPGRADE_FROM(0.6.0): its nodes leave out some kinds unless a request has these arguments. */
#define PROBLEMS_OF_ALL_KINDS BYTES("\x91\xc3")
/* Add the entries to an unfinished list. On error it adds none. */
MUST_USE enum err problem_list_decode(struct bytes encoded, struct problem_list *list);
