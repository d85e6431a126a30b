/* Messages between the nodes of the embedded store. Each is the body of one FRAME_STORE:
 *
 *      [kind, store, generation tag, from voter, to voter, boot, nonce, term, payload...]
 *
 * A message from another generation is rejected and answered with the generation record. `boot` and
 * `nonce` identify the sender's boot, which reveals a cloned voter. Unknown trailing fields are
 * skipped. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/machine/notification.h"
#include "sched/store/raft/limits.h"
#include "sched/store/raft/log.h"

/* The values are wire format. Exchanges, by initiator (* has a _RESPONSE):
 *
 *      candidate   PRE_VOTE*, REQUEST_VOTE*
 *      leader      APPEND_ENTRIES*, INSTALL_SNAPSHOT*, TIMEOUT_NOW, CLONE_NOTICE
 *      member      LEAVE*, LOG_REPORT
 *      any node    HELLO*, GENERATION, PROBE* (answered with GENERATION on a mismatch),
 *                  BOOTSTRAP_PROPOSE (answered with _ACCEPT or _REJECT), BOOTSTRAP_WITHDRAW */
enum raft_message_kind {
	RAFT_PRE_VOTE = 1,
	RAFT_PRE_VOTE_RESPONSE,
	RAFT_REQUEST_VOTE,
	RAFT_REQUEST_VOTE_RESPONSE,
	RAFT_APPEND_ENTRIES,
	RAFT_APPEND_ENTRIES_RESPONSE,
	RAFT_INSTALL_SNAPSHOT,
	RAFT_INSTALL_SNAPSHOT_RESPONSE,
	RAFT_TIMEOUT_NOW, /* leadership transfer: campaign at once */
	RAFT_HELLO,       /* asks for the replica state; from a leader, also an invitation */
	RAFT_HELLO_RESPONSE,
	RAFT_BOOTSTRAP_PROPOSE,
	RAFT_BOOTSTRAP_ACCEPT,
	RAFT_BOOTSTRAP_REJECT,
	RAFT_BOOTSTRAP_WITHDRAW,
	RAFT_LEAVE = 32,      /* the sender is stopping or leaving */
	RAFT_LEAVE_RESPONSE,  /* only from the leader */
	RAFT_CLONE_NOTICE,    /* the recipient was removed as a clone */
	RAFT_GENERATION = 48, /* the sender's generation record */
	RAFT_PROBE,           /* asks for the log position and view of the members */
	RAFT_PROBE_RESPONSE,
	RAFT_LOG_REPORT, /* a survivor's log position, before a generation's first election */
};

enum raft_replica_state {
	REPLICA_EMPTY,    /* no WAL */
	REPLICA_PROPOSED, /* accepted a bootstrap proposal */
	REPLICA_PRESENT,  /* belongs to the store named in the header */
};

/* What a leader tells a node whose role is automatic. Other nodes ignore it. */
enum raft_role_offer {
	OFFER_SCHEDULER,
	OFFER_UNDECIDED, /* others have been invited; a later hello decides */
	OFFER_WORKER,
};

/* Trailing fields of PreVote, RequestVote, AppendEntries and their responses; see timing.h. */
struct raft_message_timing {
	bool present;
	/* A request has the sender's monotonic clock. A response echoes that of the latest request
	 * plus the time since it arrived, or has 0. */
	uint64_t clock_us;
	/* A request has the delay behind the sender's timeouts, and a response its sync time. */
	uint64_t delay_us;
	/* Voter ids: the sender's if its disk is stalled and, from a leader, those of the members
	 * that are stalled or unresponsive. */
	uint32_t unhealthy_count;
	struct id unhealthy[STORE_REPLICAS_MAX];
};

