/* The requests of a job listing. */
#include "cli/slurm/listings/job_pages.h"

#include <stdlib.h>
#include <string.h>

#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"

/* --- The previous release --- */

/* UPGRADE_FROM(0.6.0): remove this section. Its director takes one request for each reference, and one
 * for the elements of each array. */
static bool has_previous_director;

static bool read_detail(const char *reference, struct listed_jobs *out)
{
	return slurm_read_table(RPC_JOB, ARGUMENTS(job_request_encode, reference), &out->table);
}

static void read_whole_listing(struct listing_query query, bool all, struct listed_jobs *out)
{
	const struct bytes arguments =
		ARGUMENTS(job_list_request_encode, &(struct job_list_request){.all = all});

	slurm_read_pages(&(struct pages){RPC_JOBS, arguments, .query = query}, &out->table);
}

static void pass_previous_elements(const struct job_pages *pages, struct slurm_row array)
{
	struct listing_query query = {.since_us = slurm_row_number(array, JOB_COLUMN_SUBMITTED)};
	struct listed_row element = {.array_number =
					     (uint32_t)slurm_row_number(array, JOB_COLUMN_NUMBER),
				     .is_from_previous_release = true};
	AUTO_LISTED_JOBS elements = {0};

	(void)bytes_to_string(slurm_row_cell(array, JOB_COLUMN_ID).text, query.array,
			      sizeof(query.array));
	read_whole_listing(query, true, &elements);
	for (element.row.jobs = &elements; element.row.index < elements.table.row_count;
	     element.row.index++)
		pages->handle(pages->context, &element);
}

static bool has_uneven_indexes(struct slurm_row array)
{
	const struct job_array range = {
		.first = (uint32_t)slurm_row_number(array, JOB_COLUMN_ARRAY_FIRST),
		.last = (uint32_t)slurm_row_number(array, JOB_COLUMN_ARRAY_LAST),
		.step = (uint32_t)slurm_row_number(array, JOB_COLUMN_ARRAY_STEP)};

	return job_array_count(&range) != slurm_row_number(array, JOB_COLUMN_ARRAY_TOTAL);
}

static void pass_previous_row(const struct job_pages *pages, struct slurm_row row)
{
	const char *array_id = slurm_row_text(row, JOB_COLUMN_ARRAY_ID);
	const bool is_array = slurm_row_number(row, JOB_COLUMN_ARRAY_STEP) > 0;
	struct listed_row listed = {row, .is_from_previous_release = true};
	AUTO_LISTED_JOBS array = {0};
	const struct slurm_row detail = {&array, 0};

	if (array_id[0] && read_detail(array_id, &array))
		listed.array_number = (uint32_t)slurm_row_number(detail, JOB_COLUMN_NUMBER);
	if (is_array && has_uneven_indexes(row) &&
	    read_detail(slurm_row_text(row, JOB_COLUMN_ID), &array))
		listed.indexes = slurm_row_cell(detail, JOB_COLUMN_ARRAY_INDEXES).text;
	pages->handle(pages->context, &listed);
	if (is_array)
		pass_previous_elements(pages, row);
}

static void read_from_previous_director(struct job_pages *pages)
{
	struct listing_query query = pages->query;
	AUTO_LISTED_JOBS jobs = {0};

	for (uint32_t i = 0; i < pages->references.count; i++) {
		AUTO_LISTED_JOBS detail = {0};

		if (read_detail(pages->references.items[i], &detail))
			pass_previous_row(pages, (struct slurm_row){&detail, 0});
	}
	if (pages->references.count > 0)
		return;
	query.states = 0; /* an array's state says little about its elements */
	read_whole_listing(query, pages->query.states & slurm_row_native_states(SLURM_ENDED_STATES),
			   &jobs);
	pages->history_start_us = jobs.table.history_start_us;
	for (struct slurm_row row = {&jobs, 0}; row.index < jobs.table.row_count; row.index++)
		pass_previous_row(pages, row);
}

/* --- Pages --- */

static void pass_rows(const struct job_pages *pages, struct listed_jobs *page)
{
	for (struct slurm_row row = {page, 0}; row.index < page->table.row_count; row.index++) {
		const struct listed_row listed = {
			row, (uint32_t)slurm_row_number(row, JOB_COLUMN_ARRAY_NUMBER),
			.indexes = slurm_row_cell(row, JOB_COLUMN_UNEVEN_INDEXES).text};

		pages->handle(pages->context, &listed);
	}
}

static void encode_request(const struct job_list_request *request, struct buffer *storage,
			   struct pages *out)
{
	buffer_clear(storage);
	must_ok(job_list_request_encode(request, storage));
	out->arguments = buffer_bytes(storage);
}

static void read_listing(struct job_pages *pages, struct bytes references)
{
	struct job_list_request request = pages->request;
	struct pages listing = {
		.method = RPC_JOBS, .query = pages->query, .needs_job_selections = true};
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	request.expands_arrays = true;
	request.jobs = references;
	encode_request(&request, &arguments, &listing);
	while (!listing.done && !has_previous_director) {
		AUTO_LISTED_JOBS page = {0};

		if (slurm_read_page(&listing, &page.table)) {
			pass_rows(pages, &page);
			continue;
		}
		has_previous_director = slurm_client()->error_kind == RPC_ERROR_UNSUPPORTED;
		if (has_previous_director)
			break;
		if (request.skips_unknown)
			exit(slurm_fail("%s", slurm_client()->error));
		request.skips_unknown = true;
		encode_request(&request, &arguments, &listing);
	}
	pages->history_start_us = listing.history_start_us;
	pages->forgotten_count += listing.forgotten_count;
}

void job_pages_read(struct job_pages *pages)
{
	const struct words *references = &pages->references;
	AUTO_BUFFER list = BUFFER_INIT(JOB_LIST_JOBS_SIZE_MAX);

	for (uint32_t i = 0; i < references->count; i++) {
		if (list.len + 1 + strlen(references->items[i]) > list.limit) {
			read_listing(pages, buffer_bytes(&list));
			buffer_clear(&list);
		}
		buffer_must_append(&list, list.len > 0 ? BYTES(",") : BYTES(""));
		buffer_must_append(&list, bytes_str(references->items[i]));
	}
	read_listing(pages, buffer_bytes(&list));
	if (has_previous_director)
		read_from_previous_director(pages);
}
