/* Decides the next states of a rolling reboot. */
#include "sched/director/model/reboot_plan.h"

#include <stdlib.h>

#include "core/base/must.h"

struct plan {
	struct reboot_candidate *workers;
	uint32_t count;
	uint32_t out_count; /* draining or restarting */
	bool is_store_member_out;
};

/* Whether draining it could hold up the others for ever. */
static bool must_not_drain(const struct reboot_candidate *w)
{
	return w->is_absent || w->when_idle || w->has_booted || w->has_uncopied_input;
}

/* Rules 1 and 2. Returns whether anything has changed. */
static bool settle(struct reboot_candidate *workers, uint32_t count)
{
	bool has_changed = false, has_failure = false;

	for (struct reboot_candidate *w = workers; w < workers + count; w++) {
		const enum reboot_state before = w->state;

		if (w->has_booted && w->is_healthy)
			w->state = REBOOT_DONE;
		else if (w->state == REBOOT_RESTARTING && w->has_failed)
			w->state = REBOOT_FAILED;
		has_changed |= w->state != before;
		has_failure |= w->state != before && w->state == REBOOT_FAILED;
	}
	for (struct reboot_candidate *w = workers; w < workers + count; w++) {
		if (has_failure && (w->state == REBOOT_QUEUED || w->state == REBOOT_DRAINING)) {
			w->state = REBOOT_STOPPED;
		} else if (w->state == REBOOT_DRAINING && must_not_drain(w)) {
			w->state = REBOOT_QUEUED;
			has_changed = true;
		}
	}
	return has_changed;
}

static bool may_leave_service(const struct plan *plan, const struct reboot_candidate *w)
{
	if (!w->is_connected || w->has_booted || w->has_uncopied_input)
		return false;
	return w->duty == DUTY_NONE || (w->duty == DUTY_SPARE && !plan->is_store_member_out);
}

static void restart(struct plan *plan, struct reboot_candidate *w)
{
	w->state = REBOOT_RESTARTING;
	plan->is_store_member_out |= w->duty != DUTY_NONE;
}

/* The director comes last among equals, so that the role moves as seldom as possible. */
static int compare_turns(const void *left, const void *right)
{
	const struct reboot_candidate *a = *(struct reboot_candidate *const *)left;
	const struct reboot_candidate *b = *(struct reboot_candidate *const *)right;

	if (a->job_count != b->job_count)
		return a->job_count < b->job_count ? -1 : 1;
	if (a->is_director != b->is_director)
		return a->is_director ? 1 : -1;
	return (a > b) - (a < b);
}

/* Return the draining worker with the most jobs to service. False if none is draining. */
static bool take_turn_back(struct plan *plan)
{
	struct reboot_candidate *busiest = NULL;

	for (struct reboot_candidate *w = plan->workers; w < plan->workers + plan->count; w++)
		if (w->state == REBOOT_DRAINING && (!busiest || w->job_count > busiest->job_count))
			busiest = w;
	if (!busiest)
		return false;
	busiest->state = REBOOT_QUEUED;
	plan->out_count--;
	return true;
}

/* `queue` has the idle workers first, so none that starts to drain here loses its turn again. */
static void give_turns(struct plan *plan, struct reboot_candidate **queue, uint32_t queue_count)
{
	bool may_take_back = true;

	for (uint32_t i = 0; i < queue_count; i++) {
		struct reboot_candidate *w = queue[i];
		const bool is_idle = w->job_count == 0;

		if (!may_leave_service(plan, w) || (!is_idle && w->when_idle))
			continue;
		if (is_idle && may_take_back && plan->out_count == w->parallel)
			may_take_back = take_turn_back(plan);
		if (plan->out_count >= w->parallel)
			continue;
		plan->out_count++;
		if (is_idle)
			restart(plan, w);
		else
			w->state = REBOOT_DRAINING;
	}
}

void reboot_plan(struct reboot_candidate *workers, uint32_t count)
{
	struct plan plan = {.workers = workers, .count = count};
	uint32_t queue_count = 0;

	if (count == 0 || settle(workers, count))
		return;
	struct reboot_candidate **queue = must_calloc(count, sizeof(struct reboot_candidate *));

	for (struct reboot_candidate *w = workers; w < workers + count; w++) {
		plan.out_count += w->state == REBOOT_DRAINING || w->state == REBOOT_RESTARTING;
		plan.is_store_member_out |= w->state == REBOOT_RESTARTING && w->duty != DUTY_NONE;
		if (w->state == REBOOT_QUEUED)
			queue[queue_count++] = w;
	}
	for (struct reboot_candidate *w = workers; w < workers + count; w++)
		if (w->state == REBOOT_DRAINING && w->job_count == 0 && may_leave_service(&plan, w))
			restart(&plan, w);
	qsort(queue, queue_count, sizeof(struct reboot_candidate *), compare_turns);
	give_turns(&plan, queue, queue_count);
	free(queue);
}
