/* The content of an archive follows from its attempt, so any copy can be checked without a record of
 * what was saved. A checkpoint is the archive of an attempt whose step has ATTEMPT_CHECKPOINT. */
#include "test/sim/file_checks.h"

#include <sodium.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/result_copy.h"
#include "sched/shared/job/records/result_sources.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/worker/spool.h"
#include "test/sim/mix.h"
#include "test/sim/result_files.h"
#include "test/sim/uploads.h"

#define FILE_MAX (UINT64_C(1) << 30)
/* Longer than any fault delays a commit. */
#define COMMIT_MAX_US UINT64_C(180000000)
#define RECENT_TERMS  256u

struct file_checks {
	struct id *jobs;
	uint32_t job_count, job_capacity;
	struct id *confirmed; /* jobs and arrays whose files a dependent of their owner took */
	uint32_t confirmed_count, confirmed_capacity;
	struct id *first_ids; /* of the hosts; one that differs has lost its disk */
	/* By term: its director saw no other scheduler, and may still commit what it accepted then. */
	uint64_t degraded_until_us[RECENT_TERMS];
	struct buffer file;
};

void file_checks_open(struct sim *s)
{
	struct file_checks *checks = calloc(1, sizeof(*checks));

	must(checks);
	checks->first_ids = grow_resize(NULL, s->hosts, sizeof(*checks->first_ids));
	for (uint32_t i = 0; i < s->hosts; i++)
		checks->first_ids[i] = s->host[i].identity.id;
	buffer_init(&checks->file, FILE_MAX);
	s->file_checks = checks;
}

void file_checks_close(struct sim *s)
{
	buffer_fini(&s->file_checks->file);
	free(s->file_checks->first_ids);
	free(s->file_checks->jobs);
	free(s->file_checks->confirmed);
	free(s->file_checks);
}

uint32_t file_checks_job_count(const struct sim *s)
{
	return s->file_checks->job_count;
}

struct id file_checks_job_at(const struct sim *s, uint32_t index)
{
	return s->file_checks->jobs[index];
}

struct host *file_checks_find_host(struct sim *s, struct id node)
{
	struct host *h = id_is_none(node) ? NULL : host_of_id(s, node);

	return h && h->away_until_us != UINT64_MAX ? h : NULL;
}

struct blob_id file_checks_blob_id(struct bytes content, uint32_t uid)
{
	struct blob_id id = {.size = content.len, .uid = uid};

	crypto_generichash(id.hash, sizeof(id.hash), content.data, content.len, NULL, 0);
	return id;
}

/* --- Archives and disks --- */

static struct attempt checkpoint_of(struct id job, uint32_t attempt)
{
	return (struct attempt){.job = job, .step = ATTEMPT_CHECKPOINT, .number = attempt};
}

/* Valid until the next call. */
static struct bytes archive_of(struct attempt attempt)
{
	struct rng rng;

	rng_init(&rng, id_hash(attempt.job) + ((uint64_t)attempt.step << 32) + attempt.number);
	if (rng_below(&rng, 128) == 0)
		return result_file_generate(&rng);
	return result_file_of_size(&rng, rng_between(&rng, 2048, 4096));
}

/* A torn file that lost only its footer, or the end of that, is as good as one without. */
static bool is_archive_of(const struct blob_id *blob, struct attempt attempt)
{
	const struct bytes archive = archive_of(attempt);

	if (blob->size < results_archive_end(archive) || blob->size > archive.len)
		return false;
	const struct blob_id id =
		file_checks_blob_id(bytes_of(archive.data, blob->size), blob->uid);

	return blob_id_equal(blob, &id);
}

/* Empty if there is no such file. Valid until the next call. */
static struct bytes read_file(struct sim *s, struct host *h, const char *name)
{
	const struct disk_reader disk = disk_of(h);
	struct buffer *file = &s->file_checks->file;

