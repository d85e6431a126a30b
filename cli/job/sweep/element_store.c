/* A batch prefetches the statuses, which hold short output, the start of longer output, the places of the
 * archives, and their first blocks. Small elements need no other requests. */
#include "cli/job/sweep/element_store.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/follow/ordered_output.h"
#include "cli/job/follow/output_prefetch.h"
#include "cli/job/follow/printer.h"
#include "cli/job/sweep/backup_names.h"
#include "cli/job/sweep/element_values.h"
#include "cli/job/sweep/metric_log.h"
#include "cli/job/sweep/results_tree.h"
#include "cli/job/sweep/row_contents.h"
#include "cli/job/sweep/row_metrics.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define PRINT_CHUNK_SIZE 65536u
#define PRINT_WAIT_MS    1000

static const char *const stream_names[STREAM_COUNT] = {"stdout", "stderr"};

static uint64_t number_of(const struct element_copy *copy, enum job_column column)
{
	return job_detail_cell(copy->detail, column).number;
}

static bool has_downloads(const struct element_copy *copy)
{
	return job_detail_cell(copy->detail, JOB_COLUMN_DOWNLOAD).text.len > 0;
}

static bool read_status(const struct element_copy *copy, struct job_status *out)
{
	return job_status_decode(buffer_bytes(&copy->status), out) == OK &&
	       out->attempt == number_of(copy, JOB_COLUMN_ATTEMPT);
}

/* --- Output --- */

/* The status has the end of each stream, as the worker reported it when the command ended. */
static bool has_whole_output(const struct job_status *status)
{
	const bool is_reported = job_status_succeeded(status) ||
				 (status->state == JOB_FAILED && !job_status_lacks_output(status));

	return is_reported && status->step_count == 1 && !status->is_gang &&
	       status->out_size == status->out_tail.len && status->err_size == status->err_tail.len;
}

static enum results_gap gap_of_lost_output(const struct element_copy *copy,
					   const struct follow_result *result)
{
	struct job_status status;

	if (read_status(copy, &status) && status.worker_is_removed)
		return GAP_WORKER_GONE;
	return result->output_has_gone ? GAP_OUTPUT_REMOVED : GAP_UNREACHABLE;
}

static int follow_into(struct element_store *store, const struct element_copy *copy,
		       const struct follow_options *options, enum results_gap *gap)
{
	const char *path = copy->download.directory;
	struct client *c = store->downloads.c;
	struct follow_result result;
	const int code = follow_job(c, options, &result);

	if (code == EXIT_INTERRUPTED)
		return code;
	if (code == EXIT_ERROR) {
		*gap = GAP_FORGOTTEN;
		return EXIT_OK;
	}
	if (code != EXIT_OK)
		return fail(code, "cannot read the output for %s: %s", path, c->error);
	if (result.stdout_closed)
		return fail(EXIT_ERROR, "cannot write the output in %s", path);
	if (result.output_cut)
		print_warning("the output in %s has a gap: it exceeded --max-output, or the "
			      "worker's disk or disk quota was full",
			      path);
	copy->entry->is_cut = result.output_cut;
	store->has_cut_output = store->has_cut_output || result.output_cut;
	if (result.worker_is_silent)
		(void)!id_map_add(&store->downloads.fetcher.unreachable,
				  job_detail_id(copy->detail, JOB_COLUMN_WORKER_ID), 0);
	if (result.output_lost)
		*gap = gap_of_lost_output(copy, &result);
	return EXIT_OK;
}

static int fail_to_write(const struct element_copy *copy, uint32_t stream)
{
	return fail(EXIT_ERROR, "cannot write %s/%s: %s", copy->download.directory,
		    stream_names[stream], strerror(errno));
}

static int write_tails(const struct element_copy *copy, const struct job_status *status,
		       FILE *const files[STREAM_COUNT])
{
	const struct bytes tails[STREAM_COUNT] = {status->out_tail, status->err_tail};

	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (!fd_write_all(fileno(files[i]), tails[i]))
			return fail_to_write(copy, i);
	return EXIT_OK;
}

