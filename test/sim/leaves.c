/* Users store uploads, results and arrays' output, and never release them. Machines leave, several at once and during
 * failovers, or crash and are removed. A machine is destroyed as soon as witan lets it go, and the new
 * one may come late or have no room. Disks fill up meanwhile. In even seeds, the cluster begins at the
 * oldest state level, and is upgraded one machine at a time. The checks read only the disks:
 *
 *  1. A needed file is always on some disk, and at the end it is intact.
 *  2. While the director reports a tolerance of 1, each upload is on two disks.
 *  3. Once all schedulers have room, the tolerance returns, and a leave succeeds.
 *  4. A minute after that, any one disk can be destroyed.
 *
 * The format of a copy of output is witan's own, so output_model.h reads that instead, after each round.
 * Some rounds also have a directory that could not be packed (unpacked.h). */
#include "test/sim/leaves.h"

#include <inttypes.h>

#include "core/base/must.h"
#include "net/node/file_transfer.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/state/schema_version.h"
#include "test/sim/database.h"
#include "test/sim/file_checks.h"
#include "test/sim/output_model.h"
#include "test/sim/printing.h"
#include "test/sim/retention_client.h"
#include "test/sim/unpacked.h"

#define HOSTS       6u /* the last is the client, and never fails */
#define SCHEDULERS  3u
#define WORKERS     2u
#define USER_UID    1000u
#define ROUNDS      8u
#define FILES_MAX   (2 * ROUNDS + 2)
#define UPLOAD_SIZE 3000u
#define OUTPUT_SIZE 12000u
#define ELEMENTS    3u
#define NO_ROOM     1000u /* as files_max */
#define TICK_US     (SECOND_US / 10)
#define WAIT_US     (120 * SECOND_US)
#define FULL_MAX_US (45 * SECOND_US)
#define NEVER_US    (UINT64_C(365) * 86400 * SECOND_US)

struct needed_file {
	struct id job;
	struct blob_id blob;
	bool is_result;
};

struct run {
	struct sim *s;
	struct rng rng;
	struct needed_file files[FILES_MAX];
	uint32_t file_count;
	struct output_model outputs;
	struct unpacked_directory directory;
	struct host *full_host; /* or NULL */
	uint64_t full_until_us;
	uint32_t upgraded_count; /* of the hosts, in their order */
	uint32_t left_count, stayed_count, removed_count, refused_count;
};

static bool one_in(struct run *r, uint64_t count)
{
	return rng_below(&r->rng, count) == 0;
}

static struct host *any_host(struct run *r, uint32_t first, uint32_t count)
{
	return &r->s->host[first + rng_below(&r->rng, count)];
}

static bool is_scheduler(const struct host *h)
{
	return h->index <= SCHEDULERS;
}

/* --- Checks --- */

static bool has_left(const struct host *h)
{
	return h->away_until_us == UINT64_MAX;
}

static uint32_t count_disks(const struct run *r, const struct needed_file *file)
{
	const struct attempt attempt = {.job = file->job, .number = 1};
	uint32_t count = 0;

	for (uint32_t i = 0; i < SCHEDULERS + WORKERS; i++) {
		const struct host *h = &r->s->host[i];

		if (has_left(h))
			continue;
		count += (is_scheduler(h) && files_have(h->files, blob_id_path(&file->blob).s)) ||
			 files_have(h->files, spool_path(attempt, RESULTS_FILE).s);
	}
	return count;
}

static uint32_t reported_tolerance(const struct run *r)
{
	const struct host *director = check_director(r->s);
	struct store_description store;

	if (!director)
		return 0;
	store_describe(director->node->store, director->node->now_us, &store);
	node_files_limit_tolerance(director->node, &store);
	return store.quorum.tolerance;
}

/* The director takes a moment to notice that a scheduler is gone. */
static bool are_schedulers_known(const struct run *r)
{
	const struct host *director = check_director(r->s);
	struct store_description store;

	if (!director)
		return false;
	store_describe(director->node->store, director->node->now_us, &store);
	for (uint32_t i = 0; i < store.member_count; i++) {
		const struct host *h = host_of_id(r->s, store.members[i].node);

		if (!h || !h->node)
			return false;
	}
	return true;
}

static void check_files(struct run *r)
{
	const bool is_tolerant = are_schedulers_known(r) && reported_tolerance(r) > 0;

	for (uint32_t i = 0; i < r->file_count; i++) {
		const struct needed_file *file = &r->files[i];
		const uint32_t disks = count_disks(r, file);

		if (disks == 0)
			sim_break(r->s, "a needed file is on a disk that stays", "the %s of job %s",
				  file->is_result ? "result" : "upload", id_text(file->job).s);
		if (disks == 1 && is_tolerant && !file->is_result)
			sim_break(r->s, "at tolerance 1, a pinned file is on two disks", "job %s",
				  id_text(file->job).s);
	}
}

