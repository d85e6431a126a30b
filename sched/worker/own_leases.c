/* Keeps the session's `own_lease_ms` at the shortest lease of the attempts that the worker holds. */
#include "sched/worker/own_leases.h"

#include "sched/worker/internal.h"

static void lower_lease(struct director_session *session, uint32_t lease_ms)
{
	if (lease_ms > 0 && (session->own_lease_ms == 0 || lease_ms < session->own_lease_ms))
		session->own_lease_ms = lease_ms;
}

void own_leases_add(struct worker *w, const struct spool_entry *entry)
{
	if (entry->own_lease.ms == 0)
		return;
	lower_lease(&w->session, entry->own_lease.ms);
	if (w->session.attached)
		w->session.next_lease_request_us = w->now_us;
}

/* An attempt that has ended counts until its result is recorded, or the director would give it up. */
void own_leases_update(struct worker *w)
{
	w->session.own_lease_ms = 0;
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++)
		if (spool_entry_is_held(w->spool.entries[i]))
			lower_lease(&w->session, w->spool.entries[i]->own_lease.ms);
}

bool own_leases_allow_start(const struct worker *w, const struct spool_entry *entry)
{
	const uint64_t renewed_us = w->held_terms.sent_us;

	if (entry->own_lease.ms == 0)
		return true;
	return renewed_us >= entry->accepted_us &&
	       w->now_us < renewed_us + entry->own_lease.ms * UINT64_C(1000) / 2;
}

static bool is_always(const struct spool_entry *entry)
{
	return entry->own_lease.is_always && spool_entry_uses_slot(entry);
}

uint32_t own_leases_count_always(const struct worker *w)
{
	uint32_t count = 0;

	for (uint32_t i = w->spool.idle_count; w->session.own_lease_ms > 0 && i < w->spool.count;
	     i++)
		count += is_always(w->spool.entries[i]);
	return count;
}

uint32_t own_leases_count_held_always(const struct worker *w)
{
	uint32_t count = 0;

	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++)
		count += w->spool.entries[i]->own_lease.is_always &&
			 spool_entry_is_held(w->spool.entries[i]);
	return count;
}

void own_leases_stop_always(struct worker *w)
{
	w->gives_up_always = true;
}

/* NULL if there is none. */
static struct spool_entry *find_attempt_to_stop(const struct worker *w)
{
	const bool must_move = !w->accepting || w->keeper_is_outdated || w->gives_up_always;

	if (w->session.own_lease_ms == 0 || !must_move)
		return NULL;
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++)
		if (is_always(w->spool.entries[i]) && w->spool.entries[i]->kill == KILL_NONE)
			return w->spool.entries[i];
	return NULL;
}

void own_leases_turn(struct worker *w)
{
	struct spool_entry *entry;

	while ((entry = find_attempt_to_stop(w)))
		spool_entry_request_kill(entry, KILL_AFTER_GRACE, END_REASON_DRAINED,
					 end_reason_wire_text(END_REASON_DRAINED));
}

bool own_leases_have_work(const struct worker *w)
{
	return find_attempt_to_stop(w) != NULL;
}