static struct follow_options output_options(const struct element_store *store,
					    const struct element_copy *copy)
{
	return (struct follow_options){.job = copy->download.job,
				       .quiet = true,
				       .step = "",
				       .label_ranks = store->label_ranks,
				       .early_output = store->early_output,
				       .interrupted = store->downloads.c->interrupted};
}

/* Waits for an unreachable worker once, and not for each of its elements. */
static int store_output(struct element_store *store, const struct element_copy *copy,
			enum results_gap *gap)
{
	struct results_entry *entry = copy->entry;
	uint32_t *const numbers[STREAM_COUNT] = {&entry->stdout_name, &entry->stderr_name};
	struct follow_options options = output_options(store, copy);
	const struct id worker = job_detail_id(copy->detail, JOB_COLUMN_WORKER_ID);
	struct job_status status;
	const bool is_in_status = read_status(copy, &status) && has_whole_output(&status);
	int code = EXIT_OK;

	if (!is_in_status && archive_fetcher_is_unreachable(&store->downloads.fetcher, worker)) {
		*gap = GAP_UNREACHABLE;
		return EXIT_OK;
	}
	for (uint32_t i = 0; i < STREAM_COUNT && code == EXIT_OK; i++)
		code = results_directory_create_output(store->directory, entry->name,
						       stream_names[i], numbers[i],
						       &options.files[i]);
	if (code == EXIT_OK)
		code = is_in_status ? write_tails(copy, &status, options.files)
				    : follow_into(store, copy, &options, gap);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (options.files[i] && fclose(options.files[i]) != 0 && code == EXIT_OK)
			code = fail_to_write(copy, i);
	return code;
}

/* Does not block in a write, so that it notices an interrupt. */
static void print_chunk(const struct element_store *store, struct printer *printer, uint32_t stream,
			struct bytes data)
{
	struct pollfd out = {.fd = stream == STREAM_OUT ? STDOUT_FILENO : STDERR_FILENO,
			     .events = POLLOUT};
	const size_t piece_max = ordered_output_may_block(out.fd) ? PIPE_BUF : data.len;

	while (data.len > 0 && !printer->closed && !client_is_interrupted(store->downloads.c)) {
		const size_t len = (size_t)min_u64(data.len, piece_max);

		if (poll(&out, 1, PRINT_WAIT_MS) <= 0)
			continue;
		printer_write(printer, stream, 0, bytes_of(data.data, len));
		data = bytes_of(data.data + len, data.len - len);
	}
}

bool element_store_print(const struct element_store *store, const struct results_entry *entry,
			 bool *is_incomplete)
{
	const uint32_t numbers[STREAM_COUNT] = {entry->stdout_name, entry->stderr_name};
	uint8_t chunk[PRINT_CHUNK_SIZE];
	struct printer printer;

	printer_init(&printer, false, false);
	for (uint32_t i = store->skips_stdout; i < STREAM_COUNT; i++) {
		if (numbers[i] == 0)
			continue;
		AUTO_FD fd = results_directory_open_output(store->directory, entry->name,
							   stream_names[i], numbers[i]);
		ssize_t len = fd < 0 ? -1 : 0;

		while (fd >= 0 && !printer.closed && !client_is_interrupted(store->downloads.c) &&
		       (len = TEMP_FAILURE_RETRY(read(fd, chunk, sizeof(chunk)))) > 0)
			print_chunk(store, &printer, i, bytes_of(chunk, (size_t)len));
		if (len < 0) {
			*is_incomplete = true;
			fail(EXIT_ERROR, "cannot print %s/%s/%s: %s", store->directory->path,
			     entry->name, stream_names[i], strerror(errno));
		}
	}
	printer_fini(&printer);
	return !printer.closed;
}

/* --- An element --- */

/* If the supervisor could not save the files, its message ends the element's stderr. */
static void explain_unsaved(struct element_store *store, const struct element_copy *copy)
{
	struct job_status status;
	struct bytes last = {0};

	if (store->has_explained_unsaved || !read_status(copy, &status))
		return;
	for (struct bytes rest = status.err_tail; rest.len > 0;)
		last = bytes_split(rest, '\n', &rest);
	print_notice("%s: the element saved no files (%s)%s%.*s", copy->download.directory,
		     job_status_failure(&status).s, last.len > 0 ? "; its stderr ends with: " : "",
		     BYTES_ARG(last));
	store->has_explained_unsaved = true;
}