static void free_disk(struct run *r)
{
	if (r->full_host)
		disk_full(r->full_host, false);
	r->full_host = NULL;
}

static void pass_time(struct run *r, uint64_t duration_us)
{
	for (const uint64_t end_us = r->s->now_us + duration_us;
	     r->s->now_us < end_us && !r->s->broken;) {
		(void)sim_run(r->s, r->s->now_us + TICK_US);
		check_files(r);
		unpacked_check(r->s, &r->directory);
		output_model_check_disks(&r->outputs);
		if (r->s->now_us >= r->full_until_us)
			free_disk(r);
	}
}

static bool is_whole(const struct run *r)
{
	const struct host *director = check_director(r->s);
	struct store_description store;

	if (!are_schedulers_known(r) || check_views_agree(r->s) < HOSTS)
		return false;
	store_describe(director->node->store, director->node->now_us, &store);
	return store.quorum.tolerance > 0;
}

static void await_whole_cluster(struct run *r)
{
	const uint64_t deadline_us = r->s->now_us + 3 * WAIT_US;

	while (!r->s->broken && !is_whole(r)) {
		if (r->s->now_us > deadline_us)
			sim_break(r->s, "the new machines join", "%s", "");
		pass_time(r, TICK_US);
	}
}

/* --- Users. They give up if there is no room. --- */

static void store_upload(struct run *r)
{
	uint8_t content[UPLOAD_SIZE];
	struct job_spec spec = {.command = BYTES("\x91\xa4work"),
				.not_before_us = WALL_BASE_US + NEVER_US};
	struct needed_file file = {0};

	rng_fill(&r->rng, content, sizeof(content));
	file.blob = file_checks_blob_id(bytes_of(content, sizeof(content)), USER_UID);
	spec.exec_options.files.input = file.blob;
	if (!retention_client_upload(r->s, USER_UID, bytes_of(content, sizeof(content))))
		return;
	file.job = retention_client_submit(r->s, USER_UID, spec);
	if (!id_is_none(file.job))
		r->files[r->file_count++] = file;
}

static struct job await_success(struct run *r, struct id id)
{
	struct job job = {0};

	for (const uint64_t deadline_us = r->s->now_us + WAIT_US;
	     !r->s->broken && !(truth_job(r->s, id, &job) && job_succeeded(&job));) {
		if (r->s->now_us > deadline_us)
			sim_break(r->s, "a job runs", "job %s: %s", id_text(id).s, job.reason);
		pass_time(r, TICK_US);
	}
	return job;
}

/* Returns the job's worker. */
static struct host *store_result(struct run *r)
{
	struct job_spec spec = {.command = BYTES("\x91\xa4work"), .replicate = one_in(r, 3)};
	struct needed_file file = {.is_result = true};

	spec.exec_options.files.download = BYTES("f\n");
	file.job = retention_client_submit(r->s, USER_UID, spec);
	const struct job job = await_success(r, file.job);

	file.blob = file_checks_blob_id(
		retention_archive((struct attempt){.job = file.job, .number = 1}), USER_UID);
	r->files[r->file_count++] = file;
	return host_of_id(r->s, job.worker);
}

/* Below the latest level, an array's output is cache. */
static void store_output(struct run *r)
{
	AUTO_BUFFER command = BUFFER_INIT(FRAME_MAX);
	struct job_spec spec = {.array = {.first = 1, .last = ELEMENTS, .step = 1}};

	if (r->upgraded_count < SCHEDULERS + WORKERS)
		return;
	printing_encode_command(100, 1, OUTPUT_SIZE, &command);
	spec.command = buffer_bytes(&command);
	const struct id array = retention_client_submit(r->s, USER_UID, spec);

	(void)output_model_add_array(&r->outputs, array, ELEMENTS);
	(void)await_success(r, array);
}

/* Returns its worker. The round ends with its deletion, or that worker could never leave. */
static struct host *store_directory(struct run *r)
{
	unpacked_submit(r->s, USER_UID, &r->directory);
	for (const uint64_t deadline_us = r->s->now_us + WAIT_US;
	     !r->s->broken && !r->directory.worker; pass_time(r, TICK_US))
		if (r->s->now_us > deadline_us)
			sim_break(r->s, "a job fails with its files unpacked", "job %s",
				  id_text(r->directory.job).s);
	return r->directory.worker;
}

