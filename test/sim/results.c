/* Each round submits a job with `replicate` and a dependent, perhaps with a crash on the way. As soon
 * as the director reports the results as replicated, one node loses its disk and the worker evicts
 * its archive. The results must still be readable, the dependent must run, and the copy must return.
 * The rounds lose one node after another, so the first job's results survive only through repair. */
#include "test/sim/results.h"

#include <inttypes.h>
#include <sodium.h>

#include "core/base/must.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/inputs.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/results_reader.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "test/sim/database.h"
#include "test/sim/result_files.h"
#include "test/sim/uploads.h"

#define SECOND_US  UINT64_C(1000000)
#define HOSTS      6u /* the last is the client, and never fails */
#define SCHEDULERS 3u
#define ROUNDS     8u
#define TRIES_MAX  400u

static struct buffer arguments;

/* The RESULTS_FILE of every attempt of `job`. Valid until the next call. */
static struct bytes archive_of(struct id job)
{
	struct rng rng;

	rng_init(&rng, id_hash(job));
	return result_file_generate(&rng);
}

static void check_bundle(struct sim *s, struct host *h, struct job_inputs inputs)
{
	const struct disk_reader disk = disk_of(h);
	struct job_input input;
	struct buffer bundle;

	must(job_inputs_next(&inputs.text, &input));
	buffer_init(&bundle, inputs.bundle.size);
	if (disk.read(disk.self, blob_id_path(&inputs.bundle).s, &bundle) != OK ||
	    bundle.len < INPUT_ENTRY_SIZE ||
	    !bytes_equal(bytes_of(bundle.data + INPUT_ENTRY_SIZE, bundle.len - INPUT_ENTRY_SIZE),
			 archive_of(job_input_id(&input))))
		sim_break(s, "a dependent starts with the results of its input", "host %u",
			  h->index);
	buffer_fini(&bundle);
}

void results_spawn(struct sim *s, struct host *h, struct attempt attempt,
		   struct bytes encoded_files)
{
	struct job_files files;
	struct unpack u;

	if (encoded_files.len == 0)
		return;
	unpack_init(&u, encoded_files);
	job_files_decode(&u, &files);
	if (files.inputs.text.len > 0)
		check_bundle(s, h, files.inputs);
	if (files.download.len > 0)
		files_put(h->files, spool_path(attempt, RESULTS_FILE).s, archive_of(attempt.job));
}

static void run_for(struct sim *s, uint64_t duration_us)
{
	(void)sim_run(s, s->now_us + duration_us);
}

/* `encoded` is the result of filling `arguments`. A NULL `to` is a director that is missing. */
static int call(struct sim *s, const struct host *to, enum rpc_method method, enum err encoded,
		struct bytes *body)
{
	must(encoded == OK);
	const int code = to ? uploads_client_call(s, to, method, buffer_bytes(&arguments), body)
			    : EXIT_NO_DIRECTOR;

	buffer_clear(&arguments);
	if (code != EXIT_OK)
		run_for(s, SECOND_US / 2);
	return code;
}

static struct id submit(struct sim *s, struct job_spec spec)
{
	struct submit_request request = {.spec = spec};
	struct submit_response response = {0};
	struct bytes body;

	request.spec.command = BYTES("\x91\xa4work");
	snprintf(request.key, sizeof(request.key), "at %" PRIu64, s->now_us);
	for (uint32_t i = 0; i < TRIES_MAX && !s->broken; i++)
		if (call(s, check_director(s), RPC_SUBMIT,
			 submit_request_encode(&request, &arguments), &body) == EXIT_OK &&
		    submit_response_decode(body, &response) == OK)
			return response.job;
	sim_break(s, "a job is accepted", "%s", request.key);
	return id_none;
}

static bool is_reported_as_replicated(struct sim *s, struct id job)
{
	struct table table;
	struct bytes body;

	if (call(s, check_director(s), RPC_JOB, job_request_encode(id_text(job).s, &arguments),
		 &body) != EXIT_OK ||
	    table_decode(body, &table) != OK)
		return false;
	const bool replicated =
		bytes_equal(column_read(&table, 0, &job_columns[JOB_COLUMN_REPLICATION]).text,
			    BYTES("replicated"));

	table_fini(&table);
	return replicated;
}

static struct host *host_of(struct sim *s, struct id node)
{
	for (uint32_t i = 0; i < HOSTS; i++)
		if (id_equal(s->host[i].identity.id, node))
			return &s->host[i];
	return NULL;
}

/* As a client does. Fills `source` if the director answers. */
static bool download(struct sim *s, struct id job, struct result_source *source)
{
	struct results_reader reader;
	struct results_request request = {0};
	struct results_page page;
	struct bytes body, entries;

	id_format(job, request.prefix);
	if (call(s, check_director(s), RPC_JOB_RESULTS,
		 results_request_encode(&request, &arguments), &body) != EXIT_OK ||
	    results_page_decode(body, &page) != OK || page.count != 1)
		return false;
	*source = page.sources[0];
	results_reader_init(&reader, source, false);
	while (!results_reader_is_done(&reader)) {
		results_reader_encode(&reader, &arguments);
		const int code = call(s, host_of(s, reader.source.worker), RPC_OUTPUT, OK, &body);

		if (code != EXIT_OK && results_reader_switch_to_copy(&reader))
			continue;
		if (code != EXIT_OK || results_reader_take(&reader, body, &entries) != OK)
			break;
		if (!bytes_equal(entries,
				 bytes_of(archive_of(job).data + reader.offset - entries.len,
					  entries.len)))
			sim_break(s, "downloaded results are those that were saved", "%s",
				  id_text(job).s);
	}
	results_reader_fini(&reader);
	return results_reader_is_done(&reader);
}

