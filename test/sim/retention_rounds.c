/* One owner runs an array that does not fit the quotas, and follows the advice in its reason: fetch
 * or delete, then retry. The state is small, so the array's records can fill it, and released ones
 * leave the history. Each element is a job of the model. */
#include "test/sim/retention_rounds.h"

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/director/control/context.h"
#include "test/sim/retention_checks.h"

#define ELEMENT_COUNT     28u
#define SMALL_STATE       (512u << 10)
#define VARIABLE_SIZE_MIN (12u << 10)
#define VARIABLE_SIZE_MAX (48u << 10)
#define OTHER_UID         (FIRST_UID + 1)
/* Runs for 200 ms. */
#define COMMAND                                                                                    \
	BYTES("\x92\xa4work\xa3"                                                                   \
	      "200")

struct rounds {
	struct id array;
	int ended_count; /* elements; they run in order */
};

/* No setting gives the size of the state, so a restart forgets it. */
static void pass_time(struct sim *s, uint64_t duration_us)
{
	for (uint32_t i = 0; i < SCHEDULERS; i++)
		if (s->host[i].node && s->host[i].node->director)
			s->host[i].node->director->config.state_max = SMALL_STATE;
	history_pass_time(s, duration_us);
}

static struct id submit_array(struct sim *s)
{
	static char variable[VARIABLE_SIZE_MAX + 1];
	const size_t len = rng_between(&history.rng, VARIABLE_SIZE_MIN, VARIABLE_SIZE_MAX);
	AUTO_BUFFER env = BUFFER_INIT(JOB_SIZE_MAX);

	memset(variable, 'x', len);
	variable[1] = '=';
	variable[len] = '\0';
	must_ok(string_array_encode((const char *const[]){variable}, 1, &env));
	return retention_client_submit(
		s, FIRST_UID,
		(struct job_spec){
			.command = COMMAND,
			.env = buffer_bytes(&env),
			.on_lost = ON_LOST_RESTART,
			.exec_options.files.download = BYTES("f\n"),
			.array = {
				.first = 1, .last = ELEMENT_COUNT, .step = 1, .max_parallel = 1}});
}

/* Returns false if the job has not ended in time. */
static bool await_end(struct sim *s, struct id id, struct job *record)
{
	const uint64_t deadline_us = s->now_us + GRACE_US;

	while (!s->broken && s->now_us < deadline_us) {
		pass_time(s, SECOND_US);
		if (truth_job(s, id, record) && job_state_is_ended(record->state))
			return true;
	}
	return false;
}

static void record_new_elements(struct sim *s, struct rounds *r)
{
	const int earlier_count = r->ended_count;
	struct job element;

	while (truth_job(s, job_array_element_id(r->array, (uint32_t)r->ended_count + 1),
			 &element)) {
		model_end(model_submit(FIRST_UID, false, MODEL_NO_INPUT, false), MODEL_SUCCEEDED,
			  (double)s->now_us / SECOND_US);
		r->ended_count++;
	}
	if (r->ended_count == earlier_count)
		sim_break(s, "each round of an array runs some elements", "after %d",
			  earlier_count);
}

/* The array leaves room on the workers, because only one of its elements runs at a time. */
static void check_other_owner_runs(struct sim *s)
{
	const struct id id = retention_client_submit(
		s, OTHER_UID,
		(struct job_spec){.command = COMMAND, .exec_options.files.download = BYTES("f\n")});
	struct job record;

	if (!await_end(s, id, &record))
		sim_break(s, "one owner's results do not make another's jobs wait", "job %s",
			  id_text(id).s);
	else if (retention_client_download(s, OTHER_UID, id, 1, DOWNLOAD_CONFIRMED) !=
		 DOWNLOAD_COMPLETE)
		sim_break(s, "needed results can be fetched", "job %s", id_text(id).s);
}

static void fetch_round(struct sim *s, const struct rounds *r)
{
	struct array_download download = {0};

	if (retention_client_download_array(s, FIRST_UID, r->array, &download) != DOWNLOAD_COMPLETE)
		sim_break(s, "an array can be fetched in rounds", "with %d elements",
			  r->ended_count);
	if (download.fetched_count + download.released_count != (uint32_t)r->ended_count)
		sim_break(s, "a download has each element, or says that it is released",
			  "%u and %u of %d", download.fetched_count, download.released_count,
			  r->ended_count);
	for (int number = 0; number < r->ended_count; number++) {
		if (history_verdict(s, number) == MODEL_NEEDED &&
		    !(download.fetched_indexes & UINT64_C(1) << (number + 1)))
			sim_break(s, "needed results can be fetched", "element %d", number + 1);
		model_download(number, FIRST_UID, true);
	}
}

static void delete_round(struct sim *s, const struct rounds *r)
{
	if (!retention_client_delete(s, FIRST_UID, r->array))
		sim_break(s, "an owner can delete results", "with %d elements", r->ended_count);
	for (int number = 0; number < r->ended_count; number++)
		model_delete(number);
}

static void restart_director(struct sim *s)
{
	struct host *director = check_director(s);

	if (!director)
		return;
	host_kill(s, director);
	host_start(s, director);
	pass_time(s, 20 * SECOND_US);
}

static bool has_full_records(struct sim *s)
{
	const struct host *director = check_director(s);

	return director && director->node->director->workers.full_record_count > 0;
}

void retention_rounds_run(struct sim *s)
{
	struct job array;

	pass_time(s, 0);
	struct rounds r = {.array = submit_array(s)};

	while (!s->broken) {
		if (!await_end(s, r.array, &array)) {
			sim_break(s, "an array that would block itself fails", "after %d elements",
				  r.ended_count);
			return;
		}
		const bool has_pruned = array.progress.succeeded > 0;
		const bool is_last = job_succeeded(&array);

		record_new_elements(s, &r);
		events_seen[SEEN_ROUND]++;
		events_seen[SEEN_ROUND_FILLED_STATE] += has_full_records(s);
		check_other_owner_runs(s);
		if (rng_below(&history.rng, 3) == 0)
			restart_director(s);
		if (!is_last && rng_below(&history.rng, 4) == 0) {
			delete_round(s, &r);
		} else {
			fetch_round(s, &r);
			events_seen[SEEN_ROUND_AFTER_PRUNING] += has_pruned;
		}
		if (is_last)
			return;
		if (!retention_client_act(s, FIRST_UID, r.array, JOB_ACTION_RETRY))
			sim_break(s, "a blocked array can be retried", "after %d elements",
				  r.ended_count);
	}
}