/* Reading single elements leaves an array unread. */
static void read_outputs(struct run *r)
{
	const uint64_t deadline_us = r->s->now_us + WAIT_US;

	for (uint32_t i = 0; i < r->outputs.array_count; i++)
		for (uint32_t index = 1; index <= ELEMENTS; index++)
			(void)output_client_start(
				r->s, &r->s->host[HOSTS - 1],
				job_array_element_id(r->outputs.arrays[i].job, index), false,
				OUTPUT_HOLD_MAX_S);
	while (!r->s->broken && output_clients_turn(r->s) > 0) {
		if (r->s->now_us > deadline_us)
			sim_break(r->s, "every reader ends", "%s", "");
		pass_time(r, TICK_US);
	}
	for (const struct output_client *c = r->s->output_clients; c && !r->s->broken; c = c->next)
		(void)output_model_check_client(&r->outputs, c);
	output_clients_close(r->s);
}

/* --- Administrators and faults --- */

static void replace_machine(struct run *r, struct host *h, bool has_room)
{
	uint8_t seed[32];

	rng_fill(&r->rng, seed, sizeof(seed));
	host_renew(r->s, h, seed);
	snprintf(h->config.name, sizeof(h->config.name), "h%u-%" PRIu64, h->index, r->s->now_us);
	h->config.files_max = has_room || !is_scheduler(h) ? 0 : NO_ROOM;
	h->away_until_us = 0;
	host_start(r->s, h);
}

static void restart(struct run *r, struct host *h)
{
	host_kill(r->s, h);
	host_start(r->s, h);
}

static void fill_disk(struct run *r)
{
	free_disk(r);
	r->full_host = any_host(r, 0, SCHEDULERS + WORKERS);
	r->full_until_us = r->s->now_us + rng_below(&r->rng, FULL_MAX_US);
	disk_full(r->full_host, true);
}

static void upgrade_next_host(struct run *r)
{
	struct host *h = &r->s->host[r->upgraded_count++];

	h->level = 0;
	restart(r, h);
	await_whole_cluster(r);
	if (r->upgraded_count == SCHEDULERS + WORKERS)
		pass_time(r, 15 * SECOND_US); /* for the level to rise */
}

static bool is_any_leaving(const struct run *r)
{
	for (uint32_t i = 0; i < HOSTS; i++)
		if (r->s->host[i].node && r->s->host[i].node->lifecycle.shutdown.leave)
			return true;
	return false;
}

static void finish_leaves(struct run *r, uint32_t begun_count)
{
	const uint64_t deadline_us = r->s->now_us + WAIT_US;

	do {
		if (r->s->now_us > deadline_us)
			sim_break(r->s, "a leave ends", "%s", "");
		pass_time(r, TICK_US);
	} while (is_any_leaving(r) && !r->s->broken);
	r->stayed_count += begun_count;
	for (uint32_t i = 0; i < HOSTS; i++) {
		if (!has_left(&r->s->host[i]))
			continue;
		r->left_count++;
		r->stayed_count--;
		replace_machine(r, &r->s->host[i], one_in(r, 2));
	}
}

/* Mostly the one after a scheduler without room, because the others then have the only copies. */
static uint32_t choose_first_to_leave(struct run *r)
{
	for (uint32_t i = 0; i < SCHEDULERS; i++)
		if (r->s->host[i].config.files_max == NO_ROOM && !one_in(r, 4))
			return (i + 1) % SCHEDULERS;
	return (uint32_t)rng_below(&r->rng, SCHEDULERS);
}

/* Only one scheduler leaves if the director fails too, or the quorum could be lost for good. */
static void leave_together(struct run *r)
{
	const uint32_t first = choose_first_to_leave(r);
	const bool has_failover = one_in(r, 3);
	uint32_t count = 1;

	if (one_in(r, 2)) {
		leave(r->s, any_host(r, SCHEDULERS, WORKERS));
		count++;
	}
	leave(r->s, &r->s->host[first]);
	(void)sim_run(r->s, r->s->now_us + rng_below(&r->rng, one_in(r, 4) ? SECOND_US : 3000));
	struct host *director = check_director(r->s);

	if (has_failover && director && director != &r->s->host[first]) {
		restart(r, director);
	} else if (!has_failover) {
		leave(r->s, &r->s->host[(first + 1) % SCHEDULERS]);
		count++;
	}
	finish_leaves(r, count);
}

static void crash_and_remove(struct run *r, struct host *h)
{
	host_kill(r->s, h);
	pass_time(r, 20 * SECOND_US);
	free_disk(r); /* or there may be no quorum */
	if (retention_client_administer(r->s, h, "remove", false)) {
		r->removed_count++;
		replace_machine(r, h, one_in(r, 2));
	} else {
		r->refused_count++;
		host_start(r->s, h);
	}
}

static void make_room(struct run *r, struct host *h)
{
	if (h->config.files_max == 0)
		return;
	h->config.files_max = 0;
	restart(r, h);
	await_whole_cluster(r);
}

/* --- Histories --- */