static int store_files(struct element_store *store, struct element_copy *copy,
		       enum results_gap *gap)
{
	static const enum results_gap gaps[] = {[DOWNLOAD_STORED] = GAP_NONE,
						[DOWNLOAD_NEVER_SAVED] = GAP_NEVER_SAVED,
						[DOWNLOAD_REMOVED] = GAP_REMOVED,
						[DOWNLOAD_UNREACHABLE] = GAP_UNREACHABLE,
						[DOWNLOAD_WORKER_GONE] = GAP_WORKER_GONE,
						[DOWNLOAD_NO_ROOM] = GAP_OTHER,
						[DOWNLOAD_FAILED] = GAP_OTHER};
	struct element_download *download = &copy->download;
	const int code =
		has_downloads(copy) ? download_element(&store->downloads, download) : EXIT_OK;

	*gap = gaps[download->outcome];
	if (download->outcome == DOWNLOAD_NO_ROOM)
		return fail(EXIT_ERROR, "there is no room for more results in %s",
			    store->directory->path);
	if (download->outcome == DOWNLOAD_NEVER_SAVED)
		explain_unsaved(store, copy);
	return code;
}

static int store_metrics(const struct element_store *store, const struct element_copy *copy)
{
	AUTO_BUFFER list = BUFFER_INIT(SIZE_MAX);
	struct row_download_paths downloads = {.patterns = store->download_paths};
	struct results_entry *entry = copy->entry;

	element_values_read(&copy->detail->table, 0, &downloads.row);
	int code = row_metrics_read(store->directory, entry, &downloads, &list);

	if (code == EXIT_OK)
		code = metric_log_append(store->directory, buffer_bytes(&list), &entry->metrics);
	entry->has_metrics = code == EXIT_OK;
	buffer_clear(&copy->storage->download_paths);
	if (metrics_next_file(&(struct metric_list){.rest = buffer_bytes(&list)}))
		buffer_must_append(&copy->storage->download_paths, store->download_paths);
	entry->download_paths = buffer_bytes(&copy->storage->download_paths);
	return code;
}

static int describe_stored(const struct element_store *store, const struct element_copy *copy)
{
	struct results_directory *d = store->directory;
	struct results_entry *entry = copy->entry;
	struct entry_storage *storage = copy->storage;
	int code = row_contents_list(d, entry->name, &storage->contents);

	entry->contents = buffer_bytes(&storage->contents);
	if (code != EXIT_OK || !copy->download.has_succeeded)
		return code;
	code = store_metrics(store, copy);
	if (code != EXIT_OK || !d->is_tree)
		return code;
	return results_tree_record(d, entry, &storage->contents, &storage->tree_files);
}

static int copy_element(struct element_store *store, struct element_copy *copy)
{
	struct results_entry *entry = copy->entry;
	enum results_gap gap = GAP_NONE, output_gap = GAP_NONE;
	const struct results_entry earlier = *entry;
	uint32_t replaced;
	int code = results_tree_withdraw(store->directory, entry);

	if (code != EXIT_OK)
		return code;
	code = results_directory_add(store->directory, entry->name, &replaced);
	const bool is_added = code == EXIT_OK;

	entry->metrics = (struct metrics_place){0};
	entry->tree_files = entry->download_paths = BYTES("");
	entry->has_metrics = false;
	entry->stored_attempt = entry->stdout_name = entry->stderr_name = 0;
	entry->receipt = 0;
	entry->is_cut = false;
	if (code == EXIT_OK)
		code = store_files(store, copy, &gap);
	if (code == EXIT_OK)
		code = store_output(store, copy, &output_gap);
	if (gap == GAP_NONE || output_gap == GAP_UNREACHABLE)
		gap = output_gap;
	const bool is_partial = code != EXIT_OK || gap != GAP_NONE || !copy->download.has_succeeded;

	if (is_added && is_partial &&
	    backup_names_add(store->directory, entry->name, entry) != EXIT_OK && code == EXIT_OK)
		code = EXIT_ERROR;
	if (code == EXIT_OK)
		results_directory_finish(store->directory, entry->name);
	else if (code != EXIT_INTERRUPTED)
		results_directory_put_back(store->directory, entry->name, replaced);
	entry->lacks_path = copy->download.lacks_path;
	entry->may_lack_versions = copy->download.may_lack_versions;
	entry->saved_nothing = gap == GAP_NEVER_SAVED;
	*copy->gap = code == EXIT_OK ? gap : GAP_OTHER;
	if (*copy->gap != GAP_NONE && *copy->gap != GAP_NEVER_SAVED) {
		if (code == EXIT_OK &&
		    earlier.stored_attempt == number_of(copy, JOB_COLUMN_ATTEMPT)) {
			/* What the user has left of this attempt is more than the cluster has. */
			results_directory_put_back(store->directory, entry->name, replaced);
			*entry = earlier;
		}
		return code;
	}
	code = describe_stored(store, copy);
	if (code != EXIT_OK) {
		*copy->gap = GAP_OTHER;
		return code;
	}
	entry->stored_attempt = (uint32_t)number_of(copy, JOB_COLUMN_ATTEMPT);
	if (!entry->may_lack_versions)
		entry->receipt = copy->download.receipt;
	*copy->gap = results_gap_of_stored(entry);
	return EXIT_OK;
}

