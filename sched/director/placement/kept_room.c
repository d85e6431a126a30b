/* Finds the jobs with `always` that keep room while they do not run. */
#include "sched/director/placement/kept_room.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "core/base/must.h"
#include "sched/director/model/window_table.h"
#include "sched/director/model/worker_group.h"
#include "sched/director/placement/always_limits.h"
#include "sched/director/placement/fit.h"

struct claim {
	struct job_entry *job;
	const struct worker_entry *worker; /* NULL while it has no room */
	struct job_size size;
	struct resource_set named; /* for `size` */
	bool has_lost_room;
	bool is_covered;        /* it needs nothing but what the old program there still holds */
	LIST_ENTRY(claim) link; /* among those on `worker` */
};

LIST_HEAD(claim_list, claim);

struct claims {
	const struct job_index *index;
	struct claim *items;
	uint32_t count;
	struct claim_list *by_worker;
};

static bool may_keep_room(const struct job_index *index, const struct job_entry *entry)
{
	const bool is_about_to_run = entry->state == JOB_PENDING || entry->state == JOB_QUEUED ||
				     entry->state == JOB_SCHEDULED;

	return is_about_to_run && always_limits_keeps_place(index, entry);
}

bool kept_room_exists(const struct job_index *index)
{
	for (uint32_t i = 0; i < index->always.count; i++)
		if (may_keep_room(index, index->always.entries[i]))
			return true;
	return false;
}

/* --- What a worker has left --- */

struct usage {
	const struct worker_entry *worker;
	struct room free;
	uint32_t job_count, always_count;
	bool has_job_alone;
};

static void add_job(struct usage *usage, const struct job_size *size)
{
	room_subtract(&usage->free, &usage->worker->capacity, size);
	usage->job_count++;
	usage->always_count += size->is_always;
	usage->has_job_alone |= job_size_runs_alone(size, &usage->worker->capacity);
}

/* `newest` is the latest job of that name. */
static bool has_name_of(const struct job_index *index, const struct job_entry *job,
			const struct job_entry *newest)
{
	return job == newest ||
	       (newest && job->is_always && always_limits_find_successor(index, job) == newest);
}

/* Of the running jobs, without those of the name whose latest job is `self`. */
static struct usage usage_of(const struct job_index *index, const struct worker_entry *worker,
			     const struct job_entry *self)
{
	struct usage usage = {.worker = worker, .free = room_of(&worker->capacity)};

	for (const struct job_entry *job = worker_jobs_first(worker); job;
	     job = worker_jobs_next(job))
		if (!job->has_vacated && !has_name_of(index, job, self))
			add_job(&usage, &job->flow->job_class->size);
	return usage;
}

static bool fits(const struct usage *usage, const struct job_need *need)
{
	if (usage->has_job_alone || (need->alone && usage->job_count > 0))
		return false;
	return (!need->size.is_always || usage->always_count < WORKER_ALWAYS_JOBS_MAX) &&
	       room_fits(&usage->free, &usage->worker->capacity, &need->size);
}

static bool fits_beside_claims(const struct claims *claims, const struct worker_entry *worker,
			       const struct job_need *need, const struct job_entry *self)
{
	struct usage usage = usage_of(claims->index, worker, self);
	const struct claim *claim;

	LIST_FOREACH (claim, &claims->by_worker[worker->table_index], link)
		if (claim->job != self && !claim->is_covered)
			add_job(&usage, &claim->size);
	return fits(&usage, need);
}

/* Unlike placement_check(), this overlooks what passes in a moment, such as a write that is pending. */
static bool is_eligible(const struct worker_table *table, const struct worker_entry *worker,
			const struct placement_requirements *req)
{
	return worker_entry_takes_new_jobs(table, worker) &&
	       (!worker->has_node_info || worker_entry_is_live(worker)) &&
	       !(table->windows && window_table_covers(table->windows, worker)) &&
	       placement_check_attributes(table, worker, req) == PLACEMENT_OK;
}

/* --- Claims --- */

static const struct job_entry *find_predecessor(const struct job_index *index,
						const struct worker_entry *worker,
						const struct job_entry *newest)
{
	for (const struct job_entry *job = worker_jobs_first(worker); job;
	     job = worker_jobs_next(job))
		if (!job->has_vacated && has_name_of(index, job, newest))
			return job;
	return nullptr;
}

