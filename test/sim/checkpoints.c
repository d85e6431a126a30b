/* Each round runs a job whose attempts save a checkpoint and fail, until the last saves results. Its
 * worker is then drained. Agents crash at random moments of both. Every attempt must start from the
 * checkpoint of the one before, and the worker may release the results only once a scheduler has them.
 * The rounds differ in what the schedulers can keep (enum hardship), which must make no difference.
 * At the end, a worker tries to leave with a checkpoint that no scheduler has. */
#include "test/sim/checkpoints.h"

#include <inttypes.h>
#include <sodium.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/worker/spool.h"
#include "sched/worker/worker.h"
#include "test/sim/database.h"
#include "test/sim/result_files.h"
#include "test/sim/uploads.h"

#define HOSTS      6u /* the last is the client, and never fails */
#define SCHEDULERS 3u
#define ROUNDS     (HARDSHIP_COUNT + 1u)
#define STEP_US    UINT64_C(20000)
#define STEPS      10000u
#define CRASHES    3u /* in each half of a round */

enum hardship {
	HARDSHIP_NONE,
	HARDSHIP_NO_ROOM,     /* for any checkpoint */
	HARDSHIP_ROOM_VARIES, /* the limit comes and goes */
	HARDSHIP_EVICTION, /* the job fails at each attempt, and the schedulers lose their copy */
	HARDSHIP_HOLDER_DOWN, /* there is no room, and the first attempt's worker is off for a while */
	HARDSHIP_COUNT,
};

static struct {
	struct host *worker;       /* of the latest process */
	struct attempt attempt;    /* likewise */
	struct blob_id checkpoint; /* of the latest process */
	uint32_t restored_count;
} latest;

static struct blob_id id_of(struct bytes content, uint32_t uid)
{
	struct blob_id id = {.size = content.len, .uid = uid};

	crypto_generichash(id.hash, sizeof(id.hash), content.data, content.len, NULL, 0);
	return id;
}

void checkpoints_spawn(struct sim *s, struct host *h, struct attempt attempt,
		       struct bytes encoded_files)
{
	struct job_files files = {0};
	struct unpack u;

	unpack_init(&u, encoded_files);
	if (encoded_files.len > 0)
		job_files_decode(&u, &files);
	if (files.checkpoint.path.len == 0)
		return;
	const struct blob_id *given = &files.checkpoint.blob;
	const struct bytes content = result_file_generate(&s->rng);

	latest.checkpoint.uid = given->uid;
	if (!blob_id_equal(given, &latest.checkpoint) ||
	    (given->size > 0 && !files_have(h->files, blob_id_path(given).s)))
		sim_break(s, "an attempt starts from the checkpoint of the one before",
			  "attempt %u", attempt.number);
	latest.restored_count += given->size > 0;
	files_put(h->files, spool_path(attempt, CHECKPOINT_FILE).s, content);
	latest.checkpoint = id_of(content, 0);
	latest.worker = h;
	latest.attempt = attempt;
}

/* Repeats the request until a director accepts it, and frees `arguments`. */
static struct bytes ask_director(struct sim *s, enum rpc_method method, struct buffer *arguments)
{
	struct bytes body = {0};
	int code = EXIT_NO_DIRECTOR;

	for (uint32_t i = 0; i < STEPS && code != EXIT_OK && !s->broken; i++) {
		const struct host *director = check_director(s);

		if (director)
			code = uploads_client_call(s, director, method, buffer_bytes(arguments),
						   &body);
		if (code != EXIT_OK)
			(void)sim_run(s, s->now_us + STEP_US);
	}
	if (code != EXIT_OK)
		sim_break(s, "a request is accepted", "method %d", method);
	buffer_fini(arguments);
	return body;
}

static struct id submit_retried_job(struct sim *s, struct bytes download, uint32_t retries,
				    uint32_t backoff_ms)
{
	/* Runs for 30 ms, and exits with 1 before attempt 5. */
	const struct job_step step = {.command = BYTES("\x94\xa4work\xa2"
						       "30\xa1"
						       "1\xa1"
						       "5"),
				      .retries = retries,
				      .backoff_ms = backoff_ms};
	struct submit_request request = {
		.spec = {.checkpoint = "state", .exec_options.files.download = download}};
	struct submit_response response = {0};
	struct buffer steps, arguments;

	buffer_init(&steps, FRAME_MAX);
	buffer_init(&arguments, FRAME_MAX);
	enum err err = job_steps_encode(&step, 1, &steps);

	request.spec.steps = buffer_bytes(&steps);
	snprintf(request.key, sizeof(request.key), "checkpoint %" PRIu64, s->now_us);
	if (err == OK)
		err = submit_request_encode(&request, &arguments);
	must(err == OK);
	buffer_fini(&steps);
	(void)!submit_response_decode(ask_director(s, RPC_SUBMIT, &arguments), &response);
	return response.job;
}