	buffer_clear(file);
	enum err err = disk.read(disk.self, name, file);
	must(err == OK || err == ERR_NOT_FOUND);
	return buffer_bytes(file);
}

static bool has_blob(struct sim *s, struct host *h, const struct blob_id *blob)
{
	struct blob_id found =
		file_checks_blob_id(read_file(s, h, blob_id_path(blob).s), blob->uid);

	found.parts_size = blob->parts_size;
	return blob_id_equal(blob, &found) && uploads_has_copy(h, blob);
}

static bool has_original(struct sim *s, struct id worker, struct attempt attempt)
{
	struct host *h = file_checks_find_host(s, worker);
	const char *name = attempt.step & ATTEMPT_CHECKPOINT ? CHECKPOINT_FILE : RESULTS_FILE;
	const struct bytes archive = archive_of(attempt);

	attempt.step &= ~ATTEMPT_CHECKPOINT;
	return h && bytes_equal(read_file(s, h, spool_path(attempt, name).s), archive);
}

/* A disk that was replaced counts, since it may have held a copy. */
static void expect_copies(struct sim *s, const char *invariant, struct id job,
			  const struct blob_id *blob, uint32_t expected)
{
	uint32_t count = 0;

	if (blob->size == 0)
		return;
	for (uint32_t i = 0; i < s->hosts && count < expected; i++) {
		struct host *h = &s->host[i];

		if (h->config.role & ROLE_SCHEDULER)
			count += !id_equal(h->identity.id, s->file_checks->first_ids[i]) ||
				 has_blob(s, h, blob);
	}
	if (count < expected)
		sim_break(s, invariant, "job %s has %u copies of %s, not %u", id_text(job).s, count,
			  blob_id_path(blob).s, expected);
}

/* --- Processes --- */

static void expect_given(struct sim *s, struct host *h, const struct job *job,
			 const struct blob_id *given, const struct blob_id *recorded)
{
	if (given->size == 0 && recorded->size == 0)
		return;
	if (!blob_id_equal(given, recorded) || !has_blob(s, h, given))
		sim_break(s, "13: a process starts with its job's files and latest checkpoint",
			  "job %s lacks %s on host %u", id_text(job->id).s,
			  blob_id_path(recorded).s, h->index);
}

/* Remove one entry and its archive from `bundle`. Returns false unless both are intact. */
static bool take_archive(struct bytes *bundle, struct input_entry *entry)
{
	if (bundle->len < INPUT_ENTRY_SIZE || input_entry_decode(bundle->data, entry) != OK)
		return false;
	const size_t size = INPUT_ENTRY_SIZE + entry->archive.size;

	if (bundle->len < size)
		return false;
	const struct blob_id found = file_checks_blob_id(
		bytes_of(bundle->data + INPUT_ENTRY_SIZE, entry->archive.size), 0);

	*bundle = bytes_of(bundle->data + size, bundle->len - size);
	return is_archive_of(&found, entry->attempt);
}

/* A job with several steps has at least one archive; how many depends on where they ran. */
static bool bundle_has_results(struct bytes bundle, const struct job *producer)
{
	const bool is_array = job_is_array(producer);
	const uint32_t expected = is_array ? job_array_count(&producer->spec.array)
					   : job_spec_task_count(&producer->spec);
	struct input_entry entry;
	uint32_t count = 0;

	while (bundle.len > 0) {
		if (!take_archive(&bundle, &entry))
			return false;
		count += id_equal(entry.attempt.job,
				  is_array ? job_array_element_id(producer->id, entry.index)
					   : producer->id);
	}
	return count >= expected;
}

static void check_inputs(struct sim *s, struct host *h, const struct job *job,
			 const struct blob_id *bundle)
{
	struct bytes text = job->spec.exec_options.files.inputs.text;
	struct job_input input;
	struct job producer;

	while (job_inputs_next(&text, &input))
		if (!truth_job(s, job_input_id(&input), &producer) ||
		    !bundle_has_results(read_file(s, h, blob_id_path(bundle).s), &producer))
			sim_break(s, "14: a dependent starts with the results of its inputs",
				  "job %s lacks those of %s on host %u", id_text(job->id).s,
				  input.job, h->index);
}