static void grant(struct claims *claims, struct claim *claim, const struct worker_entry *worker)
{
	const struct job_size *size = &claim->job->flow->job_class->size;
	const struct job_entry *old = find_predecessor(claims->index, worker, claim->job);

	if (claim->worker)
		LIST_REMOVE(claim, link);
	LIST_INSERT_HEAD(&claims->by_worker[worker->table_index], claim, link);
	claim->worker = worker;
	claim->size = *size;
	/* The part of an oversized job would not run alone. */
	if (old && !job_size_runs_alone(size, &worker->capacity))
		claim->size = job_size_beyond(size, &old->flow->job_class->size, &claim->named);
	claim->is_covered =
		old && (!job_size_any(&claim->size) ||
			job_size_runs_alone(&old->flow->job_class->size, &worker->capacity));
}

static void claim_own_room(struct claims *claims, struct job_entry *job)
{
	const struct worker_table *table = claims->index->workers;
	const struct worker_entry *worker = worker_table_find(table, job->room);
	struct claim *claim = &claims->items[claims->count++];

	*claim = (struct claim){.job = job};
	if (!worker)
		return;
	struct placement_requirements req = placement_flow_requirements(table, job->flow);
	const struct job_need need = fit_need_on(worker, &job->flow->job_class->size);

	req.avoidance = AVOID_NONE;
	if (!is_eligible(table, worker, &req))
		return;
	claim->has_lost_room = !fits_beside_claims(claims, worker, &need, job);
	if (!claim->has_lost_room)
		grant(claims, claim, worker);
}

/* One that a lowered limit keeps out needs no room. A replacement is checked once the old program has ended. */
static bool claims_room(const struct job_index *index, const struct job_entry *job)
{
	return may_keep_room(index, job) &&
	       (job->state == JOB_PENDING || always_limits_allow(index, job->flow, job));
}

static struct claims claims_open(const struct job_index *index)
{
	const struct worker_table *table = index->workers;
	struct claims claims = {
		.index = index,
		.items = must_calloc(index->always.count + 1, sizeof(*claims.items)),
		.by_worker = must_calloc(table->count + 1, sizeof(*claims.by_worker))};

	for (uint32_t i = 0; i < table->count; i++)
		worker_entry_set_table_index(table->entries[i], i);
	for (uint32_t i = 0; i < index->always.count; i++)
		if (claims_room(index, index->always.entries[i]))
			claim_own_room(&claims, index->always.entries[i]);
	return claims;
}

static void claims_close(struct claims *claims)
{
	free(claims->items);
	free(claims->by_worker);
}

/* --- Exchanges --- */

static const struct worker_entry *find_other_room(const struct claims *claims,
						  const struct claim *claim, struct id failing)
{
	const struct worker_table *table = claims->index->workers;
	const struct placement_requirements req =
		placement_flow_requirements(table, claim->job->flow);

	worker_group_refresh(table, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;

		if (!id_equal(worker->id, failing) &&
		    placement_check(table, worker, &req) == PLACEMENT_OK &&
		    fits_beside_claims(claims, worker, &req.need, claim->job))
			return worker;
	}
	return nullptr;
}

/* Returns the worker that the job wants to leave, or id_none. */
static struct id find_failing_worker(const struct plan_request *request, const struct claim *claim)
{
	struct job_hints hints = {0};

	if (claim->job->state == JOB_SCHEDULED)
		request->read_hints(request->context, claim->job, &hints);
	const bool has_left = claim->worker && !id_equal(claim->worker->id, hints.failing_worker);

	return has_left ? id_none : hints.failing_worker;
}

void kept_room_update(const struct plan_request *request,
		      bool (*save)(void *context, struct job_entry *job, struct id worker),
		      void *context)
{
	if (!kept_room_exists(request->index))
		return;
	struct claims claims = claims_open(request->index);

	for (struct claim *claim = claims.items; claim < claims.items + claims.count; claim++) {
		const struct id failing = find_failing_worker(request, claim);
		const struct worker_entry *worker =
			id_is_none(failing) ? nullptr : find_other_room(&claims, claim, failing);

		if (worker && save(context, claim->job, worker->id))
			grant(&claims, claim, worker);
		else if (claim->has_lost_room)
			(void)save(context, claim->job, id_none);
	}
	claims_close(&claims);
}

/* --- Questions --- */

static int compare_rooms(const void *a, const void *b)
{
	const struct kept_room *x = a, *y = b;

	if (x->worker != y->worker)
		return x->worker < y->worker ? -1 : 1;
	return id_cmp(x->job->id, y->job->id);
}

