/* Serves RPC_PART_SOURCE: checks a worker's report, keeps the swarms, and answers the long polls. Nothing here
 * is replicated: after a failover, the workers that still fetch report to the new director. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/files/transfer/swarm.h"

static void answer(struct transfer *t, struct swarm_member *member, struct part_source source)
{
	const struct bytes body = OUTBOX_ENCODE(t->outbox, part_source_encode, &source);

	member->is_waiting = false;
	caller_respond(&member->caller, (struct rpc_response){.body = body}, t->outbox);
}

static void remove_swarm(struct transfer *t, struct swarm *swarm)
{
	free(swarm->members);
	*swarm = t->swarms[--t->swarm_count];
}

static uint32_t count_members(const struct transfer *t)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->swarm_count; i++)
		count += t->swarms[i].count;
	return count;
}

static struct swarm *find_swarm(const struct transfer *t, const struct blob_id *root)
{
	for (uint32_t i = 0; i < t->swarm_count; i++)
		if (blob_id_equal(&t->swarms[i].root, root))
			return &t->swarms[i];
	return NULL;
}

/* Forgets idle swarms until there is room for another member of this one. */
static bool make_room(struct transfer *t, const struct blob_id *needed)
{
	while ((t->swarm_count == SWARMS_MAX && !find_swarm(t, needed)) ||
	       count_members(t) >= SWARM_MEMBERS_MAX) {
		struct swarm *oldest = t->swarms;

		for (uint32_t i = 1; i < t->swarm_count; i++)
			if (t->swarms[i].reported_us < oldest->reported_us)
				oldest = &t->swarms[i];
		if (t->now_us < oldest->reported_us + PEER_TIMEOUT_US ||
		    blob_id_equal(&oldest->root, needed))
			return false;
		remove_swarm(t, oldest);
	}
	return true;
}

/* The worker's member for this root; else one of its that has finished; else one that has expired. */
static struct swarm_member *find_member(const struct transfer *t, const struct swarm *swarm,
					struct id worker, const struct blob_id *root)
{
	struct swarm_member *finished = NULL, *expired = NULL;

	for (uint32_t i = 0; swarm && i < swarm->count; i++) {
		struct swarm_member *m = &swarm->members[i];

		if (id_equal(m->worker, worker) && blob_id_equal(&m->root, root))
			return m;
		if (id_equal(m->worker, worker) && m->is_finished)
			finished = m;
		if (t->now_us >= m->reported_us + SWARM_MEMORY_US)
			expired = m;
	}
	if (!finished && expired)
		*expired = (struct swarm_member){.worker = worker};
	return finished ? finished : expired;
}

/* Returns NULL if there is no room. */
static struct swarm_member *add_member(struct transfer *t, const struct blob_id *stored,
				       struct id worker)
{
	if (!make_room(t, stored))
		return NULL;
	struct swarm *swarm = find_swarm(t, stored);

	if (!swarm) {
		GROW(t->swarms, t->swarm_capacity, t->swarm_count + 1, 1);
		swarm = &t->swarms[t->swarm_count++];
		*swarm = (struct swarm){.root = *stored, .reported_us = t->now_us};
	}
	GROW(swarm->members, swarm->capacity, swarm->count + 1, 2);
	swarm->members[swarm->count] = (struct swarm_member){.worker = worker};
	return &swarm->members[swarm->count++];
}

/* Which parts of the stored root the reported one has. */
static bool select_parts(struct transfer *t, const struct part_report *report,
			 const struct part_list *list, struct part_set *out)
{
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	struct blob_parts own = list->parts;

	if (!blob_id_equal(&report->root, &list->root) &&
	    (element_root_build(t, report->job, &report->root, &root) != BLOB_READY ||
	     blob_parts_decode(buffer_bytes(&root), &own) != OK))
		return false;
	*out = (struct part_set){0};
	for (uint32_t i = 0; i < own.count; i++) {
		const struct blob_id id = blob_parts_at(&own, i, list->root.uid);
		const uint32_t part =
			blob_parts_find(&list->parts, bytes_of(id.hash, sizeof(id.hash)));

		if (part == list->parts.count)
			return false;
		part_set_put(out, part, true);
	}
	return true;
}

static bool take_report(struct transfer *t, const struct caller *caller,
			const struct part_report *report, const struct part_list *list)
{
	struct swarm_member *member =
		find_member(t, find_swarm(t, &list->root), caller->peer.id, &report->root);

	if (!member)
		member = add_member(t, &list->root, caller->peer.id);
	if (!member || (!blob_id_equal(&member->root, &report->root) &&
			!select_parts(t, report, list, &member->selected)))
		return false;
	if (memcmp(member->key, report->key, sizeof(member->key)) != 0) /* it has restarted */
		member->failures = 0;
	memcpy(member->key, report->key, sizeof(member->key));
	member->root = report->root;
	member->caller = *caller;
	member->is_waiting = true;
	if (!swarm_take_report(find_swarm(t, &list->root), list, member, report->states, t->now_us))
		answer(t, member, (struct part_source){.advice = PART_ALONE});
	else if (!report->has_room)
		answer(t, member, (struct part_source){.advice = PART_WAIT});
	return true;
}

