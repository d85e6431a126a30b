/* Worker entries: lookup, the lease queue, lease timing, and the changes to their members. */
#include "sched/director/model/worker_table.h"
#include "sched/director/model/slot_limit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/backoff.h"
#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/state_table.h"
#include "core/base/text.h"
#include "core/config/selector.h"
#include "core/proto/release.h"
#include "sched/director/model/tailq.h"
#include "sched/director/model/worker_group.h"
#include "sched/shared/auth/certified_record.h"

#define LEASE_MARGIN_US 200000u

/* A worker can disconnect, or repeat its attach request, at any time. */
#define SESSION_ENDS (STATE(WORKER_SESSION_DETACHED) | STATE(WORKER_SESSION_ATTACHING))

static const unsigned allowed_next_session[] = {
	[WORKER_SESSION_DETACHED] = SESSION_ENDS,
	[WORKER_SESSION_ATTACHING] = SESSION_ENDS | STATE(WORKER_SESSION_RECONCILED),
	[WORKER_SESSION_RECONCILED] = SESSION_ENDS | STATE(WORKER_SESSION_UNCONFIRMED) |
				      STATE(WORKER_SESSION_MUST_REATTACH),
	[WORKER_SESSION_UNCONFIRMED] = SESSION_ENDS | STATE(WORKER_SESSION_MUST_REATTACH),
	[WORKER_SESSION_MUST_REATTACH] = SESSION_ENDS | STATE(WORKER_SESSION_MUST_REATTACH),
};

static const unsigned allowed_next_lease_request[] = {
	[LEASE_REQUEST_NONE] = STATE(LEASE_REQUEST_QUEUED),
	[LEASE_REQUEST_QUEUED] = STATE(LEASE_REQUEST_NONE) | STATE(LEASE_REQUEST_WITHDRAWN),
	[LEASE_REQUEST_WITHDRAWN] = STATE(LEASE_REQUEST_NONE),
};

static void move_lease_request(struct worker_entry *worker, enum lease_request_state next)
{
	must_allow_move(allowed_next_lease_request, worker->lease_request, next);
	worker->lease_request = next;
}

void worker_entry_move_session(struct worker_entry *worker, enum worker_session next)
{
	must_allow_move(allowed_next_session, worker->session, next);
	worker->session = next;
	if ((STATE(next) & SESSION_ENDS) && worker->lease_request == LEASE_REQUEST_QUEUED)
		move_lease_request(worker, LEASE_REQUEST_WITHDRAWN);
}

void worker_table_init(struct worker_table *table)
{
	*table = (struct worker_table){0};
	TAILQ_INIT(&table->lease_queue);
	worker_groups_init(table);
}

static void forget_refused_owners(struct worker_entry *worker)
{
	while (worker->refused_owner_count > 0)
		free(worker->refused_owners[--worker->refused_owner_count]);
}

static void free_entry(struct worker_entry *worker)
{
	free(worker->labels);
	free(worker->certified_labels);
	free(worker->config_mismatch);
	forget_refused_owners(worker);
	free(worker->refused_owners);
	free(worker->own_jobs_only);
	free(worker->self_test_detail);
	free(worker->keeper_problem);
	free(worker->backoff.shortage);
	free(worker->slot_limit);
	free(worker);
}

void worker_table_fini(struct worker_table *table)
{
	worker_groups_fini(table);
	for (uint32_t i = 0; i < table->count; i++)
		free_entry(table->entries[i]);
	free(table->entries);
	free(table->full_records);
	free(table->full_quotas.items);
	*table = (struct worker_table){0};
}

/* Index of the first entry whose id is not less than `id`. */
static uint32_t lower_bound(const struct worker_table *table, struct id id)
{
	uint32_t i;

	LOWER_BOUND(i, 0, table->count, id_cmp(table->entries[i]->id, id) < 0);
	must(i <= table->count);
	return i;
}

uint32_t worker_table_count_preassigned(const struct worker_table *table)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < table->count; i++)
		count += table->entries[i]->preassigned;
	return count;
}

struct worker_entry *worker_table_find(const struct worker_table *table, struct id id)
{
	uint32_t index = lower_bound(table, id);

