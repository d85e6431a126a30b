/* The worker's entries of the problem list. */
#include <stdio.h>

#include "core/base/minmax.h"
#include "sched/shared/api/problem.h"
#include "sched/worker/internal.h"

#define CLOCK_SKEW_MAX_US  INT64_C(5000000)
#define OVERDUE_US         (3600 * SECOND_US) /* enough to transfer or pack large files */
#define SETUP_FAILURES_MIN 3u
#define SETUP_FAILURES_US  (900 * SECOND_US) /* they are forgotten after this long without another */

/* The director read its clock between the request and the grant, so no delay looks like a skew. */
void problems_compare_clocks(struct worker *w, const struct lease_grant *grant)
{
	if (grant->wall_us == 0 || grant->wall_us > INT64_MAX ||
	    !session_made_request(&w->session, grant, w->now_us))
		return;
	const int64_t at_most_us = (int64_t)w->wall_us - (int64_t)grant->wall_us;
	const int64_t at_least_us = at_most_us - (int64_t)(w->now_us - grant->sent_us);

	if (at_least_us > 0)
		w->clock_skew_us = at_least_us;
	else
		w->clock_skew_us = at_most_us < 0 ? at_most_us : 0;
}

void problems_observe_setup(struct worker *w, const struct spool_entry *entry)
{
	struct setup_failures *failures = &w->setup_failures;

	if (!entry->setup_failed) {
		/* Resolving an image's tag needs neither the job's directory nor its devices. */
		const bool has_run = !(entry->attempt.step & ATTEMPT_RESOLVES_IMAGE);

		if (has_run && entry->code == 0 && entry->owner == failures->owner)
			failures->count = 0;
		return;
	}
	if (w->now_us >= failures->latest_us + SETUP_FAILURES_US)
		failures->count = 0;
	failures->count += failures->count == 0 || !id_equal(failures->job, entry->attempt.job);
	failures->owner = entry->owner;
	failures->job = entry->attempt.job;
	failures->latest_us = w->now_us;
	snprintf(failures->reason, sizeof(failures->reason), "%s",
		 entry->reason[0] != '\0' ? entry->reason : "see its log");
}

static void list_attempts(const struct worker *w, uint64_t now_us, struct problem_list *list)
{
	const struct setup_failures *failures = &w->setup_failures;

	if (failures->count >= SETUP_FAILURES_MIN &&
	    now_us < failures->latest_us + SETUP_FAILURES_US)
		problem_add(list, PROBLEM_SETUP_FAILING, "",
			    "%u jobs could not start, such as %.8s: %s", failures->count,
			    id_text(failures->job).s, failures->reason);
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		const struct spool_entry *entry = w->spool.entries[i];

		if (!spool_entry_is_stuck(entry))
			continue;
		problem_add(list, PROBLEM_JOB_UNKILLABLE, "",
			    "%u job(s) have outlived SIGKILL, such as %.8s",
			    spool_stuck_count(&w->spool), id_text(entry->attempt.job).s);
		break;
	}
}

static uint64_t grace_period_us(const struct worker *w, const struct spool_entry *entry)
{
	struct assignment assignment;

	if (assignment_decode(buffer_bytes(&entry->assignment), &assignment) != OK)
		return w->kill_after_ms * UINT64_C(1000);
	return max_u64(assignment.kill_after_ms, w->kill_after_ms) * 1000;
}

/* NULL unless it is late. An attempt may wait for a slot for any time. */
static const char *describe_delay(const struct worker *w, const struct spool_entry *entry,
				  uint64_t now_us)
{
	const bool lacks_input =
		entry->state == SPOOL_ACCEPTED && job_files_any(&entry->input) && !entry->has_input;

	if (entry->state == SPOOL_WRITING || entry->state == SPOOL_STARTING || lacks_input)
		return now_us >= entry->accepted_us + OVERDUE_US ? "has not started" : NULL;
	if (!spool_entry_is_running(entry) || entry->is_stuck || entry->ending_us == 0 ||
	    now_us < entry->ending_us + OVERDUE_US)
		return NULL;
	if (entry->state == SPOOL_SAVING)
		return "is still saving its files";
	return now_us >= entry->ending_us + OVERDUE_US + grace_period_us(w, entry)
		       ? "was told to stop, and has not ended"
		       : NULL;
}