static void administer(struct sim *s, struct id worker, enum worker_action action)
{
	struct worker_admin_request request = {.action = action};
	struct buffer arguments;

	id_format(worker, request.node);
	buffer_init(&arguments, FRAME_MAX);
	enum err err = worker_admin_request_encode(&request, &arguments);
	must(err == OK);
	(void)ask_director(s, RPC_WORKER_ADMIN, &arguments);
}

/* Crashes come only while there is a director, so that no lease expires and no attempt is lost. */
static void advance(struct sim *s, uint32_t *crashes_left)
{
	struct host *director = check_director(s);

	if (director && *crashes_left > 0 && check_views_agree(s) == HOSTS &&
	    rng_below(&s->rng, 4) == 0) {
		struct host *h = *crashes_left == CRASHES ? director
							  : &s->host[rng_below(&s->rng, HOSTS - 1)];

		--*crashes_left;
		host_kill(s, h);
		host_start(s, h);
	}
	(void)sim_run(s, s->now_us + rng_below(&s->rng, 2 * STEP_US));
}

static bool has_moved_all(const struct host *worker)
{
	return worker->node && worker->node->worker && !worker_holds_results(worker->node->worker);
}

static void check_drain(struct sim *s, const struct job *job)
{
	const struct attempt attempt = job_attempt(job);
	struct host *worker = s->host;
	uint32_t crashes_left = CRASHES, copies = 0;
	struct buffer archive;

	while (!id_equal(worker->identity.id, job->worker))
		worker++;
	const struct disk_reader disk = disk_of(worker);

	buffer_init(&archive, FRAME_MAX);
	enum err err = disk.read(disk.self, spool_path(attempt, RESULTS_FILE).s, &archive);
	must(err == OK);
	const struct blob_id blob = id_of(buffer_bytes(&archive), job->uid);

	buffer_fini(&archive);
	administer(s, job->worker, WORKER_ACTION_DRAIN);
	for (uint32_t i = 0; i < STEPS && !s->broken && !has_moved_all(worker); i++)
		advance(s, &crashes_left);
	for (uint32_t i = 0; i < SCHEDULERS; i++)
		copies += &s->host[i] != worker &&
			  files_have(s->host[i].files, blob_id_path(&blob).s);
	if (copies == 0 || !has_moved_all(worker) ||
	    files_have(worker->files, spool_path(attempt, SPOOL_CACHE_FILE).s))
		sim_break(s, "a drained worker has its results copied, and keeps them", "%u copies",
			  copies);
	administer(s, job->worker, WORKER_ACTION_ENABLE);
}

static void limit_stored_files(struct sim *s, uint64_t bytes)
{
	struct limit_set_request request = {.owner = LIMITS_DEFAULT_OWNER,
					    .change = owner_limits_empty()};
	struct buffer arguments = BUFFER_INIT(FRAME_MAX);

	request.change.values[LIMIT_STORED_FILES] = bytes;
	must_ok(limit_set_request_encode(&request, &arguments));
	(void)ask_director(s, RPC_LIMIT_SET, &arguments);
}

static void await_state(struct sim *s, struct id id, enum job_state state, struct job *job)
{
	for (uint32_t i = 0; i < 2 * STEPS && !s->broken; i++) {
		if (truth_job(s, id, job) && job->state == state)
			return;
		(void)sim_run(s, s->now_us + STEP_US);
	}
	sim_break(s, "a job with a checkpoint goes on", "it is %s, not %s: %s",
		  job_state_name(job->state), job_state_name(state), job->reason);
}

/* A failed job's copy may be evicted at any time. Its worker must then still have the original. */
static void evict_and_retry(struct sim *s, const struct job *job)
{
	struct job_action_request retry = {.action = JOB_ACTION_RETRY};
	struct buffer arguments = BUFFER_INIT(FRAME_MAX);
	const struct blob_text path = blob_id_path(&job->checkpoint.blob);
	const struct id id = job->id;

	(void)sim_run(s, s->now_us + 5 * SECOND_US);
	if (!files_have(latest.worker->files, spool_path(latest.attempt, CHECKPOINT_FILE).s) ||
	    files_have(latest.worker->files, spool_path(latest.attempt, SPOOL_CACHE_FILE).s))
		sim_break(s, "a worker keeps the checkpoint of a job that can be retried",
			  "attempt %u", latest.attempt.number);
	for (struct host *h = s->host; h < s->host + SCHEDULERS; h++)
		files_drop(h->files, path.s);
	id_format(id, retry.prefix);
	must_ok(job_action_request_encode(&retry, &arguments));
	(void)ask_director(s, RPC_JOB_ACTION, &arguments);
}

