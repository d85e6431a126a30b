#include "test/sim/retention_client.h"

#include <inttypes.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/results_reader.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/shared/proto/results/held_results.h"
#include "sched/worker/worker.h"
#include "test/sim/result_files.h"
#include "test/sim/uploads.h"

/* Longer than a failover or a restart. */
#define PATIENCE_US (60 * SECOND_US)
#define NO_RESPONSE (-1)

static struct buffer arguments;
static enum archive_sizes archive_sizes;
static struct attempt cached_attempt; /* of the latest archive */

/* --- Files --- */

/* Half of the mixed archives have two blocks, so that a download can stop in the middle. */
uint64_t retention_archive_size(struct id job)
{
	const uint64_t hash = id_hash(job);
	const bool has_two_blocks = archive_sizes == ARCHIVES_MIXED && hash % 2;

	return (has_two_blocks ? RESULTS_BLOCK_SIZE : 0) + 4096 + hash / 2 % 32768;
}

struct bytes retention_archive(struct attempt attempt)
{
	static struct bytes archive;
	struct rng rng;

	/* Small ones are cheap, and checkpoints overwrite the buffer. */
	if (archive_sizes == ARCHIVES_MIXED && attempt_equal(attempt, cached_attempt))
		return archive;
	rng_init(&rng, id_hash(attempt.job) + attempt.number);
	archive = result_file_of_size(&rng, retention_archive_size(attempt.job));
	cached_attempt = attempt;
	return archive;
}

static bool is_bundle_intact(struct bytes bundle, uint32_t expected_count)
{
	struct input_entry entry;

	for (uint32_t i = 0; i < expected_count; i++) {
		if (bundle.len < INPUT_ENTRY_SIZE || input_entry_decode(bundle.data, &entry) != OK)
			return false;
		const struct bytes archive = retention_archive(entry.attempt);
		const size_t size = INPUT_ENTRY_SIZE + archive.len;

		if (bundle.len < size ||
		    !bytes_equal(bytes_of(bundle.data + INPUT_ENTRY_SIZE, archive.len), archive))
			return false;
		bundle = bytes_of(bundle.data + size, bundle.len - size);
	}
	return bundle.len == 0;
}

static void check_input(struct sim *s, struct host *h, struct job_inputs inputs)
{
	const struct disk_reader disk = disk_of(h);
	AUTO_BUFFER bundle = BUFFER_INIT(inputs.bundle.size);
	struct job_input input;
	struct job producer;

	must(job_inputs_next(&inputs.text, &input));
	if (!truth_job(s, job_input_id(&input), &producer) ||
	    disk.read(disk.self, blob_id_path(&inputs.bundle).s, &bundle) != OK ||
	    !is_bundle_intact(buffer_bytes(&bundle),
			      job_is_array(&producer) ? job_array_count(&producer.spec.array) : 1))
		sim_break(s, "a dependent starts with the results of its input", "job %s",
			  input.job);
}

void retention_spawn(struct sim *s, struct host *h, struct attempt attempt,
		     struct bytes encoded_files)
{
	struct job_files files;
	struct unpack u;

	if (encoded_files.len == 0)
		return;
	unpack_init(&u, encoded_files);
	job_files_decode(&u, &files);
	if (files.inputs.text.len > 0)
		check_input(s, h, files.inputs);
	if (files.checkpoint.path.len > 0) /* interim_save() fills it */
		files_put(h->files, spool_path(attempt, RESULTS_FILE).s, (struct bytes){0});
	else if (files.download.len > 0)
		files_put(h->files, spool_path(attempt, RESULTS_FILE).s,
			  retention_archive(attempt));
}

/* --- Requests --- */

void retention_client_open(struct sim *s, enum archive_sizes sizes)
{
	archive_sizes = sizes;
	cached_attempt = (struct attempt){0};
	uploads_client_open(s);
	buffer_init(&arguments, FRAME_MAX);
}

void retention_client_close(void)
{
	buffer_fini(&arguments);
	uploads_client_close();
}