	return index < table->count && id_equal(table->entries[index]->id, id)
		       ? table->entries[index]
		       : NULL;
}

/* Entries of departed workers are kept, for their names, until the space is needed. */
static void evict_if_full(struct worker_table *table)
{
	for (uint32_t i = table->count; table->count == WORKER_TABLE_MAX && i-- > 0;)
		worker_table_remove_if_unused(table, table->entries[i]);
}

bool worker_table_is_removed(const struct worker_table *table, struct id id)
{
	const struct worker_entry *worker = worker_table_find(table, id);

	return !worker || (!worker->registered && !worker_entry_is_attached(worker));
}

struct worker_entry *worker_table_add(struct worker_table *table, struct id id)
{
	struct worker_entry *worker = worker_table_find(table, id);

	must(!id_is_none(id));
	if (worker)
		return worker;
	evict_if_full(table);
	if (table->count == WORKER_TABLE_MAX)
		return NULL;
	const uint32_t index = lower_bound(table, id);
	GROW(table->entries, table->capacity, table->count + 1, 16);
	worker = must_calloc(1, sizeof(*worker));
	worker->id = id;
	worker->allocations.free = room_of(&worker->capacity);
	INSERT_AT(table->entries, table->count, index, worker);
	table->version++;
	worker_table_load_certified(table, worker);
	return worker;
}

void worker_table_load_certified(struct worker_table *table, struct worker_entry *worker)
{
	struct certified_record record;
	const bool found = table->map && certified_record_read(table->map, worker->id, &record);

	if (!found && !worker->certified_labels)
		return;
	free(worker->certified_labels);
	worker->certified_labels = found ? must_strdup(record.labels) : NULL;
	table->version++;
}

static bool is_in_use(const struct worker_entry *worker)
{
	return worker->registered || worker_entry_is_attached(worker) ||
	       worker_entry_is_linked(worker) || worker_entry_job_count(worker) > 0 ||
	       worker->pending_writes > 0 || worker->lease_request != LEASE_REQUEST_NONE ||
	       worker->in_pinned_list || worker_entry_is_live(worker);
}

void worker_table_remove_if_unused(struct worker_table *table, struct worker_entry *worker)
{
	uint32_t index = lower_bound(table, worker->id);

	must(table->entries[index] == worker);
	if (is_in_use(worker))
		return;
	REMOVE_AT(table->entries, table->count, index);
	table->version++;
	free_entry(worker);
}

static uint32_t match(const struct worker_table *table, const char *text, bool by_id,
		      worker_filter *filter, struct worker_entry **out)
{
	uint32_t count = 0;

	must(text[0] != '\0');
	for (uint32_t i = 0; i < table->count; i++) {
		struct worker_entry *worker = table->entries[i];
		bool matches = by_id ? text_has_prefix(id_text(worker->id).s, text)
				     : strcmp(worker->name, text) == 0;

		if (matches && (!filter || filter(worker)) && count++ == 0)
			*out = worker;
	}
	return count;
}

static bool is_running(const struct worker_entry *worker)
{
	return worker->has_node_info ? worker_entry_is_live(worker)
				     : worker_entry_is_attached(worker);
}

bool worker_table_is_replaced(const struct worker_table *table, const struct worker_entry *worker)
{
	struct worker_entry *successor;

	return !is_running(worker) && worker->name[0] &&
	       match(table, worker->name, false, is_running, &successor) == 1;
}

struct worker_entry *worker_table_find_replaced(const struct worker_table *table, const char *name)
{
	for (uint32_t i = 0; i < table->count; i++) {
		struct worker_entry *worker = table->entries[i];

		if (worker->registered && !is_running(worker) && strcmp(worker->name, name) == 0)
			return worker_table_is_replaced(table, worker) ? worker : NULL;
	}
	return NULL;
}

uint32_t worker_table_match_name(const struct worker_table *table, const char *text,
				 worker_filter *filter, struct worker_entry **out)
{
	struct worker_entry *by_id, *running;

	if (strlen(text) >= SHORT_ID_LEN && match(table, text, true, NULL, &by_id) > 0)
		return 0;
	const uint32_t count = match(table, text, false, filter, out);

	if (count < 2 || match(table, text, false, is_running, &running) != 1 ||
	    (filter && !filter(running)))
		return count;
	*out = running;
	return 1;
}