void file_checks_spawn(struct sim *s, struct host *h, struct attempt attempt,
		       struct bytes encoded_files)
{
	struct job_files given = {0};
	struct unpack u;
	struct job job;

	unpack_init(&u, encoded_files);
	if (encoded_files.len > 0)
		job_files_decode(&u, &given);
	if (given.download.len > 0)
		files_put(h->files, spool_path(attempt, RESULTS_FILE).s, (struct bytes){0});
	if (given.checkpoint.path.len > 0)
		files_put(h->files, spool_path(attempt, CHECKPOINT_FILE).s, (struct bytes){0});
	if (!truth_job(s, attempt.job, &job))
		return; /* truth_born() reports it */
	expect_given(s, h, &job, &given.upload, &job.spec.exec_options.files.upload);
	expect_given(s, h, &job, &given.input, &job.spec.exec_options.files.input);
	expect_given(s, h, &job, &given.checkpoint.blob, &job.checkpoint.blob);
	check_inputs(s, h, &job, &given.inputs.bundle);
}

void file_checks_save(struct host *h, struct attempt attempt)
{
	if (files_have(h->files, spool_path(attempt, RESULTS_FILE).s))
		files_put(h->files, spool_path(attempt, RESULTS_FILE).s, archive_of(attempt));
	if (files_have(h->files, spool_path(attempt, CHECKPOINT_FILE).s))
		files_put(h->files, spool_path(attempt, CHECKPOINT_FILE).s,
			  archive_of(checkpoint_of(attempt.job, attempt.number)));
}

/* --- Committed records --- */

void file_checks_observe_step(struct sim *s, const struct host *h)
{
	const struct node *n = h->node;

	if (n->lifecycle.is_director && load_offered(s) > 0 &&
	    swim_count(n->views[VIEW_ALL], ROLE_SCHEDULER, 0) < 2)
		s->file_checks->degraded_until_us[n->lifecycle.epoch.term % RECENT_TERMS] =
			s->now_us + COMMIT_MAX_US;
}

static void check_new_job(struct sim *s, uint64_t term, const struct job *job)
{
	static const char invariant[] = "13: accepted input is on two schedulers";
	struct file_checks *checks = s->file_checks;
	const struct job_files *files = &job->spec.exec_options.files;
	const uint32_t copies = s->now_us < checks->degraded_until_us[term % RECENT_TERMS] ? 1 : 2;

	GROW(checks->jobs, checks->job_capacity, checks->job_count + 1, 64);
	checks->jobs[checks->job_count++] = job->id;
	if (job_is_element(job))
		return;
	expect_copies(s, invariant, job->id, &files->upload, copies);
	expect_copies(s, invariant, job->id, &files->input, copies);
}

/* Success counts when the bundle is recorded: a kept job can still be cancelled afterwards. */
static void check_new_bundle(struct sim *s, const struct job *job)
{
	struct bytes text = job->spec.exec_options.files.inputs.text;
	struct job_input input;
	struct job producer;

	while (job_inputs_next(&text, &input))
		if (!truth_job(s, job_input_id(&input), &producer) || !job_succeeded(&producer))
			sim_break(s, "14: a dependent waits until its inputs have succeeded",
				  "job %s does not wait for %s", id_text(job->id).s, input.job);
}

static void record_confirmations(struct sim *s, const struct job *dependent)
{
	struct file_checks *checks = s->file_checks;
	struct bytes text = dependent->spec.exec_options.files.inputs.text;
	struct job_input input;
	struct job producer;

	while (job_inputs_next(&text, &input)) {
		if (input.path.len > 0 || !truth_job(s, job_input_id(&input), &producer) ||
		    producer.uid != dependent->uid)
			continue;
		GROW(checks->confirmed, checks->confirmed_capacity, checks->confirmed_count + 1,
		     64);
		checks->confirmed[checks->confirmed_count++] = producer.id;
	}
}