/* Without a `root`, the worker is dead, and so no source either. */
static void end_fetches(struct transfer *t, struct id worker, const struct blob_id *root)
{
	for (uint32_t i = 0; i < t->swarm_count; i++) {
		struct swarm *swarm = &t->swarms[i];

		for (struct swarm_member *m = swarm->members; m < swarm->members + swarm->count;
		     m++) {
			if (!id_equal(m->worker, worker) ||
			    (root && !blob_id_equal(&m->root, root)))
				continue;
			swarm_end_fetches(swarm, m);
			if (!root)
				m->failures = SOURCE_FAILURES_MAX;
		}
	}
}

void tracker_serve(struct transfer *t, const struct caller *caller, struct bytes arguments)
{
	struct part_report report;
	struct blob_id stored;
	struct job_files files;

	if (part_report_decode(arguments, &report) != OK) {
		caller_refuse(caller, EXIT_USAGE, "cannot decode the report of parts", t->outbox);
		return;
	}
	if (!t->config.map || caller->purpose == PURPOSE_LOCAL ||
	    !references_of_assignment(t->config.map, caller->peer.id, report.job, &files,
				      &stored) ||
	    !blob_id_equal(&files.upload, &report.root)) {
		end_fetches(t, caller->peer.id, &report.root);
		caller_refuse(caller, EXIT_DENIED, "no job on that node needs the file", t->outbox);
		return;
	}
	const struct part_list *list = part_list_find(t, &stored);

	if (!t->config.shares_parts || !list || list->parts.count == 0 ||
	    !take_report(t, caller, &report, list))
		caller_refuse(caller, EXIT_NO_DIRECTOR, "fetch the upload from the schedulers",
			      t->outbox);
}

void tracker_step(struct transfer *t, const struct event *event)
{
	if (event->kind == EVENT_NOTIFICATION && event->notification.kind == NOTIFY_MEMBER &&
	    event->notification.member.state >= MEMBER_DEAD)
		end_fetches(t, event->notification.member.info->id, NULL);
}

/* The members take turns in being first. */
static void serve_waiting(struct transfer *t, struct swarm *swarm)
{
	const struct part_list *list = part_list_find(t, &swarm->root);
	const uint32_t first = swarm->next_served;
	struct part_source source;

	swarm_survey(swarm, t->now_us);
	for (uint32_t i = 0; list && i < swarm->count; i++) {
		const uint32_t position = (first + i) % swarm->count;
		struct swarm_member *member = &swarm->members[position];

		if (!member->is_waiting || !swarm_assign(swarm, list, member, t->now_us, &source))
			continue;
		answer(t, member, source);
		swarm->next_served = position + 1;
		swarm_survey(swarm, t->now_us);
	}
}

/* The next report of each of these members also brings overdue transfers to notice. */
static uint64_t end_polls(struct transfer *t, struct swarm *swarm)
{
	uint64_t due_us = swarm->reported_us + SWARM_MEMORY_US;

	for (struct swarm_member *m = swarm->members; m < swarm->members + swarm->count; m++) {
		if (m->is_waiting && t->now_us >= m->reported_us + POLL_US)
			answer(t, m, (struct part_source){.advice = PART_WAIT});
		else if (m->is_waiting)
			due_us = min_u64(due_us, m->reported_us + POLL_US);
	}
	return due_us;
}

void tracker_turn(struct transfer *t)
{
	for (uint32_t i = t->swarm_count; i-- > 0;) {
		struct swarm *swarm = &t->swarms[i];

		if (!swarm->has_news && t->now_us < swarm->due_us)
			continue;
		if (swarm->has_news)
			serve_waiting(t, swarm);
		swarm->has_news = false;
		swarm->due_us = end_polls(t, swarm);
		if (t->now_us >= swarm->reported_us + SWARM_MEMORY_US)
			remove_swarm(t, swarm);
	}
}

uint64_t tracker_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (uint32_t i = 0; i < t->swarm_count; i++)
		due_us = min_u64(due_us, t->swarms[i].has_news ? t->now_us : t->swarms[i].due_us);
	return due_us;
}

void tracker_fini(struct transfer *t)
{
	while (t->swarm_count > 0)
		remove_swarm(t, t->swarms);
	free(t->swarms);
}
