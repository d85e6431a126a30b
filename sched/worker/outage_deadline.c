/* Follows the terms of the lease, and reports when they end. */
#include "sched/worker/outage_deadline.h"

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/proto/messages/attempt_lease.h"
#include "sched/worker/internal.h"

#define ONE_SECOND_US UINT64_C(1000000)

void outage_deadline_apply_terms(struct worker *w, const struct lease_terms *terms,
				 uint64_t from_us)
{
	struct bytes graces = terms->graces;
	struct attempt_grace grace;

	if (terms->extension_serial != 0 && terms->extension_ms == 0)
		for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++)
			w->spool.entries[i]->outage.extended_until_us = 0;
	while (attempt_graces_next(&graces, &grace)) {
		struct spool_entry *entry = spool_find(&w->spool, grace.attempt);

		if (entry == NULL)
			continue;
		entry->outage.grace_until_us = max_u64(entry->outage.grace_until_us,
						       from_us + grace.grace_ms * UINT64_C(1000));
		if (terms->extension_ms > 0)
			entry->outage.extended_until_us =
				from_us + attempt_lease_extension_us(entry->own_lease, terms);
	}
}

/* When it gets SIGTERM: UINT64_MAX for never, and 0 if an outdated keeper has not said. */
static uint64_t stop_time_us(const struct worker *w, const struct spool_entry *entry)
{
	const struct outage_deadline *outage = &entry->outage;
	uint32_t kill_after_ms = w->kill_after_ms;
	struct assignment assignment;

	if (assignment_decode(buffer_bytes(&entry->assignment), &assignment) == OK) {
		if (assignment.on_lost == ON_LOST_HOLD)
			return UINT64_MAX;
		if (assignment.kill_after_ms > 0)
			kill_after_ms = assignment.kill_after_ms;
	}
	if (outage->listed_us == UINT64_MAX || w->session.lease_expires_us == 0)
		return outage->listed_us;
	const struct attempt_lease lease = {.own = entry->own_lease,
					    .renewed_us = w->held_terms.sent_us,
					    .worker_expires_us = w->session.lease_expires_us,
					    .worker_lease_ms = w->session.lease_ms,
					    .grace_until_us = outage->grace_until_us,
					    .extended_until_us = outage->extended_until_us};

	return attempt_lease_sigterm_us(lease, kill_after_ms);
}

/* In whole seconds, so that the entry stays the same from one check to the next. */
static uint64_t to_wall_us(uint64_t time_us, uint64_t now_us, uint64_t wall_us)
{
	return (wall_us - now_us + time_us) / ONE_SECOND_US * ONE_SECOND_US;
}

void outage_deadline_list_problem(const struct worker *w, uint64_t now_us, uint64_t wall_us,
				  struct problem_list *list)
{
	uint64_t first_us = UINT64_MAX, last_us = 0;
	uint32_t count = 0;
	char first[96] = "";

	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		const struct spool_entry *entry = w->spool.entries[i];
		const uint64_t stop_us =
			spool_entry_is_running(entry) ? stop_time_us(w, entry) : UINT64_MAX;

		if (stop_us == UINT64_MAX)
			continue;
		count++;
		first_us = min_u64(first_us, stop_us);
		last_us = max_u64(last_us, stop_us);
	}
	if (count == 0)
		return;
	if (first_us == 0) {
		problem_add(
			list, PROBLEM_JOBS_AT_RISK, "",
			"no director renews the lease of %u running job(s); the old keeper does "
			"not say when it ends",
			count);
		return;
	}
	first_us = to_wall_us(first_us, now_us, wall_us);
	last_us = to_wall_us(last_us, now_us, wall_us);
	if (last_us > first_us)
		text_append(first, sizeof(first), "the last until %s, the first ",
			    text_time(last_us).s);
	problem_add(list, PROBLEM_JOBS_AT_RISK, "",
		    "no director renews the lease: %u running job(s) survive %suntil %s", count,
		    first, text_time(first_us).s)
		->deadline_us = first_us;
}
