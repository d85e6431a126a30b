/* The ledger: which schedulers hold each pinned blob. Every scheduler keeps one in memory, so a new
 * director has it at once, and a standby can tell the tolerance.
 *
 * The scan enters the blobs, and says which are here. Each other scheduler is asked with
 * RPC_BLOB_COPY, which also makes it fetch what it lacks. A pinned blob is never evicted, so a holder
 * is asked again only if gossip has news of it, in a recount, after a loss, or while somebody asks about
 * a scheduler that is down. The others are asked until they have it.
 *
 * A scheduler that loses its copy asks all others again. Each question says whether its sender lacks the
 * blob, so whoever still counts that copy asks in return.
 *
 * A scheduler that leaves first withdraws: from then on, it says so in every answer. Only then does
 * it ask for a recount. So of two that leave, at most one can count on the other, and that other
 * cannot count on the first. */
#pragma once

#include "sched/files/transfer/internal.h"
#include "sched/shared/api/sole_files.h"

/* Requests in flight to one scheduler. Each may start a fetch there, and new uploads need the rest. */
#define LEDGER_WINDOW 2u

enum holding {
	HOLDING_UNKNOWN,
	HOLDING_HELD,
	HOLDING_LEAVING, /* it has the blob, but does not count */
	HOLDING_COPYING,
	HOLDING_MISSING, /* and it has found no source */
	HOLDING_NO_ROOM,
	HOLDING_DISK_FAILED, /* it may have the blob all the same */
};

struct ledger_answer {
	uint8_t holding; /* enum holding */
	bool is_asked;
	bool is_fresh; /* the question was sent after the last recount began */
};

struct ledger_entry {
	struct blob_id id;
	struct file_user user;
	enum blob_need need; /* below NEED_ACTIVE only on a scheduler that is leaving */
	uint64_t scan_serial,
		found_serial;      /* of the last scans that entered it, and found it here */
	uint64_t trusted_until_us; /* its admission has confirmed two holders */
	bool is_here;
};

struct ledger_request {
	struct blob_id id;
	struct peer_round round;
	uint64_t request_id; /* 0 if the slot is free */
};

struct ledger_peer {
	struct ledger_answer *answers; /* one for each entry */
	bool is_live;                  /* otherwise it has no answers */
	uint32_t cursor;               /* all entries before it are asked */
	struct ledger_request requests[LEDGER_WINDOW];
};

struct ledger {
	struct ledger_entry *entries;
	uint32_t count, capacity;
	struct id_map by_key;
	struct ledger_peer *peers; /* in the order of `schedulers` */
	uint32_t peer_count, peer_capacity;
	uint64_t scan_serial;
	bool is_cut, is_scan_cut; /* the last scan, or the current one, has found too many blobs */
	bool was_alone; /* blobs that no scan has entered may have been admitted with one copy */
	uint64_t joined_us; /* when this node last stopped being alone; UINT64_MAX while it is */
	uint64_t recounted_us;
	uint64_t asks_holders_until_us;
	/* Of the last scan, and of the current one: the pinned files that only a worker has. */
	uint32_t unstored_count, next_unstored_count;
	uint64_t retry_us; /* UINT64_MAX if there is nobody to ask again */
};

/* Discard the holders' old answers, and keep the new ones recent for a while. */
void ledger_watch_holders(struct transfer *t);
/* NULL if the blob is not pinned. */
struct ledger_entry *ledger_find(const struct ledger *ledger, const struct blob_id *id);