struct raft_message {
	enum raft_message_kind kind;
	struct id store;
	uint64_t generation_tag; /* see generation.h; 0 if the sender knows no store */
	struct id from;          /* voter id */
	struct id to;            /* voter id; none addresses the node itself */
	uint64_t boot;
	uint64_t nonce;
	uint64_t term;
	struct raft_message_timing timing;
	bool relayed; /* not on the wire: a leader's message, from a worker in secure mode */
	union {
		struct {
			uint64_t last_index;
			uint64_t last_term;
			bool transfer; /* the leader requested this election */
		} vote;
		struct {
			bool granted;
			uint64_t requested_term;
		} vote_response;
		struct {
			uint64_t prev_index;
			uint64_t prev_term;
			uint64_t commit_index;
			uint64_t round; /* fence round, echoed in the response */
			uint32_t count;
			/* Still encoded; read with raft_message_next_entry. */
			struct bytes entries;
			/* If set, the encoder takes the entries from here instead. */
			const struct raft_log *log;
		} append;
		struct {
			bool success;
			/* On failure, a hint: the prev_index to try next. */
			uint64_t match_index;
			uint64_t round;
			bool wants_snapshot; /* a witness needs to compact its log */
			uint64_t last_index; /* end of the follower's log */
		} append_response;
		struct {
			uint64_t index;
			uint64_t index_term;
			uint64_t offset;
			bool done;
			struct bytes chunk;
		} snapshot;
		struct {
			uint64_t index;
			uint64_t offset; /* next byte wanted */
			bool done;       /* installed and synced */
		} snapshot_response;
		struct {
			enum raft_replica_state replica;
			bool scheduler;
			bool is_leader;
			/* The highest schema version the sender supports, and that of its state.
			 * Both default to the first version if omitted. */
			uint32_t supported_schema;
			uint32_t current_schema;
			/* The sender's last committed entry; 0 if none or omitted. */
			uint64_t commit_index;
			uint64_t commit_term;
			uint32_t expected_machines; /* see embedded/majority.h; 0 if omitted */
			enum raft_role_offer offer;
			/* See embedded/role_orders.c. All are false if omitted. */
			bool is_agent; /* the sender's role is automatic */
			bool declines; /* it wants neither to schedule nor to vote */
			bool is_order; /* change to the role in `offer`; in a response: a refusal */
			/* Only from a worker, for the choice of the one to promote. */
			bool is_unhealthy;
			uint32_t uptime_s;
		} hello;
		struct {
			uint32_t count;
			struct id nodes[PROPOSAL_NODES_MAX];
			/* The boot nonce under which the recipient reported being empty. It accepts
			 * under no other. 0 only asks whether it has accepted. */
			uint64_t nonce;
		} propose;
		struct {
			bool permanent;                  /* in the request */
			enum vote_release_result result; /* in the response */
		} leave;
		struct {
			uint64_t boot; /* the recipient's boot that the notice is for */
			uint64_t nonce;
		} clone;
		struct bytes record; /* RAFT_GENERATION: encoded, and validated by the decoder */
		struct {
			uint64_t token;
		} probe;
		struct {
			uint64_t token; /* echoed from the probe */
			uint64_t last_index;
			uint64_t last_term;
			bool scheduler;
			bool has_leader; /* it leads, or had recent contact with a leader */
			uint32_t count;
			/* Node ids of the members that it sees as alive or suspect. */
			struct id alive[STORE_REPLICAS_MAX];
			/* Its configuration, encoded, and validated by the decoder; or empty. */
			struct bytes voters;
		} probe_response;
		struct {
			uint64_t last_index;
			uint64_t last_term;
		} report;
	};
};

bool raft_message_has_timing(enum raft_message_kind kind);

/* Both functions append to `out`. */
MUST_USE enum err raft_message_encode(const struct raft_message *msg, struct buffer *out);
MUST_USE enum err raft_message_encode_entry(const struct raft_entry *entry, struct buffer *out);
/* Validate and decode a message, including its entries. `out` borrows from `body`, and is unchanged
 * on failure. */
MUST_USE enum err raft_message_decode(struct bytes body, struct raft_message *out);
/* Consume the next entry of a decoded AppendEntries. Indexes are not on the wire, so the caller
 * supplies `index`. */
struct raft_entry raft_message_next_entry(struct bytes *entries, uint64_t index);