static void check_checkpoint(struct sim *s, const struct job *before, const struct job *after)
{
	static const char invariant[] =
		"15: a saved checkpoint is recorded before the next attempt";
	const struct job_checkpoint *checkpoint = &after->checkpoint;
	const struct attempt saved = checkpoint_of(after->id, before->attempt);
	const bool went_back = checkpoint->attempt < before->checkpoint.attempt;

	if (went_back) {
		expect_copies(s, invariant, after->id, &checkpoint->blob, 1);
	} else if (!blob_id_equal(&checkpoint->blob, &before->checkpoint.blob)) {
		if (!is_archive_of(&checkpoint->blob, saved))
			sim_break(s, invariant, "job %s records one that attempt %u did not save",
				  id_text(after->id).s, saved.number);
		if (checkpoint->copy != CHECKPOINT_COPY_NONE)
			expect_copies(s, invariant, after->id, &checkpoint->blob, 1);
	}
	if (after->failed_tries <= before->failed_tries || checkpoint->attempt == saved.number)
		return;
	/* The invariant has its own list, so that witan cannot excuse another outcome. */
	const bool had_no_room = checkpoint->outcome == CHECKPOINT_NO_QUOTA ||
				 checkpoint->outcome == CHECKPOINT_OVER_OWNER_LIMIT ||
				 checkpoint->outcome == CHECKPOINT_OVER_FILES_MAX ||
				 checkpoint->outcome == CHECKPOINT_DISK_FAILED;

	/* UPGRADE_FROM(0.6.0): below SCHEMA_HELD_CHECKPOINTS, one without room is not relayed. */
	if (had_no_room && checkpoint->checked_attempt == saved.number &&
	    checkpoint->copy == CHECKPOINT_COPY_OLD)
		return;
	if (has_original(s, before->worker, saved))
		sim_break(s, invariant, "job %s dropped that of attempt %u: %s",
			  id_text(after->id).s, saved.number, checkpoint_reason(checkpoint).s);
}

static void check_copy(struct sim *s, const struct kv *state, const struct result_copy *copy)
{
	static const char invariant[] = "14: recorded copies of results exist";
	struct result_copy before;

	if (copy->blob.size > 0 && !is_archive_of(&copy->blob, copy->attempt))
		sim_break(s, invariant, "job %s did not save %s", id_text(copy->attempt.job).s,
			  blob_id_path(&copy->blob).s);
	if (copy->needed && copy_state_is_stored(copy->state)) {
		expect_copies(s, invariant, copy->attempt.job, &copy->blob,
			      copy->state == COPY_REPLICATED ? 2 : 1);
		mix_count(s, MIX_RESULTS);
	}
	if (copy->state >= COPY_LOST && result_copy_find(state, copy->attempt, &before) &&
	    before.needed && before.state == COPY_REPLICATED)
		sim_break(s, "14: replicated results are not lost", "job %s: %s",
			  id_text(copy->attempt.job).s, copy_state_reason(copy->state));
}

void file_checks_record(struct sim *s, uint64_t term, const struct kv *state, struct bytes key,
			struct bytes value)
{
	struct bytes name;
	struct result_copy copy;
	struct job before, after;
	const enum state_kind kind = state_key_kind(key, &name);

	if (kind == STATE_RESULT_COPY && result_copy_decode(value, &copy) == OK)
		check_copy(s, state, &copy);
	if (kind != STATE_JOB || job_decode(value, &after) != OK)
		return;
	if (!job_files_any(&after.spec.exec_options.files) && !after.spec.checkpoint[0])
		return;
	if (!truth_job(s, after.id, &before)) {
		check_new_job(s, term, &after);
		return;
	}
	if (job_inputs_are_pending(&before.spec.exec_options.files.inputs) &&
	    after.spec.exec_options.files.inputs.bundle.size > 0)
		check_new_bundle(s, &after);
	if (!job_is_element(&after) && job_succeeded(&after) && !job_succeeded(&before))
		record_confirmations(s, &after);
	if (after.spec.checkpoint[0])
		check_checkpoint(s, &before, &after);
}

