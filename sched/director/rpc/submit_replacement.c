/* Looks for a worker as if the job that is being replaced had ended. */
#include "sched/director/rpc/submit_replacement.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sched/director/control/context.h"
#include "sched/director/control/jobs/always_jobs.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/placement/always_limits.h"

/* Among the owner's jobs of one name. Each may be NULL. */
struct predecessors {
	/* It has the attempt or keeps room for the next, and may be cancelling already. */
	const struct job_entry *holder;
	const struct job_entry *at_risk; /* it runs on, or starts once the holder has ended */
	const struct job_entry *newest;
};

static struct predecessors find_predecessors(const struct director *d, const char *name,
					     const struct principal *caller)
{
	const struct owner owner = owner_of_caller(d->map, caller);
	struct predecessors found = {0};
	const struct job_entry *entry;
	uint32_t position = 0;
	struct job job;

	while ((entry = always_jobs_next_named(d, owner.key, name, &position, &job))) {
		if (!always_limits_find_successor(&d->jobs, entry))
			found.newest = entry;
		if (always_limits_is_active(entry))
			found.holder = entry;
		if (entry->state == JOB_PENDING ||
		    (entry->worker && entry->state != JOB_CANCELLING))
			found.at_risk = entry;
	}
	return found;
}

static void describe_lack_of_room(const struct director *d, const struct job_flow *flow,
				  const struct worker_entry *without_room,
				  char out[REASON_TEXT_MAX])
{
	const struct placement_requirements req = placement_flow_requirements(&d->workers, flow);
	char name[NAME_MAX_LEN + 1], text[REASON_TEXT_MAX];

	if (without_room)
		snprintf(out, REASON_TEXT_MAX,
			 "no worker has room; on %.32s, too little is free, and a replacement "
			 "preempts nothing",
			 worker_entry_name(without_room, name));
	else
		snprintf(out, REASON_TEXT_MAX, "%s",
			 placement_pending_reason(&d->workers, &req, text));
}

static void describe_excess(const struct always_excess *excess, char text[REASON_TEXT_MAX])
{
	const struct limit_excess *owner = &excess->owner;

	if (owner->bound != BOUND_NONE)
		snprintf(text, REASON_TEXT_MAX,
			 "your jobs with `always` would exceed the limit %.27s=%.16s: see `witan "
			 "limit show`",
			 owner->name, limit_text(owner->unit, owner->limit).s);
	else
		snprintf(text, REASON_TEXT_MAX, "group %s is at its limit of active jobs: %u",
			 excess->group->name, excess->group->record.max_active);
}

struct verdict {
	bool fits_limits;
	const struct worker_entry *room;
	char obstacle[REASON_TEXT_MAX]; /* if it has no room */
};

static struct verdict check_start(struct director *d, const struct job_spec *spec,
				  const struct principal *caller, const struct predecessors *old,
				  struct kept_rooms rooms)
{
	struct job job = {.spec = *spec, .uid = caller->uid, .submitted_us = txn_time(d)};

	memcpy(job.owner, caller->name, sizeof(job.owner));
	memcpy(job.account, caller->account, sizeof(job.account));
	struct job_flow *flow = job_index_ref_flow(&d->jobs, &job);
	const struct always_excess excess =
		always_limits_check_replacement(&d->jobs, flow, old->newest, old->holder);
	struct verdict verdict = {.fits_limits = always_excess_is_none(&excess)};

	if (verdict.fits_limits) {
		const struct room_search found =
			kept_room_find_for_replacement(&d->jobs, rooms, flow, old->newest);

		verdict.room = found.worker;
		if (!verdict.room)
			describe_lack_of_room(d, flow, found.without_room, verdict.obstacle);
	} else {
		describe_excess(&excess, verdict.obstacle);
	}
	fair_queue_unref_flow(&d->jobs.fair_queue, flow);
	return verdict;
}

struct replacement_preview submit_replacement_describe(struct director *d,
						       const struct job_spec *spec,
						       const struct principal *caller,
						       struct kept_rooms rooms, char *out,
						       size_t size)
{
	const struct predecessors old = find_predecessors(d, spec->name, caller);

	if (!old.newest)
		return (struct replacement_preview){0};
	const struct verdict verdict = check_start(d, spec, caller, &old, rooms);
	const struct id_text id = id_text(old.newest->id);

	if (verdict.room)
		snprintf(out, size, "if it differs from job %.8s, it would replace that", id.s);
	else if (old.at_risk)
		snprintf(out, size, "as a change of job %.8s, it would be refused: %s", id.s,
			 verdict.obstacle);
	else
		snprintf(out, size, "it would replace job %.8s, and wait: %s", id.s,
			 verdict.obstacle);
	return (struct replacement_preview){.replaced = old.newest, .room = verdict.room};
}

bool submit_replacement_admit(struct director *d, struct submit_request *submit,
			      const struct reply_target *reply)
{
	const struct predecessors old = find_predecessors(d, submit->spec.name, &reply->caller);
	char message[RPC_ERROR_MAX];

	if (!old.newest)
		return true;
	struct kept_rooms rooms;

	rooms.count = kept_room_list(&d->jobs, &rooms.items);
	const struct verdict verdict = check_start(d, &submit->spec, &reply->caller, &old, rooms);

	free(rooms.items);
	submit->always.inherits_place = verdict.fits_limits && always_limits_has_place(old.newest);
	submit->always.room = verdict.room ? verdict.room->id : id_none;
	if (verdict.room || !old.at_risk)
		return true;
	/* A worker may have reported or attached before gossip has brought its labels. */
	if (!announce_wait_has_ended(d)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_WORKERS_AWAITED);
		return false;
	}
	const struct id_text id = id_text(old.at_risk->id);

	snprintf(message, sizeof(message),
		 "the changed job could not start: %s. Job %.8s stays; to replace it anyway, run "
		 "`witan job cancel %.8s` first",
		 verdict.obstacle, id.s, id.s);
	reply_conflict(d, reply, message);
	return false;
}
