/* Starts the helpers of sessions in running attempts. */
#include "sched/worker/sessions.h"

#include "sched/worker/internal.h"

void worker_start_session(struct worker *w, const struct event *event, struct outbox *outbox)
{
	struct assignment assignment;

	if (assignment_decode(event->frame.body, &assignment) != OK ||
	    !session_joins_attempt(&assignment.options.session) ||
	    !session_is_current(&w->session, &event->frame.peer, assignment.fence) ||
	    w->keeper_state != KEEPER_READY)
		return;
	const struct spool_entry *entry = spool_find(&w->spool, assignment.attempt);

	if (entry != NULL && spool_entry_is_running(entry))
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