/* Send `arguments` to `node`, or to the director if that is id_none. */
static int call(struct sim *s, uint32_t uid, struct id node, enum rpc_method method,
		struct bytes *body)
{
	const uint64_t deadline_us = s->now_us + PATIENCE_US;
	int code = NO_RESPONSE;

	uploads_client_set_uid(uid);
	while (s->now_us < deadline_us && !s->broken) {
		const struct host *to = id_is_none(node) ? check_director(s) : host_of_id(s, node);

		if (!to && !id_is_none(node))
			break; /* the machine was replaced */
		if (to)
			code = uploads_client_call(s, to, method, buffer_bytes(&arguments), body);
		if (code != NO_RESPONSE && code != EXIT_NO_DIRECTOR && code != EXIT_UNAVAILABLE)
			break;
		(void)sim_run(s, s->now_us + SECOND_US / 4);
	}
	if (code == NO_RESPONSE && id_is_none(node))
		sim_break(s, "the director answers", "method %d", method);
	buffer_clear(&arguments);
	return code;
}

static bool ask_director(struct sim *s, uint32_t uid, enum rpc_method method, struct bytes *body)
{
	return call(s, uid, id_none, method, body) == EXIT_OK;
}

struct id retention_client_submit(struct sim *s, uint32_t uid, struct job_spec spec)
{
	struct submit_request request = {.spec = spec};
	struct submit_response response;
	struct bytes body;

	snprintf(request.key, sizeof(request.key), "at %" PRIu64, s->now_us);
	must_ok(submit_request_encode(&request, &arguments));
	if (!ask_director(s, uid, RPC_SUBMIT, &body))
		return id_none;
	must_ok(submit_response_decode(body, &response));
	return response.job;
}

struct id retention_client_pack(struct sim *s, uint32_t uid, struct id job)
{
	struct job_pack_request request = {0};
	struct submit_response response;
	struct bytes body;

	id_format(job, request.prefix);
	snprintf(request.key, sizeof(request.key), "pack at %" PRIu64, s->now_us);
	must_ok(job_pack_request_encode(&request, &arguments));
	if (!ask_director(s, uid, RPC_JOB_PACK, &body))
		return id_none;
	must_ok(submit_response_decode(body, &response));
	return response.job;
}

bool retention_client_cancel(struct sim *s, uint32_t uid, struct id job)
{
	struct bytes body;

	must_ok(job_request_encode(id_text(job).s, &arguments));
	return ask_director(s, uid, RPC_JOB_CANCEL, &body);
}

bool retention_client_act(struct sim *s, uint32_t uid, struct id job, enum job_action action)
{
	struct bytes body;

	must_ok(job_action_encode(action, id_text(job).s, &arguments));
	return ask_director(s, uid, job_action_method(action), &body);
}

bool retention_client_requeue(struct sim *s, uint32_t uid, struct id job)
{
	struct bytes body;

	must_ok(job_request_encode(id_text(job).s, &arguments));
	return ask_director(s, uid, RPC_JOB_REQUEUE, &body);
}

bool retention_client_upload(struct sim *s, uint32_t uid, struct bytes content)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	struct upload_session session;
	struct bytes body;

	if (!ask_director(s, uid, RPC_UPLOAD_BEGIN, &body))
		return false;
	must_ok(upload_session_decode(body, &session));
	const struct upload_write write = {.serial = session.serial, .data = content, .last = true};

	must_ok(upload_write_encode(&write, &encoded));
	/* A write cannot be repeated. */
	return uploads_client_call(s, host_of_id(s, session.node), RPC_UPLOAD_WRITE,
				   buffer_bytes(&encoded), &body) == EXIT_OK;
}

static bool release(struct sim *s, uint32_t uid, struct id job, enum rpc_method method,
		    struct results_release_request request)
{
	struct bytes body;

	id_format(job, request.prefix);
	must_ok(results_release_request_encode(&request, &arguments));
	return ask_director(s, uid, method, &body);
}

bool retention_client_delete(struct sim *s, uint32_t uid, struct id job)
{
	return release(s, uid, job, RPC_RESULTS_DELETE, (struct results_release_request){0});
}

