/* Notices processes that outlive SIGKILL although their job's first process has ended, so that the job
 * holds no slot. Their process group tells, whichever account they have. */
#include <errno.h>
#include <signal.h>

#include "sched/worker/keeper/os/children_internal.h"

#define CHECK_INTERVAL_US SECOND_US /* too short for the group's number to be used again */

static bool has_members(pid_t group)
{
	return kill(-group, 0) == 0 || errno != ESRCH;
}

void children_watch_survivors(struct children *c, const struct child *child, uint64_t now_us)
{
	struct survivors *s = &c->survivors;

	if (s->count == SURVIVORS_MAX || !has_members(child->tree.leader))
		return;
	if (s->count == 0)
		s->next_check_us = now_us + CHECK_INTERVAL_US;
	s->items[s->count++] = (struct survivor){child->tree.leader, child->attempt.job, now_us};
}

uint64_t children_survivors_due_us(const struct children *c)
{
	return c->survivors.count > 0 ? c->survivors.next_check_us : UINT64_MAX;
}

void children_check_survivors(struct children *c, uint64_t now_us)
{
	struct survivors *s = &c->survivors;
	uint32_t kept = 0;

	if (now_us < children_survivors_due_us(c))
		return;
	for (uint32_t i = 0; i < s->count; i++)
		if (has_members(s->items[i].group))
			s->items[kept++] = s->items[i];
	s->count = kept;
	s->next_check_us = now_us + CHECK_INTERVAL_US;
	s->stuck_job = kept > 0 && now_us >= s->items[0].since_us + STUCK_AFTER_US ? s->items[0].job
										   : id_none;
}