static bool differ_only_in_digits(const char *a, const char *b)
{
	static const char digits[] = "0123456789";

	for (;; a++, b++) {
		a += strspn(a, digits);
		b += strspn(b, digits);
		if (*a != *b || *a == '\0')
			return *a == *b;
	}
}

/* Next to `db1` and `db2`, `db3` is a mistake or a node that is gone, whatever id starts with it. */
static bool resembles_a_name(const struct worker_table *table, const char *text)
{
	for (uint32_t i = 0; i < table->count; i++) {
		const char *name = table->entries[i]->name;

		if (name[0] && differ_only_in_digits(name, text))
			return true;
	}
	return false;
}

uint32_t worker_table_match_id_prefix(const struct worker_table *table, const char *text,
				      worker_filter *filter, struct worker_entry **out)
{
	if (strlen(text) < SHORT_ID_LEN && resembles_a_name(table, text))
		return 0;
	return match(table, text, true, filter, out);
}

uint32_t worker_table_find_by_name(const struct worker_table *table, const char *text,
				   worker_filter *filter, struct worker_entry **out)
{
	uint32_t count = worker_table_match_name(table, text, filter, out);

	return count ? count : worker_table_match_id_prefix(table, text, filter, out);
}

uint32_t worker_table_upper_bound(const struct worker_table *table, struct id after)
{
	uint32_t index = lower_bound(table, after);

	return index < table->count && id_equal(table->entries[index]->id, after) ? index + 1
										  : index;
}

/* --- lease queue --- */

static void lease_queue_remove(struct worker_table *table, struct worker_entry *worker)
{
	move_lease_request(worker, LEASE_REQUEST_NONE);
	TAILQ_REMOVE(&table->lease_queue, worker, lease_link);
}

void worker_table_request_lease(struct worker_table *table, struct worker_entry *worker,
				uint64_t lease_requested_us)
{
	if (worker->lease_request != LEASE_REQUEST_NONE)
		lease_queue_remove(table, worker);
	move_lease_request(worker, LEASE_REQUEST_QUEUED);
	worker->lease_requested_us = lease_requested_us;
	worker->lease_fence = 0;
	TAILQ_INSERT_TAIL(&table->lease_queue, worker, lease_link);
}

void worker_table_set_lease_fence(struct worker_table *table, uint64_t token)
{
	struct worker_entry *worker =
		TAILQ_LAST_FAST(&table->lease_queue, worker_entry, lease_link);

	must(token != 0);
	while (worker && worker->lease_fence == 0) {
		worker->lease_fence = token;
		worker = TAILQ_PREV_FAST(worker, &table->lease_queue, worker_entry, lease_link);
	}
}

/* Also drops requests that were withdrawn or whose fence never completed. Those workers retry. */
struct worker_entry *worker_table_pop_fenced(struct worker_table *table, uint64_t token)
{
	struct worker_entry *worker;

	while ((worker = TAILQ_FIRST(&table->lease_queue)) && worker->lease_fence != 0 &&
	       worker->lease_fence <= token) {
		bool confirmed = worker->lease_request == LEASE_REQUEST_QUEUED &&
				 worker->lease_fence == token;

		lease_queue_remove(table, worker);
		if (confirmed)
			return worker;
	}
	return NULL;
}

bool worker_table_supports_schema(const struct worker_table *table, uint32_t schema_version,
				  bool require_all_attached)
{
	for (uint32_t i = 0; i < table->count; i++) {
		const struct worker_entry *worker = table->entries[i];
		/* A director that has just started has not heard of the registered workers yet. */
		const bool may_be_alive =
			worker->has_node_info
				? worker->is_worker && worker->member_state == MEMBER_ALIVE
				: worker->registered;
		const bool is_refused =
			worker->attach.was_refused_as_old || release_is_too_old(worker->version);
		const bool expected =
			!worker_entry_is_attached(worker) && may_be_alive && !is_refused;

		if ((worker_entry_is_attached(worker) && worker->schema_version < schema_version) ||
		    (require_all_attached && expected))
			return false;
	}
	return true;
}

