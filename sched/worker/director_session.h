/* Whom a worker obeys, and until when: the schedulers it knows, the one channel it listens to, the highest epoch, the
 * lease.
 *
 * A worker that obeys nobody shows its inventory to every scheduler it knows (ATTACH); the first that accepts, with an
 * epoch not older than the highest seen, is obeyed. Between an ATTACH and its answer nothing may be taken from anybody,
 * or the inventory shown would miss it and the attempt could be begun elsewhere, too: so every ATTACH ends obedience,
 * and an answer that is older than what was taken since is answered with another ATTACH. A scheduler that does not
 * answer loses its stream before it is asked again. A new director is asked at once, even if it was asked before, but
 * always on our own stream to it: twice on one stream is safe, for what it orders between the two was not yet reported
 * there when it reads the second, and so it repeats the order; on two streams the older question may come last.
 *
 * Invariants:
 *  1. At most one peer is obeyed; what it says under another fence than the one it was accepted with is refused.
 *  2. The highest epoch never goes back; another store is followed only while nothing is held, or when ours was retired.
 *  3. A lease ends lease_ms after the *question* was sent that was answered. */
#ifndef SCHED_WORKER_DIRECTOR_SESSION_H
#define SCHED_WORKER_DIRECTOR_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "core/base/rng.h"
#include "core/machine/event.h"
#include "sched/proto/worker_protocol.h"

struct session_peer {
	struct id id; /* none: free */
	struct addr addr;
	char name[NAME_MAX_LEN + 1];
	bool alive;
	uint64_t attach_sent_us;    /* an ATTACH waits for its answer since; 0: none does */
	uint64_t inventory_version; /* what had been taken when it was shown the inventory */
	uint64_t serial; /* of the last ATTACH to it: an answer to an earlier one says nothing */
};

struct director_session {
	struct id self;
	struct rng rng;
	struct session_peer peers[SCHEDULER_LINKS_MAX];
	struct fence highest_fence;
	struct id
		retired_store; /* a store that a person retired: what is held of it binds nobody; none: no such */
	/* whom we obey */
	bool attached;
	struct peer director;
	uint64_t
		accepted_serial; /* the ATTACH that it answered: orders of an earlier one are refused */
	/* attaching */
	uint64_t next_attach_us; /* when to ask around again; UINT64_MAX: not */
	uint32_t attach_rounds;
	uint64_t last_serial;       /* of the last ATTACH to anybody */
	uint64_t inventory_version; /* counts what changed the inventory */
	/* lease */
	uint32_t lease_ms;
	uint64_t next_lease_request_us; /* when to ask for it next; UINT64_MAX: not */
	uint64_t last_contact_us;       /* last answer of the director */
	uint64_t lease_expires_us;
	uint64_t started_us; /* our own start: questions are not older */
	bool lease_granted;  /* the director has answered a question for the lease */
};

void session_init(struct director_session *s, struct id self, bool is_scheduler, uint32_t lease_ms,
		  uint64_t seed, struct fence highest_fence, uint64_t now_us);

/* --- what happened --- */

void session_handle_member(struct director_session *s, const struct notification *notification,
			   uint64_t now_us);
/* True when it was the director's stream that fell: nobody is obeyed now. */
bool session_handle_link_down(struct director_session *s, const struct peer *peer, uint64_t now_us);
/* A new director spoke: true when `out` is to be asked now. Nobody is obeyed until it answers. */
bool session_handle_announce(struct director_session *s, const struct peer *from,
			     struct fence fence, bool holds_attempts, struct peer *out);

enum session_attach_result {
	SESSION_IGNORED,  /* not asked, or older than what we know */
	SESSION_REFUSED,  /* it does not want us */
	SESSION_RETRY,    /* our inventory has changed since: ask it again */
	SESSION_ATTACHED, /* obeyed from now on, or still */
};
/* `holds`: attempts are held that belong to the store we know. */
enum session_attach_result session_handle_attach_response(struct director_session *s,
							  const struct peer *from,
							  const struct attach_response *response,
							  bool holds_attempts, uint64_t now_us);
/* Whether what `from` says under this fence counts. */
bool session_is_current(const struct director_session *s, const struct peer *from,
			struct fence fence);
/* The lease moved: true when it ends later now. */
bool session_handle_lease_grant(struct director_session *s, const struct lease_grant *grant,
				uint64_t now_us);
/* The inventory has changed by an order, or by a loss. */
void session_inventory_changed(struct director_session *s);
/* Obey nobody and ask around soon: the inventory has to be shown anew. */
void session_detach(struct director_session *s, uint64_t now_us);

/* --- what is due --- */

/* A director that answers no question for half a lease is given up: true once, `out` is its peer. */
bool session_check_timeout(struct director_session *s, uint64_t now_us, struct peer *out);
/* The next scheduler that an ATTACH is to be sent to now; `fresh` false: its stream is to be closed first, it did not
 * answer. Call until false. */
bool session_next_attach_target(struct director_session *s, uint64_t now_us, struct peer *out,
				bool *reuse_link);
/* An ATTACH goes to this peer now: nobody is obeyed until it is answered. Its serial. */
uint64_t session_begin_attach(struct director_session *s, const struct peer *to, uint64_t now_us);
/* True when the lease is to be asked for now; counts as asked. */
bool session_take_lease_request(struct director_session *s, uint64_t now_us);
/* `may_ask`: the inventory is known, so schedulers may be asked. */
uint64_t session_deadline_us(const struct director_session *s, bool may_attach);

/* A lease runs, and the director obeyed now has answered for it: whatever it gave up it has said so by then. */
bool session_has_lease(const struct director_session *s, uint64_t now_us);
/* Its name, or "" when nobody told it. */
const char *session_peer_name(const struct director_session *s, struct id id);

#endif
