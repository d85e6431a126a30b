/* Matches the workers that lack parts with sources that have a free place. */
#include "sched/files/transfer/swarm.h"

#include <sys/param.h>

#include "core/base/grow.h"

static bool can_serve(const struct swarm_member *member, uint64_t now_us)
{
	return member->failures < SOURCE_FAILURES_MAX &&
	       now_us < member->reported_us + SWARM_MEMORY_US;
}

/* Whether what it wants and fetches is still likely to be true. */
static bool is_current(const struct swarm_member *member, uint64_t now_us)
{
	return now_us < member->reported_us + PEER_TIMEOUT_US;
}

static bool has_free_place(const struct swarm_member *member, uint64_t now_us)
{
	return can_serve(member, now_us) && member->sending < WORKER_SENDS_MAX;
}

/* --- Reports --- */

/* Returns false if the transfer is over. */
static bool update_transfer(struct swarm *swarm, const struct part_list *list,
			    struct swarm_member *reader, struct swarm_transfer *transfer,
			    enum part_state state, uint64_t now_us)
{
	struct swarm_member *source =
		transfer->source == SOURCE_SCHEDULERS ? NULL : &swarm->members[transfer->source];
	const uint64_t size = part_list_member(list, transfer->part).size;
	const double rate = (double)size / (double)(now_us - transfer->started_us + 1);

	/* The time of a small part is mostly latency. */
	if (state == PART_HELD && transfer->has_begun && size >= FILE_CHUNK_MAX) {
		swarm->best_rate = MAX(swarm->best_rate, rate);
		reader->best_rate = MAX(reader->best_rate, rate);
	}
	transfer->has_begun = true;
	if (source && state == PART_HELD)
		source->failures = 0;
	else if (source && state == PART_REFETCHING)
		source->failures++;
	return state == PART_FETCHING;
}

static bool find_exclusive(const struct swarm *swarm, struct swarm_member *member, uint64_t now_us)
{
	struct part_set others = {0}, common;

	for (const struct swarm_member *m = swarm->members; m < swarm->members + swarm->count;
	     m++) {
		if (id_equal(m->worker, member->worker) || !can_serve(m, now_us))
			continue;
		part_set_add_all(&others, &m->held);
		if (is_current(m, now_us)) {
			part_set_add_all(&others, &m->wanted);
			part_set_add_all(&others, &m->fetching);
		}
	}
	(void)part_set_subtract(&member->wanted, &others, &member->exclusive);
	return part_set_intersect(&member->wanted, &others, &common);
}

bool swarm_take_report(struct swarm *swarm, const struct part_list *list,
		       struct swarm_member *member, struct bytes states, uint64_t now_us)
{
	uint8_t by_part[BLOB_PARTS_MAX] = {PART_UNAVAILABLE};
	size_t next = 0;

	member->is_finished = true;
	for (uint32_t part = 0; part < list->parts.count; part++) {
		const bool is_selected = part_set_has(&member->selected, part) && next < states.len;
		const uint8_t state = is_selected ? states.data[next++] : PART_UNAVAILABLE;
		const bool is_fetching = state == PART_FETCHING || state == PART_REFETCHING;

		by_part[part] = state;
		part_set_put(&member->wanted, part, state == PART_WANTED);
		part_set_put(&member->fetching, part, is_fetching);
		if (is_selected) /* it still has the parts of its earlier roots */
			part_set_put(&member->held, part, state == PART_HELD);
		member->is_finished = member->is_finished && state != PART_WANTED && !is_fetching;
	}
	for (uint32_t i = member->transfer_count; i-- > 0;) {
		struct swarm_transfer *transfer = &member->transfers[i];

		if (!update_transfer(swarm, list, member, transfer, by_part[transfer->part],
				     now_us))
			REMOVE_AT(member->transfers, member->transfer_count, i);
	}
	member->reported_us = swarm->reported_us = now_us;
	swarm->has_news = true;
	return find_exclusive(swarm, member, now_us);
}

void swarm_end_fetches(struct swarm *swarm, struct swarm_member *member)
{
	member->wanted = member->fetching = (struct part_set){0};
	member->transfer_count = 0;
	member->is_waiting = false;
	member->is_finished = swarm->has_news = true;
}

/* --- Choices --- */

/* A transfer that is overdue gives up its place, so that a slow reader keeps no one waiting. */
static void count_transfers(struct swarm *swarm, uint64_t now_us)
{
	swarm->scheduler_transfers = 0;
	for (uint32_t i = 0; i < swarm->count; i++)
		swarm->members[i].sending = 0;
	for (const struct swarm_member *m = swarm->members; m < swarm->members + swarm->count;
	     m++) {
		for (uint32_t i = 0; i < m->transfer_count; i++) {
			const struct swarm_transfer *transfer = &m->transfers[i];

			if (now_us >= transfer->started_us + transfer->limit_us)
				continue;
			if (transfer->source == SOURCE_SCHEDULERS)
				swarm->scheduler_transfers++;
			else
				swarm->members[transfer->source].sending++;
		}
	}
}