void worker_table_list_pinned(struct worker_table *table, struct worker_entry *worker)
{
	if (!worker->in_pinned_list)
		LIST_INSERT_HEAD(&table->pinned, worker, pinned_link);
	worker->in_pinned_list = true;
}

void worker_table_unlist_pinned(struct worker_table *table, struct worker_entry *worker)
{
	must(worker->in_pinned_list && !LIST_EMPTY(&table->pinned));
	LIST_REMOVE(worker, pinned_link);
	worker->in_pinned_list = false;
}

static bool attributes_match(const struct worker_entry *worker, const struct node_info *info)
{
	return worker->has_node_info &&
	       worker->is_scheduler == ((info->roles & ROLE_SCHEDULER) != 0) &&
	       strcmp(worker->name, info->name) == 0 && strcmp(worker->zone, info->zone) == 0 &&
	       strcmp(worker->labels ? worker->labels : "", info->labels) == 0;
}

/* A value that is misspelled does not open the worker to all jobs. */
static bool is_kept_for_gpu_jobs(const struct node_info *info)
{
	const struct selector_node node = selector_node_from_info(info);
	char text[sizeof(info->labels)];
	struct bytes value;
	bool is_kept;

	if (!selector_node_value(&node, BYTES(GPU_ONLY_LABEL), &value))
		return false;
	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(value));
	return text_to_bool(text, &is_kept) != OK || is_kept;
}

bool worker_entry_update_member(struct worker_entry *worker, enum member_state state,
				const struct node_info *info)
{
	bool changed = !attributes_match(worker, info);

	must(id_equal(worker->id, info->id));
	worker->member_state = state;
	worker->has_node_info = true;
	worker->gossip_boot = info->boot;
	worker->is_worker = (info->roles & ROLE_WORKER) != 0;
	worker->is_scheduler = (info->roles & ROLE_SCHEDULER) != 0;
	worker->is_spare = !worker->is_scheduler && node_info_may_schedule(info);
	worker->addr = info->addr;
	snprintf(worker->name, sizeof(worker->name), "%s", info->name);
	snprintf(worker->version, sizeof(worker->version), "%s", info->version);
	if (!changed)
		return false;
	memcpy(worker->zone, info->zone, sizeof(worker->zone));
	free(worker->labels);
	worker->labels = info->labels[0] ? must_strdup(info->labels) : NULL;
	worker->is_gpu_only = is_kept_for_gpu_jobs(info);
	return true;
}

void worker_table_set_config_mismatch(struct worker_table *table, struct worker_entry *worker,
				      const char *reason)
{
	free(worker->config_mismatch);
	worker->config_mismatch = reason[0] ? must_strdup(reason) : NULL;
	if (reason[0])
		snprintf(table->incompatible_reason, sizeof(table->incompatible_reason),
			 "incompatible (%s)", reason);
}

void worker_entry_attach(struct worker_entry *worker, const struct attach_request *attach,
			 const struct peer *peer, uint64_t now_us)
{
	must(id_equal(worker->id, attach->node));
	must(attach->slots <= SLOTS_MAX);
	worker_entry_move_session(worker, WORKER_SESSION_ATTACHING);
	worker->powered_off = false;
	worker->peer = *peer;
	if (!worker->has_node_info) /* a worker can attach before gossip has told of it */
		worker->addr = peer->addr;
	worker->boot = attach->boot;
	worker->attach_serial = attach->serial;
	worker->slots = attach->slots;
	worker->attached_with_attempts = attach->held_count > 0;
	worker->capabilities = attach->capabilities;
	worker->unhealthy = attach->self_test.result == SELF_TEST_FAILED;
	worker->finishing_slots =
		attach->self_test.finishes_jobs ? MAX(attach->self_test.finishing_slots, 1) : 0;
	worker->runs_jobs = attach->runs_jobs;
	forget_refused_owners(worker);
	free(worker->self_test_detail);
	worker->self_test_detail =
		worker->unhealthy || attach->self_test.result == SELF_TEST_DEGRADED
			? strdup(attach->self_test.detail)
			: NULL;
	worker_entry_set_keeper_problem(worker, NULL);
	worker->short_attempts = 0;
	worker->schema_version = attach->schema_version;
	worker->last_contact_us = now_us;
	worker->lease_start_us = now_us;
	worker_entry_end_backoff(worker);
	worker->restarting = false;
	worker->needs_announcement = false;
}