/* --- A batch --- */

struct element_prefetch {
	const struct element_store *store;
	struct element_copy *copy;
	struct job_status status;
	struct output_prefetch output;
};

static void handle_status(struct prefetch *prefetch, void *context,
			  const struct rpc_response *response)
{
	struct element_prefetch *p = context;
	const struct follow_options options = output_options(p->store, p->copy);

	buffer_must_append(&p->copy->status, response->body);
	if (read_status(p->copy, &p->status) && !has_whole_output(&p->status) &&
	    !archive_fetcher_is_unreachable(&p->store->downloads.fetcher, p->status.worker))
		output_prefetch_start(&p->output, prefetch, &options, &p->status);
}

static void prefetch_batch(struct element_store *store, struct prefetch *prefetch,
			   struct element_copy *batch, uint32_t count)
{
	struct element_prefetch *all = must_calloc(count + 1, sizeof(*all));

	for (uint32_t i = 0; i < count; i++) {
		const struct id job = batch[i].download.job;

		all[i].store = store;
		all[i].copy = &batch[i];
		buffer_init(&batch[i].status, FRAME_MAX);
		prefetch_add(prefetch, (struct prefetch_request){
					       .method = RPC_JOB_WAIT,
					       .arguments = output_prefetch_status_arguments(job),
					       .handle = handle_status,
					       .context = &all[i]});
		if (has_downloads(&batch[i]))
			archive_prefetch_job(&store->downloads.fetcher, prefetch, job);
	}
	prefetch_run(prefetch);
	for (uint32_t i = 0; i < count; i++)
		output_prefetch_fini(&all[i].output);
	free(all);
}

int element_store_copy(struct element_store *store, struct element_copy *batch, uint32_t count)
{
	struct client *c = store->downloads.c;
	char path[PATH_MAX + ELEMENT_NAME_MAX];
	int code = EXIT_OK;

	for (struct element_copy *copy = batch; copy < batch + count; copy++)
		copy->download = (struct element_download){
			.job = job_detail_id(copy->detail, JOB_COLUMN_ID),
			.index = copy->entry->index,
			.directory = path,
			.has_succeeded = number_of(copy, JOB_COLUMN_SUCCEEDED)};
	struct prefetch *prefetch = prefetch_open(c);

	prefetch_batch(store, prefetch, batch, count);
	for (struct element_copy *copy = batch; copy < batch + count; copy++) {
		snprintf(path, sizeof(path), "%s/%s", store->directory->path, copy->entry->name);
		if (code == EXIT_OK && client_is_interrupted(c))
			code = EXIT_INTERRUPTED;
		if (code == EXIT_OK && c->fd < 0 && !client_reconnect(c, AGENT_RESTART_TIMEOUT_MS))
			code = fail(EXIT_UNAVAILABLE, "%s", c->error);
		if (code == EXIT_OK)
			code = copy_element(store, copy);
		buffer_fini(&copy->status);
	}
	prefetch_close(prefetch);
	return code;
}