/* --- After the faults --- */

/* Returns NULL if the archive is on every scheduler, or if the faults have destroyed it. */
static const char *find_missing_copy(struct sim *s, const struct result_source *source)
{
	struct result_copy copy;
	uint32_t holders = 0, schedulers = 0;

	if (!result_copy_find(store_map(check_director(s)->node->store), source->attempt, &copy))
		return "there is no record of a copy";
	for (uint32_t i = 0; i < s->hosts; i++) {
		const struct host *h = &s->host[i];

		if (!h->node || !(h->config.role & ROLE_SCHEDULER))
			continue;
		schedulers++;
		holders += files_have(h->files, blob_id_path(&copy.blob).s);
	}
	if (copy_state_is_stored(copy.state))
		return holders < schedulers ? "a scheduler lacks its copy" : NULL;
	if (holders > 0 || has_original(s, source->worker, source->attempt))
		return copy_state_reason(copy.state);
	return NULL;
}

/* Whether a step has saved results here in an attempt whose end the director never recorded. */
static bool has_unrecorded_results(const struct host *h, const struct job *job)
{
	const uint32_t step_count = job_spec_step_count(&job->spec);
	struct attempt later = {.job = job->id};

	if (step_count == 1) /* its results are always those of the last attempt */
		return false;
	for (; later.step < step_count; later.step++) {
		later.number = step_results_at(job->step_results, later.step).attempt + 1;
		for (; later.number <= job->attempt; later.number++)
			if (files_have(h->files, spool_path(later, RESULTS_FILE).s))
				return true;
	}
	return false;
}

static bool is_confirmed(const struct sim *s, const struct job *job)
{
	const struct id id = job_is_element(job) ? job->array_id : job->id;

	for (uint32_t i = 0; i < s->file_checks->confirmed_count; i++)
		if (id_equal(s->file_checks->confirmed[i], id))
			return true;
	return false;
}

/* No user downloads anything, so only a copy, newer results or a dependent's confirmation allow a
 * worker to release these. With `replicate`, the copy outlives a confirmation. */
static void check_release(struct sim *s, const struct job *job, const struct result_source *source)
{
	const struct host *h = file_checks_find_host(s, source->worker);

	if (!h || !files_have(h->files, spool_path(source->attempt, SPOOL_CACHE_FILE).s))
		return;
	if (!has_original(s, source->worker, source->attempt) || has_unrecorded_results(h, job))
		return;
	if (is_confirmed(s, job) && !job->spec.replicate)
		return;
	const struct blob_id blob = file_checks_blob_id(archive_of(source->attempt), job->uid);

	expect_copies(s, "14: a worker releases results only once a scheduler has them", job->id,
		      &blob, 1);
}

static bool are_results_settled(struct sim *s, const struct job *job, char why[200])
{
	struct result_source sources[STEPS_MAX];
	const uint32_t count = result_sources_list(job, sources);

	for (uint32_t i = 0; i < count; i++) {
		const char *problem =
			job->spec.replicate ? find_missing_copy(s, &sources[i]) : NULL;

		if (problem) {
			snprintf(why, 200, "step %u of job %s is not replicated: %s",
				 sources[i].attempt.step, id_text(job->id).s, problem);
			return false;
		}
		check_release(s, job, &sources[i]);
	}
	return true;
}

bool file_checks_are_settled(struct sim *s, char why[200])
{
	struct job job;

	for (uint32_t i = 0; i < s->file_checks->job_count; i++) {
		if (!truth_job(s, s->file_checks->jobs[i], &job) || job_is_array(&job))
			continue;
		if (job_state_is_ended(job.state) && !are_results_settled(s, &job, why))
			return false;
	}
	return true;
}
