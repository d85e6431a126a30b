/* The stage is preferred, because the cluster's copies are cache, and further away. */
#include "cli/job/files/stage_delivery.h"

#include "cli/base/fail.h"
#include "cli/job/job_detail.h"
#include "core/base/minmax.h"
#include "sched/shared/api/results_reader.h"

/* --- One archive --- */

/* After a fetch with this result. */
static bool is_gone(const struct archive_fetcher *fetcher, const struct results_reader *reader,
		    int code)
{
	if (code == EXIT_OK || code == EXIT_INTERRUPTED || reader->offset > 0)
		return false;
	return client_is_retryable(code) ? results_reader_gives_up(reader) : fetcher->was_not_found;
}

int stage_delivery_fetch(const struct stage_delivery *s, struct archive_fetcher *fetcher,
			 struct results_reader *reader, struct archive_sink sink,
			 enum staged_use *use)
{
	const struct staged_archive *staged = staged_index_find(&s->stage->index, &reader->source);

	*use = STAGED_UNUSED;
	if (!staged)
		return archive_fetch(fetcher, reader, sink);
	const bool is_intact = download_stage_is_intact(s->stage, staged);
	const bool is_enough = reader->changed_only || !staged->lacks_unchanged;

	if (!s->is_only_staged && !(is_intact && is_enough)) {
		const int code = archive_fetch(fetcher, reader, sink);
		const bool is_damaged = reader->offset == 0 && reader->damaged_count > 0;

		if (code == EXIT_INTERRUPTED || !(is_damaged || is_gone(fetcher, reader, code)))
			return code;
	}
	if (!is_intact) {
		*use = STAGED_DAMAGED;
		return EXIT_OK;
	}
	*use = is_enough ? STAGED_WHOLE : STAGED_WITHOUT_UNCHANGED;
	if (download_stage_read(s->stage, staged, reader, sink))
		return EXIT_OK;
	return client_is_interrupted(fetcher->c) ? EXIT_INTERRUPTED : EXIT_ERROR;
}

/* --- Elements that the director no longer lists --- */

static void list_sources(const struct download_stage *stage, uint32_t index,
			 struct results_page *page)
{
	const uint32_t end = staged_index_seek(&stage->index, index + 1);

	page->count = 0;
	for (uint32_t i = staged_index_seek(&stage->index, index); i < end; i++)
		page->sources[page->count++] =
			download_stage_source(stage, &stage->index.archives[i]);
}

bool stage_delivery_has_element(const struct stage_delivery *s)
{
	const struct staged_index *staged = &s->stage->index;

	return s->is_one_element && staged_index_seek(staged, s->element_index) <
					    staged_index_seek(staged, s->element_index + 1);
}

void stage_delivery_list_element(const struct stage_delivery *s, struct results_page *page)
{
	page->job = job_array_element_id(s->stage->array, s->element_index);
	page->cursor = page->not_run = page->released = page->forgotten = 0;
	page->receipt = 0;
	list_sources(s->stage, s->element_index, page);
}

bool stage_delivery_restore_before(struct stage_delivery *s, uint32_t index,
				   struct results_page *page)
{
	const struct staged_index *staged = &s->stage->index;

	if (s->is_one_element)
		return false;
	s->is_only_staged = s->position < staged_index_seek(staged, index);
	if (s->is_only_staged) {
		*page = (struct results_page){.job = s->stage->array};
		list_sources(s->stage, staged->archives[s->position].index, page);
		s->position += page->count;
		s->restored_count++;
	} else if (index < UINT32_MAX) {
		s->position = staged_index_seek(staged, index + 1);
		s->listed_count++;
	}
	return s->is_only_staged;
}

/* The director counts a restored element as released or as forgotten. */
int stage_delivery_discount_restored(const struct stage_delivery *s, struct client *c,
				     struct absent_elements *absent)
{
	struct job_elements job = {0};

	if (s->restored_count == 0)
		return EXIT_OK;
	const int code = job_elements_read(c, id_text(s->stage->array).s, &job);

	if (code == EXIT_OK) {
		const uint32_t total = job_array_count(&job.range);
		const uint32_t known = s->listed_count + s->restored_count + absent->not_run;
		const uint32_t gone = total > known ? total - known : 0;

		absent->forgotten = (uint32_t)min_u64(absent->forgotten, gone);
		absent->released = gone - absent->forgotten;
	}
	buffer_fini(&job.range_storage);
	return code;
}

/* --- The end of a merged download --- */

bool stage_delivery_report_unlisted(const struct stage_delivery *s)
{
	if (!download_stage_is_open(s->stage) || !download_stage_has_unlisted(s->stage))
		return false;
	fail(EXIT_ERROR,
	     "%s/" STAGE_ARCHIVES_FILE " keeps the files of elements that its index does not list, "
	     "and that the cluster may no longer have; `tar -x --backup=numbered` unpacks them",
	     s->stage->path);
	return true;
}