static struct blob_id blob_of(const struct job *job)
{
	const struct bytes archive = archive_of(job->id);
	struct blob_id id = {.size = archive.len, .uid = job->uid};

	crypto_generichash(id.hash, sizeof(id.hash), archive.data, archive.len, NULL, 0);
	return id;
}

static uint32_t count_copies(const struct sim *s, const struct blob_id *blob)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < SCHEDULERS; i++)
		count += files_have(s->host[i].files, blob_id_path(blob).s);
	return count;
}

static void maybe_crash(struct sim *s)
{
	struct host *h = &s->host[rng_below(&s->rng, HOSTS - 1)];

	run_for(s, rng_below(&s->rng, 30000));
	if (rng_below(&s->rng, 2) == 0)
		return;
	host_kill(s, h);
	host_start(s, h);
}

static struct job replicate_job(struct sim *s, struct id *dependent)
{
	const struct id id =
		submit(s, (struct job_spec){.replicate = true,
					    .exec_options.files.download = BYTES("f\n")});
	char text[ID_TEXT_LEN + 2];
	struct job job = {0};
	uint32_t tries = 0;

	snprintf(text, sizeof(text), "%s\n", id_text(id).s);
	*dependent =
		submit(s, (struct job_spec){.exec_options.files.inputs.text = bytes_str(text)});
	maybe_crash(s);
	while (!s->broken && !is_reported_as_replicated(s, id) && ++tries < TRIES_MAX)
		run_for(s, tries < 100 ? 1000 : SECOND_US / 2);
	if (tries == TRIES_MAX || !truth_job(s, id, &job))
		sim_break(s, "results are replicated", "job %s", id_text(id).s);
	return job;
}

static void expect_download(struct sim *s, struct id job)
{
	struct result_source source;

	for (uint32_t i = 0; i < TRIES_MAX && !s->broken; i++)
		if (download(s, job, &source))
			return;
	sim_break(s, "the loss of one node loses no result that was reported as replicated",
		  "job %s", id_text(job).s);
}

/* `first` is the job of the first round. */
static void run_round(struct sim *s, struct job *first)
{
	struct id dependent;
	struct job job = replicate_job(s, &dependent), ended = {0};

	if (s->broken)
		return;
	if (id_is_none(first->id))
		*first = job;
	const struct blob_id blob = blob_of(&job), first_blob = blob_of(first);
	struct host *lost = rng_below(&s->rng, 2) ? check_director(s) : NULL;
	bool done = false;

	lost = lost ? lost : &s->host[rng_below(&s->rng, HOSTS - 1)];
	host_power(s, lost);
	files_drop(lost->files, blob_id_path(&blob).s);
	files_drop(lost->files, blob_id_path(&first_blob).s);
	files_drop(host_of(s, job.worker)->files, spool_path(job_attempt(&job), RESULTS_FILE).s);
	expect_download(s, job.id);
	expect_download(s, first->id);
	host_start(s, lost);
	for (uint32_t i = 0; i < TRIES_MAX && !done && !s->broken; i++) {
		run_for(s, SECOND_US);
		done = truth_job(s, dependent, &ended) && job_succeeded(&ended) &&
		       count_copies(s, &blob) == SCHEDULERS &&
		       count_copies(s, &first_blob) == SCHEDULERS && check_views_agree(s) == HOSTS;
	}
	if (!done)
		sim_break(s, "the dependent succeeds, and copies are repaired", "%u copies; %s",
			  count_copies(s, &blob), ended.reason);
}

/* The dependent waits for its start time, so it is assigned to no worker. */
static void check_access(struct sim *s, const struct job *input)
{
	uint8_t entry[INPUT_ENTRY_SIZE];
	char text[ID_TEXT_LEN + 2];
	struct bytes body;

	snprintf(text, sizeof(text), "%s\n", id_text(input->id).s);
	input_entry_encode(&(struct input_entry){0, INPUT_NO_INDEX, job_attempt(input),
						 input->worker, blob_of(input)},
			   entry);
	const struct input_request request = {
		.job = submit(s,
			      (struct job_spec){.not_before_us = UINT64_MAX / 2,
						.exec_options.files.inputs.text = bytes_str(text)}),
		.entry = bytes_of(entry, sizeof(entry))};

	for (enum rpc_method method = RPC_INPUT_LIST; method <= RPC_INPUT_READ; method++) {
		int code = -1;

		for (uint32_t i = 0; i < TRIES_MAX && code < 0; i++)
			code = call(s, s->host, method, input_request_encode(&request, &arguments),
				    &body);
		if (code != EXIT_DENIED)
			sim_break(s, "a worker reads only its own jobs' inputs", "code %d", code);
	}
}

bool results_run(uint64_t seed, const char *store, bool loud)
{
	struct sim *s = sim_open(seed, HOSTS, SCHEDULERS);
	struct job first = {0};

	s->loud = loud;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	for (uint32_t i = 0; i < HOSTS; i++)
		host_start(s, &s->host[i]);
	run_for(s, 60 * SECOND_US);
	uploads_client_open(s);
	buffer_init(&arguments, FRAME_MAX);
	for (uint32_t round = 0; round < ROUNDS && !s->broken; round++)
		run_round(s, &first);
	if (!s->broken)
		check_access(s, &first);
	buffer_fini(&arguments);
	uploads_client_close();

	const bool passed = !s->broken;

	printf("seed %" PRIu64 ": at %.0f s: %s %s\n", seed, (double)s->now_us / 1e6,
	       passed ? "no replicated result was lost" : s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