bool retention_client_release_output(struct sim *s, uint32_t uid, struct id array)
{
	struct job job;

	return truth_job(s, array, &job) &&
	       release(s, uid, array, RPC_OUTPUT_RELEASE,
		       (struct results_release_request){.receipt = job_ended_us(&job)});
}

bool retention_client_administer(struct sim *s, const struct host *worker, const char *action,
				 bool force)
{
	struct worker_admin_request request = {.force = force};
	struct bytes body;

	must(worker_action_parse(action, &request.action));
	id_format(worker->identity.id, request.node);
	must_ok(worker_admin_request_encode(&request, &arguments));
	return ask_director(s, ADMIN_UID, RPC_WORKER_ADMIN, &body);
}

bool retention_client_is_replicated(struct sim *s, struct id job)
{
	struct table table;
	struct bytes body;

	must_ok(job_request_encode(id_text(job).s, &arguments));
	if (!ask_director(s, ADMIN_UID, RPC_JOB, &body))
		return false;
	must_ok(table_decode(body, &table));
	const bool is_replicated =
		bytes_equal(column_read(&table, 0, &job_columns[JOB_COLUMN_REPLICATION]).text,
			    BYTES("replicated"));

	table_fini(&table);
	return is_replicated;
}

bool retention_client_is_held(const struct host *worker, struct id job)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	struct held_results held;

	worker_encode_results(worker->node->worker, &encoded);
	must_ok(held_results_decode(buffer_bytes(&encoded), &held));
	for (size_t i = 0; i < held_results_count(&held); i++)
		if (id_equal(held_results_job(&held, i), job))
			return true;
	return false;
}

bool retention_client_is_drained(const struct host *worker)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	struct held_results held;

	worker_encode_results(worker->node->worker, &encoded);
	must_ok(held_results_decode(buffer_bytes(&encoded), &held));
	return held.running == 0 && held_results_count(&held) == 0;
}

/* --- Downloads --- */

static bool is_partial(enum download_kind kind)
{
	return kind == DOWNLOAD_PARTIAL || kind == DOWNLOAD_OLD_PARTIAL;
}

static bool is_old(enum download_kind kind)
{
	return kind == DOWNLOAD_OLD_COMPLETE || kind == DOWNLOAD_OLD_PARTIAL;
}

/* A released client reads an archive without a footer from its worker, even if there is a copy. */
static enum err take_as_old_client(struct results_reader *reader, struct bytes body,
				   struct bytes *entries)
{
	const struct id copy_node = reader->source.copy_node;

	reader->source.copy_node = id_none;
	const enum err err = results_reader_take(reader, body, entries);

	reader->source.copy_node = copy_node;
	return err == ERR_NOT_FOUND && results_reader_switch_to_copy(reader) ? OK : err;
}

static enum download_result read_blocks(struct sim *s, uint32_t uid, struct results_reader *reader,
					enum download_kind kind)
{
	struct bytes body, entries;

	while (!results_reader_is_done(reader)) {
		if (is_partial(kind) && reader->offset > 0)
			return DOWNLOAD_INTERRUPTED;
		results_reader_encode(reader, &arguments);
		if (call(s, uid, reader->source.worker, RPC_OUTPUT, &body) != EXIT_OK) {
			if (results_reader_switch_to_copy(reader))
				continue;
			if (!results_reader_ask_for_copy(reader, &arguments))
				return DOWNLOAD_NO_FILES;
			if (ask_director(s, uid, RPC_JOB_RESULTS, &body))
				results_reader_take_copy(reader, body);
			continue;
		}
		const enum err err = is_old(kind) ? take_as_old_client(reader, body, &entries)
						  : results_reader_take(reader, body, &entries);

		if (err != OK)
			return DOWNLOAD_NO_FILES;
		const struct bytes saved = retention_archive(reader->source.attempt);
		const size_t offset = reader->offset - entries.len;

		if (offset + entries.len > saved.len ||
		    !bytes_equal(entries, bytes_of(saved.data + offset, entries.len)))
			sim_break(s, "downloaded results are those that were saved", "job %s",
				  id_text(reader->source.attempt.job).s);
	}
	return DOWNLOAD_COMPLETE;
}