static void run_round(struct run *r)
{
	store_upload(r);
	if (one_in(r, 2))
		store_output(r);
	struct host *worker = store_result(r);

	if (r->upgraded_count == SCHEDULERS + WORKERS && one_in(r, 4))
		worker = store_directory(r);
	if (r->s->broken)
		return;
	if (one_in(r, 3))
		fill_disk(r);
	if (one_in(r, 3))
		crash_and_remove(r, one_in(r, 2) ? worker : any_host(r, 0, SCHEDULERS));
	else
		leave_together(r);
	free_disk(r);
	await_whole_cluster(r);
	read_outputs(r);
	unpacked_fetch(r->s, USER_UID, &r->directory);
	while (r->upgraded_count < SCHEDULERS + WORKERS && !r->s->broken && one_in(r, 2))
		upgrade_next_host(r);
	if (one_in(r, 3))
		make_room(r, any_host(r, 0, SCHEDULERS));
}

static void check_recovery(struct run *r)
{
	const uint32_t left_before = r->left_count;

	while (r->upgraded_count < SCHEDULERS + WORKERS && !r->s->broken)
		upgrade_next_host(r);
	for (uint32_t i = 0; i < SCHEDULERS; i++)
		make_room(r, &r->s->host[i]);
	for (const uint64_t deadline_us = r->s->now_us + WAIT_US;
	     !r->s->broken && reported_tolerance(r) == 0; pass_time(r, TICK_US))
		if (r->s->now_us > deadline_us)
			sim_break(r->s, "with room, the tolerance returns", "%s", "");
	leave(r->s, any_host(r, 0, SCHEDULERS));
	finish_leaves(r, 1);
	if (r->left_count == left_before)
		sim_break(r->s, "with room, a scheduler can leave", "%s", "");
	await_whole_cluster(r);
}

/* The worker may restart in between, so that its copies are pinned and become spare again. */
static void check_spare_copies(struct run *r)
{
	store_output(r);
	struct host *worker = store_result(r);

	pass_time(r, 65 * SECOND_US);
	if (r->s->broken)
		return;
	if (one_in(r, 2)) {
		host_kill(r->s, worker);
		pass_time(r, 30 * SECOND_US);
		host_start(r->s, worker);
		pass_time(r, 40 * SECOND_US);
	}
	struct host *victim = one_in(r, 3) ? any_host(r, 0, SCHEDULERS + WORKERS) : worker;

	victim->away_until_us = UINT64_MAX;
	host_kill(r->s, victim);
	pass_time(r, 20 * SECOND_US);
	if (!r->s->broken && !retention_client_administer(r->s, victim, "remove", false))
		sim_break(r->s, "a node whose files have copies can be removed", "host %u",
			  victim->index);
}

static void fetch_results(struct run *r)
{
	for (uint32_t i = 0; i < r->file_count && !r->s->broken; i++)
		if (r->files[i].is_result &&
		    retention_client_download(r->s, USER_UID, r->files[i].job, 1,
					      DOWNLOAD_CONFIRMED) != DOWNLOAD_COMPLETE)
			sim_break(r->s, "a needed result is fetched intact", "job %s",
				  id_text(r->files[i].job).s);
}

bool leaves_run(uint64_t seed, const char *store, bool loud)
{
	struct run r = {.s = sim_open(seed, HOSTS, SCHEDULERS)};
	struct sim *s = r.s;

	r.outputs.s = s;
	s->loud = loud;
	s->checks_retention = true;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	rng_init(&r.rng, ~seed);
	r.upgraded_count = seed % 2 == 0 ? 0 : SCHEDULERS + WORKERS;
	for (uint32_t i = r.upgraded_count; i < SCHEDULERS + WORKERS; i++)
		s->host[i].level = SCHEMA_OLDEST;
	for (uint32_t i = 0; i < HOSTS; i++)
		host_start(s, &s->host[i]);
	await_whole_cluster(&r);
	retention_client_open(s, ARCHIVES_SMALL);
	pass_time(&r, 5 * SECOND_US);
	(void)retention_client_administer(s, &s->host[HOSTS - 1], "disable", false);
	for (uint32_t round = 0; round < ROUNDS && !s->broken; round++)
		run_round(&r);
	check_recovery(&r);
	check_spare_copies(&r);
	fetch_results(&r);
	read_outputs(&r);
	retention_client_close();

	const bool passed = !s->broken;

	printf("seed %" PRIu64 ": at %.0f s: %u files, %u reads of copied output; %u left, %u "
	       "stayed, %u removed, %u not: %s %s\n",
	       seed, (double)s->now_us / SECOND_US, r.file_count, r.outputs.copy_read_count,
	       r.left_count, r.stayed_count, r.removed_count, r.refused_count,
	       passed ? "nothing was lost" : s->broken, s->broken_text);
	sim_close(s);
	return passed;
}
