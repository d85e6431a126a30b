/* Reads the listing of an array's records. */
#include "cli/job/follow/started_elements.h"

#include <stdlib.h>

#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "core/base/grow.h"
#include "core/base/u32_order.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"

static void add_page(const struct table *page, uint32_t first, struct started_elements *out)
{
	for (uint32_t row = 0; row < page->row_count; row++) {
		const uint64_t index =
			column_read(page, row, &job_columns[JOB_COLUMN_ARRAY_INDEX]).number;
		const uint64_t attempt =
			column_read(page, row, &job_columns[JOB_COLUMN_ATTEMPT]).number;

		if (index < first || index > ARRAY_INDEX_MAX || attempt == 0)
			continue;
		GROW(out->indexes, out->capacity, out->count + 1, 16);
		out->indexes[out->count++] = (uint32_t)index;
	}
}

int started_elements_fetch(struct client *c, struct id array, uint32_t first,
			   struct started_elements *out)
{
	const struct job_list_request request = {.all = true};
	struct pages pages = {.method = RPC_JOBS,
			      .arguments = ARGUMENTS(job_list_request_encode, &request)};

	*out = (struct started_elements){0};
	id_format(array, pages.query.array);
	while (!pages.done) {
		AUTO_TABLE page = {0};
		const int code = pages_next(&pages, c, &page);

		if (code != EXIT_OK)
			return code;
		add_page(&page, first, out);
	}
	if (out->count > 0)
		qsort(out->indexes, out->count, sizeof(*out->indexes), u32_order);
	return EXIT_OK;
}
