/* Requests and decodes the detail of a job. */
#include "cli/job/job_detail.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/format/listing_reader.h"
#include "core/base/bytes_ops.h"
#include "sched/shared/api/jobs.h"

#define REQUEST_TIMEOUT_MS 10000

enum err job_detail_decode(struct bytes body, struct job_detail *out)
{
	buffer_init(&out->body, body.len);
	buffer_must_append(&out->body, body);
	return table_decode(buffer_bytes(&out->body), &out->table);
}

int job_detail_read(struct client *c, const char *job, struct job_detail *out)
{
	struct bytes body;
	const int code = client_call(c, RPC_JOB, id_none, ARGUMENTS(job_request_encode, job),
				     REQUEST_TIMEOUT_MS, &body);

	if (code == EXIT_OK && job_detail_decode(body, out) != OK)
		return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return code;
}

void job_detail_fini(struct job_detail *detail)
{
	table_fini(&detail->table);
	buffer_fini(&detail->body);
}

struct listing_cell job_detail_cell(const struct job_detail *detail, enum job_column column)
{
	return column_read(&detail->table, 0, &job_columns[column]);
}

struct id job_detail_id(const struct job_detail *detail, enum job_column column)
{
	return column_read_id(&detail->table, 0, &job_columns[column]);
}

enum job_state job_detail_state(const struct table *job)
{
	return table_job_state(job, 0);
}

bool job_detail_has_ended(const struct job_detail *detail)
{
	return job_state_is_ended(job_detail_state(&detail->table));
}

bool job_elements_decode(const struct job_detail *detail, struct job_elements *out)
{
	const struct bytes indexes = job_detail_cell(detail, JOB_COLUMN_ARRAY_INDEXES).text;
	const struct listing_cell own_index = job_detail_cell(detail, JOB_COLUMN_ARRAY_INDEX);
	const uint32_t index = own_index.kind == CELL_NIL ? 1 : (uint32_t)own_index.number;

	out->job = job_detail_id(detail, JOB_COLUMN_ID);
	out->is_array = indexes.len > 0;
	out->range = (struct job_array){.first = index, .last = index, .step = 1};
	return !out->is_array || !job_array_parse_list(indexes, &out->range_storage, &out->range);
}

int job_elements_read(struct client *c, const char *job, struct job_elements *out)
{
	AUTO_JOB_DETAIL detail = {0};
	const int code = job_detail_read(c, job, &detail);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	return job_elements_decode(&detail, out) ? EXIT_OK : fail_bad_response();
}

struct element_reference job_elements_reference(const struct job_elements *elements, uint32_t index)
{
	struct element_reference reference;

	snprintf(reference.s, sizeof(reference.s), elements->is_array ? "%s.%u" : "%s",
		 id_text(elements->job).s, index);
	return reference;
}