void worker_table_set_own_jobs_only(struct worker_table *table, struct worker_entry *worker,
				    const struct own_jobs_only *limit)
{
	struct own_jobs_only *old = worker->own_jobs_only;
	const bool is_limited =
		limit->cause[0] != '\0' || (worker->capabilities & EXEC_NO_ISOLATED_IMAGE);

	if (is_limited != (old != NULL) || (old && !node_user_equal(&old->user, &limit->user)) ||
	    (old && strcmp(old->cause, limit->cause) != 0))
		table->version++;
	free(old);
	worker->own_jobs_only = NULL;
	if (!is_limited)
		return;
	worker->own_jobs_only = must_malloc(sizeof(*limit));
	*worker->own_jobs_only = *limit;
	text_sanitize(worker->own_jobs_only->cause, false);
}

void worker_table_set_capacity(struct worker_table *table, struct worker_entry *worker,
			       const struct resources *capacity)
{
	worker->capacity = *capacity;
	worker_entry_refresh_room(worker);
	table->version++;
}

/* Whether a scheduler offers slots is unknown until it has attached. */
bool worker_entry_has_capacity(const struct worker_entry *worker)
{
	return worker_entry_is_listed(worker) ||
	       (worker->registered && !worker_entry_is_attached(worker) &&
		worker_entry_is_live(worker));
}

void worker_entry_detach(struct worker_entry *worker)
{
	worker_entry_move_session(worker, WORKER_SESSION_DETACHED);
}

void worker_entry_start_backoff(struct worker_entry *worker, const char *shortage, uint64_t now_us)
{
	uint32_t backoff_ms = DIRECTOR_RETRY_MS;
	char text[WORKER_ENTRY_REASON_MAX];

	if (worker->backoff.is_active)
		return; /* a rejection of an assignment that was already in flight */
	if (shortage[0]) {
		worker->backoff.length_ms = backoff_next(worker->backoff.length_ms,
							 DIRECTOR_RETRY_MS, WORKER_BACKOFF_MAX_MS);
		backoff_ms = worker->backoff.length_ms;
		snprintf(text, sizeof(text), "backing off (%s)", shortage);
		worker->backoff.shortage = must_strdup(text);
	}
	worker->backoff.is_active = true;
	worker->backoff.until_us = now_us + backoff_ms * UINT64_C(1000);
}

bool worker_entry_refuses_owner(const struct worker_entry *worker, const char *key)
{
	for (uint32_t i = 0; worker->unhealthy && i < worker->refused_owner_count; i++)
		if (strcmp(worker->refused_owners[i], key) == 0)
			return true;
	return false;
}

void worker_entry_add_refused_owner(struct worker_entry *worker, const char *key)
{
	if (!worker->unhealthy || worker_entry_refuses_owner(worker, key))
		return;
	GROW(worker->refused_owners, worker->refused_owner_capacity,
	     worker->refused_owner_count + 1, 4);
	worker->refused_owners[worker->refused_owner_count++] = must_strdup(key);
}

void worker_entry_end_backoff(struct worker_entry *worker)
{
	worker->backoff.is_active = false;
	free(worker->backoff.shortage);
	worker->backoff.shortage = NULL;
}

uint32_t worker_entry_load(const struct worker_entry *worker, uint32_t used_slots)
{
	uint32_t load = worker->slots ? used_slots * 1000 / worker->slots : 1000;

	load = load > worker->samples.load ? load : worker->samples.load;
	return load < 1000 ? load : 1000;
}