uint32_t kept_room_list(const struct job_index *index, struct kept_room **out)
{
	uint32_t count = 0;

	*out = nullptr;
	if (!kept_room_exists(index))
		return 0;
	struct claims claims = claims_open(index);
	struct kept_room *rooms = must_calloc(claims.count + 1, sizeof(*rooms));

	for (const struct claim *claim = claims.items; claim < claims.items + claims.count;
	     claim++) {
		if (!claim->worker || claim->is_covered)
			continue;
		rooms[count] = (struct kept_room){.job = claim->job,
						  .worker = claim->worker->table_index,
						  .size = claim->size};
		if (claim->size.named)
			rooms[count].named = *claim->size.named;
		count++;
	}
	claims_close(&claims);
	qsort(rooms, count, sizeof(*rooms), compare_rooms);
	for (uint32_t i = 0; i < count; i++)
		rooms[i].size.named = rooms[i].named.count > 0 ? &rooms[i].named : nullptr;
	*out = rooms;
	return count;
}

static uint32_t first_room_on(struct kept_rooms rooms, uint32_t worker)
{
	uint32_t low = 0, high = rooms.count;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;

		if (rooms.items[middle].worker < worker)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

/* Add the worker's rooms, except that of `self`. Returns the job of one of them, or id_none. */
static struct id add_rooms(struct usage *usage, struct kept_rooms rooms,
			   const struct job_entry *self)
{
	const uint32_t worker = usage->worker->table_index;
	struct id keeper = id_none;

	for (uint32_t i = first_room_on(rooms, worker);
	     i < rooms.count && rooms.items[i].worker == worker; i++) {
		if (rooms.items[i].job == self)
			continue;
		add_job(usage, &rooms.items[i].size);
		keeper = rooms.items[i].job->id;
	}
	return keeper;
}

struct id *kept_room_find_keepers(const struct job_index *index, struct kept_rooms rooms,
				  const struct job_need *need, const struct job_entry *self)
{
	if (rooms.count == 0)
		return nullptr;
	const struct worker_table *table = index->workers;
	struct id *keepers = must_calloc(table->count, sizeof(*keepers));

	for (uint32_t i = 0; i < rooms.count; i = first_room_on(rooms, rooms.items[i].worker + 1)) {
		const uint32_t worker = rooms.items[i].worker;
		struct usage usage = usage_of(index, table->entries[worker], self);
		const bool fits_otherwise = fits(&usage, need);
		const struct id keeper = add_rooms(&usage, rooms, self);

		if (fits_otherwise && !fits(&usage, need))
			keepers[worker] = keeper;
	}
	return keepers;
}

bool kept_room_avoid(const struct job_index *index, const struct job_entry *job, uint32_t *member)
{
	if (!kept_room_exists(index))
		return true;
	const struct worker_table *table = index->workers;
	struct placement_requirements req = placement_flow_requirements(table, job->flow);
	struct claims claims = claims_open(index);
	bool is_found = false;

	req.avoidance = AVOID_NONE;
	for (uint32_t i = 0, first = *member; i < req.group->member_count && !is_found; i++) {
		*member = (first + i) % req.group->member_count;
		const struct worker_entry *worker = req.group->members[*member].worker;

		is_found = placement_check(table, worker, &req) == PLACEMENT_OK &&
			   fits_beside_claims(&claims, worker, &req.need, job);
	}
	claims_close(&claims);
	return is_found;
}

struct room_search kept_room_find_for_replacement(const struct job_index *index,
						  struct kept_rooms rooms,
						  const struct job_flow *flow,
						  const struct job_entry *newest)
{
	const struct placement_requirements req = placement_flow_requirements(index->workers, flow);
	struct room_search found = {0};

	worker_group_refresh(index->workers, req.group);
	for (uint32_t i = 0; i < req.group->member_count; i++) {
		const struct worker_entry *worker = req.group->members[i].worker;

		/* The old job's worker is best, because that keeps the least free room. */
		if (found.worker && !find_predecessor(index, worker, newest))
			continue;
		if (!is_eligible(index->workers, worker, &req))
			continue;
		struct usage usage = usage_of(index, worker, newest);

		(void)add_rooms(&usage, rooms, newest);
		if (fits(&usage, &req.need))
			found.worker = worker;
		else
			found.without_room = worker;
	}
	return found;
}