static void list_overdue(const struct worker *w, uint64_t now_us, struct problem_list *list)
{
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		const struct spool_entry *entry = w->spool.entries[i];
		const char *delay = describe_delay(w, entry, now_us);

		if (delay == NULL)
			continue;
		problem_add(list, PROBLEM_JOB_OVERDUE, "", "after an hour, job %.8s %s",
			    id_text(entry->attempt.job).s, delay);
		break;
	}
	moves_list_problems(w, list);
}

static void list_clock(const struct worker *w, struct problem_list *list)
{
	const int64_t size_us = w->clock_skew_us < 0 ? -w->clock_skew_us : w->clock_skew_us;

	if (w->session.attached && size_us > CLOCK_SKEW_MAX_US)
		problem_add(list, PROBLEM_CLOCK_SKEW, "", "its clock is %lld s %s the director's",
			    (long long)((size_us + 500000) / 1000000),
			    w->clock_skew_us > 0 ? "ahead of" : "behind");
}

static void list_keeper(const struct worker *w, struct problem_list *list)
{
	if (keeper_client_has_problem(w))
		problem_add(list, PROBLEM_SELF_TEST_FAILED, "", "%s", w->keeper_problem);
	if (!w->has_keeper)
		return;
	if (!w->keeper_is_outdated &&
	    (w->self_test.result == SELF_TEST_FAILED || w->self_test.result == SELF_TEST_DEGRADED))
		problem_add(list, PROBLEM_SELF_TEST_FAILED, "", "%s", w->self_test.detail);
	if (w->keeper_is_old)
		problem_add_plain(list, PROBLEM_OLD_KEEPER,
				  w->keeper_is_outdated
					  ? "it takes no new jobs: " KEEPER_OUTDATED_REASON
					  : "");
	if (w->keeper_status.is_short_of_memory)
		problem_add_plain(list, PROBLEM_MEMORY_FULL, "");
	if (!id_is_none(w->keeper_status.stuck_job))
		problem_add(list, PROBLEM_JOB_UNKILLABLE, "",
			    "job %.8s has ended, but a process of it has outlived SIGKILL",
			    id_text(w->keeper_status.stuck_job).s);
	if (!id_is_none(w->keeper_status.blocked_job))
		problem_add(list, PROBLEM_JOB_OVERDUE, "",
			    "job %.8s waits for a reader of its output, for up to an hour",
			    id_text(w->keeper_status.blocked_job).s);
	if (w->keeper_status.exposed_file[0] != '\0')
		problem_add(list, PROBLEM_ROOT_COMMAND_EXPOSED, "",
			    "%s as root, and another user can change that file",
			    w->keeper_status.exposed_file);
}

/* A full disk has its own kind, on every role. */
static void list_health(const struct worker *w, struct problem_list *list)
{
	/* ended_us is 0 before the first check, which is no problem yet. */
	if (!w->slots_withdrawn && w->health_check.problem[0] != '\0' &&
	    w->health_check.ended_us != 0)
		problem_add(list, PROBLEM_UNHEALTHY, "", "%s", w->health_check.problem);
	hooks_list_problems(&w->hooks, list);
}

void worker_list_problems(const struct worker *w, uint64_t now_us, uint64_t wall_us,
			  bool lacks_director, struct problem_list *list)
{
	if (lacks_director || !session_is_renewed(&w->session, now_us))
		outage_deadline_list_problem(w, now_us, wall_us, list);
	list_keeper(w, list);
	list_health(w, list);
	list_attempts(w, now_us, list);
	list_overdue(w, now_us, list);
	disk_problems_list(w, list);
	list_clock(w, list);
}