/* The job must neither fail nor start over meanwhile. */
static void turn_holder_off(struct sim *s, struct id id)
{
	struct job job = {0};

	await_state(s, id, JOB_SCHEDULED, &job);
	struct host *holder = latest.worker;

	if (s->broken)
		return;
	host_kill(s, holder);
	await_state(s, id, JOB_STOPPED, &job);
	host_start(s, holder);
	administer(s, s->host[HOSTS - 1].identity.id, WORKER_ACTION_ENABLE);
}

static void vary_room(struct sim *s, struct id id)
{
	uint32_t crashes_left = CRASHES;
	struct job job = {0};

	for (uint32_t i = 0; i < 20 && !(truth_job(s, id, &job) && job_succeeded(&job)); i++) {
		limit_stored_files(s, rng_below(&s->rng, 2) ? 1 : LIMIT_UNLIMITED);
		for (uint64_t steps = rng_below(&s->rng, 10); steps > 0; steps--)
			advance(s, &crashes_left);
	}
}

static void run_round(struct sim *s, enum hardship hardship)
{
	uint32_t crashes_left = CRASHES;
	struct job job = {0};

	latest.checkpoint = (struct blob_id){0};
	if (hardship == HARDSHIP_NO_ROOM || hardship == HARDSHIP_HOLDER_DOWN)
		limit_stored_files(s, 1);
	if (hardship == HARDSHIP_HOLDER_DOWN) /* the client's host has to stay up */
		administer(s, s->host[HOSTS - 1].identity.id, WORKER_ACTION_DRAIN);
	const struct id id =
		submit_retried_job(s, BYTES("f\n"), hardship == HARDSHIP_EVICTION ? 0 : 8,
				   hardship == HARDSHIP_HOLDER_DOWN ? 500 : 10);

	if (hardship == HARDSHIP_ROOM_VARIES)
		vary_room(s, id);
	if (hardship == HARDSHIP_HOLDER_DOWN)
		turn_holder_off(s, id);
	for (uint32_t i = 0; i < 2 * STEPS && !s->broken; i++) {
		const bool is_known = truth_job(s, id, &job);

		if (is_known && job_succeeded(&job))
			break;
		if (is_known && job.state == JOB_FAILED && hardship == HARDSHIP_EVICTION)
			evict_and_retry(s, &job);
		advance(s, &crashes_left);
	}
	if (!job_succeeded(&job)) {
		sim_break(s, "a job with a checkpoint succeeds", "%s", job.reason);
		return;
	}
	limit_stored_files(s, LIMIT_UNLIMITED);
	check_drain(s, &job);
}

static void check_leave_without_schedulers(struct sim *s)
{
	struct host *worker = &s->host[SCHEDULERS];
	struct job job = {0};

	for (struct host *h = worker + 1; h < s->host + HOSTS; h++)
		administer(s, h->identity.id, WORKER_ACTION_DRAIN);
	latest.checkpoint = (struct blob_id){0};
	const struct id id = submit_retried_job(s, (struct bytes){0}, 8, 10);

	for (uint32_t i = 0; i < 20 * STEPS && !s->broken && latest.checkpoint.size == 0; i++)
		(void)sim_run(s, s->now_us + STEP_US / 20);
	for (struct host *h = s->host; h < worker; h++)
		host_kill(s, h);
	(void)sim_run(s, s->now_us + SECOND_US);
	leave(s, worker);
	(void)sim_run(s, s->now_us + 120 * SECOND_US);
	if (!worker->node) {
		sim_break(s, "a worker does not leave with the only copy of a checkpoint", "job %s",
			  id_text(id).s);
		return;
	}
	for (struct host *h = s->host; h < worker; h++)
		host_start(s, h);
	for (uint32_t i = 0;
	     i < STEPS && !s->broken && !(truth_job(s, id, &job) && job_succeeded(&job)); i++)
		(void)sim_run(s, s->now_us + STEP_US);
	if (!job_succeeded(&job))
		sim_break(s, "a job continues after a leave that failed", "%s", job.reason);
}

bool checkpoints_run(uint64_t seed, const char *store, bool loud)
{
	struct sim *s = sim_open(seed, HOSTS, SCHEDULERS);

	s->loud = loud;
	latest.restored_count = 0;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	for (struct host *h = s->host; h < s->host + HOSTS; h++)
		host_start(s, h);
	(void)sim_run(s, s->now_us + 3000 * STEP_US);
	uploads_client_open(s);
	for (uint32_t round = 0; round < ROUNDS && !s->broken; round++)
		run_round(s, round % HARDSHIP_COUNT);
	if (!s->broken)
		check_leave_without_schedulers(s);
	uploads_client_close();
	if (latest.restored_count < ROUNDS)
		sim_break(s, "checkpoints are restored", "only %u", latest.restored_count);
	const char *broken = s->broken;

	printf("seed %" PRIu64 ": %u checkpoints restored: %s %s\n", seed, latest.restored_count,
	       broken ? broken : "none was lost", s->broken_text);
	sim_close(s);
	return !broken;
}