void swarm_survey(struct swarm *swarm, uint64_t now_us)
{
	count_transfers(swarm, now_us);
	swarm->spread = swarm->offered = (struct part_set){0};
	for (const struct swarm_member *m = swarm->members; m < swarm->members + swarm->count;
	     m++) {
		if (!can_serve(m, now_us))
			continue;
		part_set_add_all(&swarm->spread, &m->held);
		if (is_current(m, now_us))
			part_set_add_all(&swarm->spread, &m->fetching);
		if (has_free_place(m, now_us))
			part_set_add_all(&swarm->offered, &m->held);
	}
}

static uint32_t count_copies(const struct swarm *swarm, uint32_t part)
{
	uint32_t copies = 0;

	for (const struct swarm_member *m = swarm->members; m < swarm->members + swarm->count; m++)
		copies += part_set_has(&m->held, part) || part_set_has(&m->fetching, part);
	return copies;
}

/* Among the first few, because a job's files are unpacked in order while they arrive. */
static uint32_t find_rarest(const struct swarm *swarm, const struct part_list *list,
			    const struct part_set *parts)
{
	uint32_t rarest = 0, fewest = UINT32_MAX, compared = 0;

	for (uint32_t i = 0; i < list->parts.count && compared < RAREST_WINDOW && fewest > 0; i++) {
		if (!part_set_has(parts, list->order[i]))
			continue;
		const uint32_t copies = count_copies(swarm, list->order[i]);

		compared++;
		if (copies < fewest) {
			fewest = copies;
			rarest = list->order[i];
		}
	}
	return rarest;
}

/* The least busy. NULL if there is none. */
static const struct swarm_member *find_holder(const struct swarm *swarm, uint32_t part,
					      struct id reader, uint64_t now_us)
{
	const struct swarm_member *best = NULL;

	for (const struct swarm_member *m = swarm->members; m < swarm->members + swarm->count; m++)
		if (part_set_has(&m->held, part) && has_free_place(m, now_us) &&
		    !id_equal(m->worker, reader) && (!best || m->sending < best->sending))
			best = m;
	return best;
}

/* An average would let many slow workers keep the fast ones waiting. */
static uint64_t time_limit_us(double best_rate, uint64_t size)
{
	const double best_us = best_rate > 0 ? (double)size / best_rate : 0;

	return SLOWDOWN_MAX *
	       (SECOND_US + (best_us < SWARM_MEMORY_US ? (uint64_t)best_us : SWARM_MEMORY_US));
}

/* The reader's own link may be slower than the best one, which must not count against its sources. */
static double expected_rate(const struct swarm *swarm, const struct swarm_member *reader)
{
	if (reader->best_rate > 0)
		return reader->best_rate;
	return swarm->best_rate > 0 ? MIN(swarm->best_rate, UNMEASURED_RATE) : UNMEASURED_RATE;
}

static struct part_source begin_fetch(struct swarm_member *member, uint32_t part)
{
	part_set_put(&member->fetching, part, true);
	part_set_put(&member->wanted, part, false);
	return (struct part_source){.advice = PART_FROM_SCHEDULER,
				    .part = part_set_rank(&member->selected, part)};
}

/* `holder` is NULL for the schedulers. */
static struct part_source begin_transfer(const struct swarm *swarm, const struct part_list *list,
					 struct swarm_member *member, uint32_t part,
					 const struct swarm_member *holder, uint64_t now_us)
{
	const struct blob_id id = part_list_member(list, part);
	struct part_source source = begin_fetch(member, part);

	source.time_limit_us = time_limit_us(expected_rate(swarm, member), id.size);
	member->transfers[member->transfer_count++] = (struct swarm_transfer){
		.part = part,
		.source = holder ? (uint32_t)(holder - swarm->members) : SOURCE_SCHEDULERS,
		.started_us = now_us,
		.limit_us = time_limit_us(swarm->best_rate, id.size)};
	if (holder) {
		source.advice = PART_FROM_WORKER;
		source.worker = holder->worker;
		source.ticket = part_ticket(holder->key, member->worker, &id);
	}
	return source;
}

bool swarm_assign(struct swarm *swarm, const struct part_list *list, struct swarm_member *member,
		  uint64_t now_us, struct part_source *out)
{
	const bool can_use_schedulers = swarm->scheduler_transfers < SCHEDULER_SENDS_MAX;
	const struct swarm_member *holder = NULL;
	struct part_set parts;
	uint32_t part = 0;

	if (part_set_intersect(&member->wanted, &member->exclusive, &parts)) {
		*out = begin_fetch(member, find_rarest(swarm, list, &parts));
		return true;
	}
	if (member->transfer_count == PART_FETCHES_MAX)
		return false;
	if (can_use_schedulers && part_set_subtract(&member->wanted, &swarm->spread, &parts)) {
		*out = begin_transfer(swarm, list, member, find_rarest(swarm, list, &parts), NULL,
				      now_us);
		return true;
	}
	if (part_set_intersect(&member->wanted, &swarm->offered, &parts)) {
		part = find_rarest(swarm, list, &parts);
		holder = find_holder(swarm, part, member->worker, now_us);
	}
	if (!holder && !can_use_schedulers)
		return false;
	*out = begin_transfer(swarm, list, member,
			      holder ? part : find_rarest(swarm, list, &member->wanted), holder,
			      now_us);
	return true;
}
