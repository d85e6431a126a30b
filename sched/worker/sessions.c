/* Starts the helpers of sessions in running attempts. */
#include "sched/worker/sessions.h"

#include "sched/worker/internal.h"

/* UPGRADE_FROM(0.6.0): delete this. Its agent has started other users' jobs unisolated, and its keeper
 * neither says how an attempt runs nor puts a session where its attempt is.
 *
 * That keeper tests isolation only when it starts, so after a failure it has isolated no attempt.
 * Otherwise the worker cannot tell, and the session is isolated if a new job would be. */
static void infer_spawn_kind(const struct worker *w, struct spool_entry *entry,
			     const struct assignment *assignment, struct outbox *outbox)
{
	if (entry->spawned_as != SPAWN_UNKNOWN || (w->capabilities & EXEC_CAP_INPUT))
		return;
	if (w->isolation.isolation_test.result == SELF_TEST_FAILED)
		entry->spawned_as = SPAWN_PLAIN;
	else if (w->isolation.config.other_users && isolation_is_needed(&w->isolation, assignment))
		outbox_log(outbox, LOG_LEVEL_INFO,
			   "cannot tell whether the old keeper has isolated the job: isolating its "
			   "session job=%s",
			   id_text(entry->attempt.job).s);
}

void worker_start_session(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct assignment assignment;

	if (assignment_decode(event->frame.body, &assignment) != OK ||
	    !session_joins_attempt(&assignment.options.session) ||
	    !session_is_current(&w->session, &event->frame.peer, assignment.fence) ||
	    w->keeper_state != KEEPER_READY)
		return;
	struct spool_entry *entry = spool_find(&w->spool, assignment.attempt);

	if (entry == NULL || !spool_entry_is_running(entry))
		return;
	infer_spawn_kind(w, entry, &assignment, outbox);
	keeper_client_spawn_session(w, entry, &assignment, outbox);
}

const char *worker_session_refusal(const struct worker *w, struct id session)
{
	const struct session_refusals *refusals = &w->session_refusals;

	for (size_t i = 0; i < sizeof(refusals->items) / sizeof(*refusals->items); i++)
		if (id_equal(refusals->items[i].session, session))
			return refusals->items[i].reason;
	return NULL;
}

bool worker_link_is_congested(const struct worker *w, uint64_t link)
{
	for (uint32_t i = 0; link != 0 && i < CONGESTED_LINKS_MAX; i++)
		if (w->output_server.congested_links[i] == link)
			return true;
	return false;
}