const char *worker_entry_name(const struct worker_entry *worker, char out[NAME_MAX_LEN + 1])
{
	if (worker->name[0])
		snprintf(out, NAME_MAX_LEN + 1, "%s", worker->name);
	else
		snprintf(out, NAME_MAX_LEN + 1, "%s", id_text(worker->id).s);
	return out;
}

uint64_t worker_entry_contact_deadline_us(const struct worker_entry *worker, uint32_t lease_ms)
{
	must(lease_ms > 0);
	return worker->last_contact_us + (uint64_t)lease_ms * 1000 / 2;
}

uint64_t lease_end_us(uint64_t start_us, uint32_t lease_ms)
{
	return start_us + (uint64_t)lease_ms * 1100 + LEASE_MARGIN_US;
}

uint64_t worker_entry_lease_expiry_us(const struct worker_entry *worker, uint32_t lease_ms)
{
	uint64_t expiry_us = lease_end_us(worker->lease_start_us, lease_ms);

	must(lease_ms > 0);
	if (worker->powered_off)
		return 0;
	return expiry_us > worker->grace_until_us ? expiry_us : worker->grace_until_us;
}

void worker_entry_renew_grace(struct worker_entry *worker, uint64_t now_us)
{
	uint64_t expiry_us = lease_end_us(now_us, worker->admin.restart_grace_ms);

	if (worker->admin.restart_grace_ms > 0)
		worker_entry_extend_grace(worker, expiry_us);
}

void worker_entry_renew_lease(struct worker_entry *worker, uint64_t now_us)
{
	must(now_us >= worker->lease_start_us);
	worker->lease_start_us = now_us;
}

void worker_entry_pause_assignments(struct worker_entry *worker)
{
	worker->backoff.is_active = true;
}

void worker_entry_reset_backoff_length(struct worker_entry *worker)
{
	worker->backoff.length_ms = 0;
}

void worker_entry_mark_scheduler(struct worker_entry *worker)
{
	worker->is_scheduler = true;
}

void worker_entry_set_name(struct worker_entry *worker, const char name[NAME_MAX_LEN + 1])
{
	memcpy(worker->name, name, sizeof(worker->name));
}

void worker_entry_extend_grace(struct worker_entry *worker, uint64_t until_us)
{
	worker->grace_until_us = MAX(worker->grace_until_us, until_us);
}

void worker_entry_record_contact(struct worker_entry *worker, uint64_t now_us)
{
	worker->last_contact_us = now_us;
}

void worker_entry_set_peer(struct worker_entry *worker, const struct peer *peer)
{
	worker->peer = *peer;
}

void worker_entry_forget_link(struct worker_entry *worker)
{
	worker->peer.link = 0;
}

void worker_entry_set_needs_announcement(struct worker_entry *worker, bool is_needed)
{
	worker->needs_announcement = is_needed;
}

void worker_entry_mark_restarting(struct worker_entry *worker)
{
	worker->restarting = true;
}

void worker_entry_set_powered_off(struct worker_entry *worker, bool is_off)
{
	worker->powered_off = is_off;
}

void worker_entry_count_short_attempt(struct worker_entry *worker)
{
	worker->short_attempts++;
}

void worker_entry_forget_short_attempts(struct worker_entry *worker)
{
	worker->short_attempts = 0;
}

void worker_entry_set_keeper_problem(struct worker_entry *worker, const char *problem)
{
	free(worker->keeper_problem);
	worker->keeper_problem = problem ? strdup(problem) : NULL;
}

void worker_entry_confirm_boot(struct worker_entry *worker)
{
	worker->confirmed_boot = worker->boot;
}

void worker_entry_forget_confirmed_boot(struct worker_entry *worker)
{
	worker->confirmed_boot = 0;
}

void worker_entry_decide_stale_jobs(struct worker_entry *worker, enum stale_job_decision decision)
{
	worker->stale_decision = decision;
}

void worker_entry_set_samples(struct worker_entry *worker, const struct worker_samples *samples)
{
	worker->samples = *samples;
}

void worker_entry_forget_stuck_count(struct worker_entry *worker)
{
	worker->samples.stuck_count = 0;
}

void worker_entry_set_table_index(struct worker_entry *worker, uint32_t index)
{
	worker->table_index = index;
}
