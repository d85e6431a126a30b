/* Fetches a batch of archives into the stage, syncs it, and confirms them. */
#include "cli/job/files/early_download.h"

#include <errno.h>
#include <stdlib.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "core/base/backoff.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/shared/api/results_reader.h"

#define REQUEST_TIMEOUT_MS 10000
/* An array that ends sooner needs no stage. */
#define FIRST_DELAY_MS 1000
/* The next batch waits this many times as long as the last sync took. */
#define SYNC_SPACING 4
/* A batch is confirmed early once it has this size, so that the array can go on meanwhile. */
#define UNSYNCED_BYTES_MAX (256u << 20)

/* Before elements are tried again. Each try waits for an absent worker, and delays the others. */
#define RETRY_PAUSE_MIN_MS 2000u
#define RETRY_PAUSE_MAX_MS 120000u

struct receipts {
	struct element_receipt items[PREFETCH_BATCH_MAX];
	uint32_t count;
	uint64_t start; /* of their archives in the stage */
};

void early_download_init(struct early_download *e, struct element_rounds *rounds)
{
	*e = (struct early_download){.rounds = rounds, .due_ms = monotonic_ms() + FIRST_DELAY_MS};
	archive_fetcher_init(&e->fetcher, rounds->c);
	download_stage_init(&e->stage, rounds->job.job);
	element_rounds_start_confirming(rounds);
}

void early_download_fini(struct early_download *e)
{
	if (download_stage_is_open(&e->stage) && e->stage.index.count == 0 &&
	    !download_stage_has_unlisted(&e->stage))
		download_stage_remove(&e->stage);
	download_stage_close(&e->stage);
	archive_fetcher_fini(&e->fetcher);
	free(e->indexes);
	free(e->deferred);
}

void early_download_add(struct early_download *e, uint32_t index)
{
	if (e->errnum != 0)
		return;
	GROW(e->indexes, e->capacity, e->count + 1, 64);
	e->indexes[e->count++] = index;
}

bool early_download_is_idle(const struct early_download *e)
{
	return e->count + e->deferred_count == 0;
}

/* --- One element --- */

static void defer(struct early_download *e, uint32_t index)
{
	if (e->deferred_count == 0) {
		e->retry_pause_ms =
			backoff_next(e->retry_pause_ms, RETRY_PAUSE_MIN_MS, RETRY_PAUSE_MAX_MS);
		e->retry_ms = monotonic_ms() + e->retry_pause_ms;
	}
	GROW(e->deferred, e->deferred_capacity, e->deferred_count + 1, 64);
	e->deferred[e->deferred_count++] = index;
}

/* Of the whole download, if the other elements are like these, and a tenth more. */
static uint64_t expected_size(const struct early_download *e, const struct results_reader *reader)
{
	const uint64_t mean = (e->changed_size + reader->changed_size) / (e->staged_count + 1);
	const uint64_t count = job_array_count(&e->rounds->job.range);

	return min_u64(mean + mean / 10, (uint64_t)INT64_MAX / count) * count;
}

static bool write_entries(void *context, const struct results_reader *reader, struct bytes entries)
{
	struct early_download *e = context;

	if (!download_stage_write(&e->stage, entries, expected_size(e, reader)))
		e->errnum = errno;
	return e->errnum == 0;
}

/* A download takes unchanged files only from its first archive, which is the last step's of the lowest
 * element that has any. That is never an element after one that is staged. */
static bool needs_unchanged_files(const struct early_download *e,
				  const struct result_source *source)
{
	return staged_index_seek(&e->stage.index, source->index) == 0;
}

static bool stage_archive(struct early_download *e, const struct result_source *source,
			  uint64_t receipt)
{
	struct staged_archive archive = {.index = source->index,
					 .step = source->attempt.step,
					 .attempt_number = source->attempt.number,
					 .receipt = receipt,
					 .succeeded = source->succeeded,
					 .job_has_failed = source->job_has_failed,
					 .job_end_reason = source->job_end_reason,
					 .offset = e->stage.archives_size};
	struct results_reader reader;

	results_reader_init(&reader, source, !needs_unchanged_files(e, source));
	const int code =
		archive_fetch(&e->fetcher, &reader, (struct archive_sink){write_entries, e});

	archive.size = e->stage.archives_size - archive.offset;
	archive.changed_size = reader.changed_size;
	archive.lacks_unchanged =
		RESULTS_HEADER_SIZE + archive.size + results_trailer().len < reader.archive_end;
	if (client_is_retryable(code) && !results_reader_gives_up(&reader))
		defer(e, source->index);
	results_reader_fini(&reader);
	if (code != EXIT_OK) {
		download_stage_discard(&e->stage);
		return false;
	}
	download_stage_add(&e->stage, archive);
	e->changed_size += archive.changed_size;
	return true;
}