static enum download_result read_archive(struct sim *s, uint32_t uid,
					 const struct result_source *source,
					 enum download_kind kind)
{
	struct results_reader reader;

	results_reader_init(&reader, source, false);
	const enum download_result result = read_blocks(s, uid, &reader, kind);

	results_reader_fini(&reader);
	return result;
}

static void report_download(struct sim *s, uint32_t uid, struct id job, enum download_kind kind,
			    uint64_t receipt)
{
	struct results_release_request request = {.receipt = receipt};

	if (kind == DOWNLOAD_SENT)
		request.read = RESULTS_SENT;
	else if (kind == DOWNLOAD_READ)
		request.read = RESULTS_UNCONFIRMED;
	else if (kind != DOWNLOAD_CONFIRMED)
		return;
	(void)release(s, uid, job, RPC_RESULTS_CONFIRM, request);
}

enum download_result retention_client_download(struct sim *s, uint32_t uid, struct id job,
					       uint32_t archive_count, enum download_kind kind)
{
	struct results_request request = {.confirms = !is_old(kind)};
	struct results_page page;
	struct bytes body;

	id_format(job, request.prefix);
	must_ok(results_request_encode(&request, &arguments));
	if (!ask_director(s, uid, RPC_JOB_RESULTS, &body))
		return DOWNLOAD_NO_JOB;
	must_ok(results_page_decode(body, &page));
	if (page.count != archive_count)
		return DOWNLOAD_NO_FILES;
	/* Each element is a job, so one that a released client has read whole is confirmed. */
	if (kind == DOWNLOAD_OLD_PARTIAL && archive_count > 1 &&
	    retention_archive_size(page.sources[0].attempt.job) < RESULTS_BLOCK_SIZE)
		return DOWNLOAD_INTERRUPTED;
	for (uint32_t i = 0; i < page.count; i++) {
		const enum download_result result = read_archive(s, uid, &page.sources[i], kind);

		if (result != DOWNLOAD_COMPLETE)
			return result;
	}
	if (page.receipt != 0)
		report_download(s, uid, job, kind, page.receipt);
	return DOWNLOAD_COMPLETE;
}

enum download_result retention_client_download_attempt(struct sim *s, uint32_t uid,
						       struct attempt attempt)
{
	struct results_request request = {.confirms = true};
	struct results_page page;
	struct bytes body;

	id_format(attempt.job, request.prefix);
	must_ok(results_request_encode(&request, &arguments));
	if (!ask_director(s, uid, RPC_JOB_RESULTS, &body))
		return DOWNLOAD_NO_JOB;
	must_ok(results_page_decode(body, &page));
	for (uint32_t i = 0; i < page.count; i++)
		if (attempt_equal(page.sources[i].attempt, attempt))
			return read_archive(s, uid, &page.sources[i], DOWNLOAD_CONFIRMED);
	return DOWNLOAD_NO_FILES;
}

enum download_result retention_client_download_array(struct sim *s, uint32_t uid, struct id job,
						     struct array_download *out)
{
	struct results_request request = {.confirms = true};
	struct results_page page;
	struct bytes body;

	id_format(job, request.prefix);
	do {
		must_ok(results_request_encode(&request, &arguments));
		if (!ask_director(s, uid, RPC_JOB_RESULTS, &body))
			return DOWNLOAD_NO_JOB;
		must_ok(results_page_decode(body, &page));
		if (page.forgotten > 0)
			return DOWNLOAD_NO_FILES;
		out->released_count += page.released;
		for (uint32_t i = 0; i < page.count; i++) {
			if (read_archive(s, uid, &page.sources[i], DOWNLOAD_CONFIRMED) ==
			    DOWNLOAD_COMPLETE) {
				out->fetched_indexes |= UINT64_C(1) << page.sources[i].index;
				out->fetched_count++;
			} else if (page.sources[i].was_confirmed) {
				out->released_count++;
			} else {
				return DOWNLOAD_NO_FILES;
			}
		}
		request.cursor = page.cursor;
	} while (request.cursor != 0);
	report_download(s, uid, job, DOWNLOAD_CONFIRMED, page.receipt);
	return DOWNLOAD_COMPLETE;
}
