/* Writes and reads the listing of problems. */
#include "sched/shared/api/problem_listing.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/column_reader.h"

const struct column problem_columns[] = {PROBLEM_COLUMNS(COLUMN_ENTRY)};
const struct column_view problem_view = {VIEW_OF(problem_columns)};

static struct listing_cell problem_cell(struct buffer *scratch, const void *row, uint32_t column)
{
	const struct problem *problem = row;
	const struct problem_description *kind = problem_describe(problem->kind);
	char remedy[PROBLEM_TEXT_MAX];

	switch ((enum problem_column)column) {
	case PROBLEM_COLUMN_KIND:
		return cell_text(scratch, kind->name);
	case PROBLEM_COLUMN_SEVERITY:
		return cell_text(scratch, problem_severity_name(kind->severity));
	case PROBLEM_COLUMN_SUBJECT:
		return cell_text(scratch, problem->subject);
	case PROBLEM_COLUMN_NODE:
		return cell_id(scratch, problem->node);
	case PROBLEM_COLUMN_COUNT:
		return cell_number(problem->count);
	case PROBLEM_COLUMN_SINCE:
		return cell_time(problem->since_us);
	case PROBLEM_COLUMN_DEADLINE:
		return cell_time(problem->deadline_us);
	case PROBLEM_COLUMN_DETAIL:
		return cell_text(scratch, problem->detail);
	case PROBLEM_COLUMN_REMEDY:
		return cell_text(scratch, problem_remedy(problem, remedy));
	}
	return cell_nil();
}

void problem_list_to_listing(const struct problem_list *list, struct listing_builder *listing)
{
	listing_init_view(listing, &problem_view, &(struct rpc_request){.typed_cells = true},
			  FRAME_MAX);
	for (uint32_t i = 0; i < list->count; i++)
		listing_add_row(listing, problem_cell, &list->items[i]);
}

enum err problem_list_encode(const struct problem_list *list, struct buffer *out)
{
	struct listing_builder listing;

	problem_list_to_listing(list, &listing);
	const enum err err = listing_encode(&listing, out);

	listing_fini(&listing);
	return err;
}

static struct listing_cell read_cell(const struct table *table, uint32_t row,
				     enum problem_column column)
{
	return table_get(table, row, problem_columns[column].name);
}

static struct bytes read_text(const struct table *table, uint32_t row, enum problem_column column)
{
	const struct listing_cell cell = read_cell(table, row, column);

	return cell.kind == CELL_TEXT ? cell.text : BYTES("");
}

static struct problem read_row(const struct table *table, uint32_t row)
{
	const struct bytes kind = read_text(table, row, PROBLEM_COLUMN_KIND);
	const struct bytes subject = read_text(table, row, PROBLEM_COLUMN_SUBJECT);
	const struct bytes detail = read_text(table, row, PROBLEM_COLUMN_DETAIL);
	const struct bytes remedy = read_text(table, row, PROBLEM_COLUMN_REMEDY);
	const uint64_t count = read_cell(table, row, PROBLEM_COLUMN_COUNT).number;
	struct problem problem = {
		.kind = problem_kind_parse(kind),
		.node = column_read_id(table, row, &problem_columns[PROBLEM_COLUMN_NODE]),
		.count = (uint32_t)min_u64(max_u64(count, 1), UINT32_MAX),
		.since_us = read_cell(table, row, PROBLEM_COLUMN_SINCE).number,
		.deadline_us = read_cell(table, row, PROBLEM_COLUMN_DEADLINE).number,
	};

	if (!bytes_equal(kind, bytes_str(problem_describe(problem.kind)->name)))
		snprintf(problem.detail, sizeof(problem.detail), "%.*s: ", BYTES_ARG(kind));
	text_append(problem.detail, sizeof(problem.detail), "%.*s", BYTES_ARG(detail));
	snprintf(problem.subject, sizeof(problem.subject), "%.*s", BYTES_ARG(subject));
	snprintf(problem.remedy, sizeof(problem.remedy), "%.*s", BYTES_ARG(remedy));
	return problem;
}

enum err problem_list_decode(struct bytes encoded, struct problem_list *list)
{
	AUTO_TABLE table = {0};
	const enum err err = table_decode(encoded, &table);

	if (err != OK)
		return err;
	if (!table_has_column(&table, problem_columns[PROBLEM_COLUMN_KIND].name))
		return ERR_MALFORMED;
	for (uint32_t row = 0; row < table.row_count; row++) {
		const struct problem problem = read_row(&table, row);

		problem_list_put(list, &problem);
	}
	return OK;
}