/* Returns its receipt, or 0 unless all its archives are in the stage. */
static uint64_t stage_element(struct early_download *e, uint32_t index)
{
	struct results_request request = {.confirms = true};
	struct results_page page;
	struct bytes body;

	id_format(job_array_element_id(e->stage.array, index), request.prefix);
	const int code =
		client_call(e->rounds->c, RPC_JOB_RESULTS, id_none,
			    ARGUMENTS(results_request_encode, &request), REQUEST_TIMEOUT_MS, &body);

	if (client_is_retryable(code))
		defer(e, index);
	if (code != EXIT_OK)
		return 0;
	if (results_page_decode(body, &page) != OK || page.receipt == 0 || page.count == 0)
		return 0;
	for (uint32_t i = 0; i < page.count; i++) {
		const struct staged_archive *staged =
			staged_index_find(&e->stage.index, &page.sources[i]);

		if (staged && staged->receipt == page.receipt &&
		    download_stage_is_intact(&e->stage, staged))
			continue;
		if (!stage_archive(e, &page.sources[i], page.receipt))
			return 0;
	}
	e->staged_count++;
	return page.receipt;
}

/* --- A batch --- */

static int sync_and_confirm(struct early_download *e, struct receipts *receipts)
{
	const int64_t started_ms = monotonic_ms();

	if (!download_stage_sync(&e->stage)) {
		e->errnum = errno;
		receipts->count = 0;
		return EXIT_OK;
	}
	e->due_ms = monotonic_ms() + SYNC_SPACING * (monotonic_ms() - started_ms);
	const int code = element_rounds_confirm(e->rounds, receipts->items, receipts->count);

	receipts->count = 0;
	receipts->start = e->stage.archives_size;
	return code;
}

static int stage_batch(struct early_download *e, const uint32_t *indexes, uint32_t count)
{
	struct client *c = e->rounds->c;
	struct prefetch *prefetch = prefetch_open(c);
	struct receipts receipts = {.start = e->stage.archives_size};
	int code = EXIT_OK;

	for (uint32_t i = 0; i < count; i++)
		archive_prefetch_job(&e->fetcher, prefetch,
				     job_array_element_id(e->stage.array, indexes[i]));
	prefetch_run(prefetch);
	for (uint32_t i = 0; i < count && code == EXIT_OK && e->errnum == 0; i++) {
		const uint64_t receipt = stage_element(e, indexes[i]);

		if (receipt != 0)
			receipts.items[receipts.count++] =
				(struct element_receipt){indexes[i], receipt};
		if (client_is_interrupted(c))
			code = EXIT_INTERRUPTED;
		else if (c->fd < 0 && !client_reconnect(c, AGENT_RESTART_TIMEOUT_MS))
			code = EXIT_UNAVAILABLE;
		else if (e->stage.archives_size - receipts.start >= UNSYNCED_BYTES_MAX)
			code = sync_and_confirm(e, &receipts);
	}
	prefetch_close(prefetch);
	return code == EXIT_OK ? sync_and_confirm(e, &receipts) : code;
}

/* Another command that follows the array from this directory goes on confirming. */
static void give_up(struct early_download *e)
{
	if (e->errnum == EWOULDBLOCK) {
		e->rounds->confirms = e->rounds->takes_output = false;
		return;
	}
	print_warning("cannot keep more of the elements' files in this directory: %s; the rest "
		      "stay on their workers until the job has ended",
		      strerror(e->errnum));
	element_rounds_stop_confirming(e->rounds);
}

int early_download_run(struct early_download *e)
{
	int code = EXIT_OK;

	if (e->deferred_count > 0 && monotonic_ms() >= e->retry_ms) {
		archive_fetcher_forget_unreachable(&e->fetcher);
		for (uint32_t i = 0; i < e->deferred_count; i++)
			early_download_add(e, e->deferred[i]);
		e->deferred_count = 0;
	}
	if (e->count == 0 || monotonic_ms() < e->due_ms)
		return EXIT_OK;
	if (!download_stage_is_open(&e->stage) && !download_stage_create(&e->stage))
		e->errnum = errno;
	for (uint32_t i = 0; i < e->count && code == EXIT_OK && e->errnum == 0;
	     i += PREFETCH_BATCH_MAX)
		code = stage_batch(e, e->indexes + i,
				   (uint32_t)min_u64(e->count - i, PREFETCH_BATCH_MAX));
	e->count = 0;
	if (e->deferred_count == 0)
		e->retry_pause_ms = 0;
	if (e->errnum != 0)
		give_up(e);
	return code;
}
