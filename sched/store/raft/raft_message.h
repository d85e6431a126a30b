/* What stores say to each other: the body of one FRAME_STORE.
 *
 * [kind, store, generation's mark, from voter, to voter, boot, nonce, term, …fields of the kind]. Every message names the
 * store and its generation; another's is refused, with the record as the reason. `boot` and `nonce` are the sender's start: one voter that is heard from two
 * starts at once has been copied. Unknown trailing fields are skipped. */
#ifndef SCHED_STORE_RAFT_RAFT_MESSAGE_H
#define SCHED_STORE_RAFT_RAFT_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "core/machine/notification.h"
#include "sched/store/raft/log.h"

/*
 *     candidate: PREVOTE -> PREVOTED    VOTE -> VOTED
 *     leader:    APPEND -> APPENDED     SNAPSHOT -> SNAPSHOTTED     TRANSFER ->
 *     member:    GIVE_UP -> GIVEN_UP     (leader) COPIED ->
 *     anybody:   HELLO -> HELLOED       PROPOSE -> ACCEPTED | REFUSED     WITHDRAWN ->
 *                ASK -> SAY | GENERATION     GENERATION ->     REPORT ->
 */
enum raft_message_kind {
	RAFT_PRE_VOTE = 1, /* would you vote for me? moves nobody's term */
	RAFT_PRE_VOTE_RESPONSE,
	RAFT_REQUEST_VOTE,
	RAFT_REQUEST_VOTE_RESPONSE,
	RAFT_APPEND_ENTRIES,
	RAFT_APPEND_ENTRIES_RESPONSE,
	RAFT_INSTALL_SNAPSHOT,
	RAFT_INSTALL_SNAPSHOT_RESPONSE,
	RAFT_TIMEOUT_NOW, /* stand for election now */
	RAFT_HELLO,       /* from a leader: here is a store; without one: what have you? */
	RAFT_HELLO_RESPONSE,
	RAFT_BOOTSTRAP_PROPOSE, /* birth */
	RAFT_BOOTSTRAP_ACCEPT,
	RAFT_BOOTSTRAP_REJECT,
	RAFT_BOOTSTRAP_WITHDRAW,
	RAFT_LEAVE = 32,     /* a member goes: what becomes of its vote? */
	RAFT_LEAVE_RESPONSE, /* the leader's answer */
	RAFT_CLONE_NOTICE, /* from the leader: your log was copied or put back, and you have no seat */
	RAFT_GENERATION = 48, /* the record of mine */
	RAFT_PROBE,           /* what do you hold? */
	RAFT_PROBE_RESPONSE,  /* that */
	RAFT_LOG_REPORT,      /* where my log ends: before a generation's first election */
};

enum raft_replica_state {
	REPLICA_EMPTY,    /* no store here */
	REPLICA_PROPOSED, /* a birth was accepted */
	REPLICA_PRESENT,  /* this very store, or another: message.store says which */
};

struct raft_message {
	enum raft_message_kind kind;
	struct id store;
	uint64_t generation_tag; /* its mark (sched/store/raft/generation.h); 0: no store */
	struct id from;          /* voter */
	struct id to;            /* voter; none: whoever is there */
	uint64_t boot;
	uint64_t nonce;
	uint64_t term;
	union {
		struct {
			uint64_t last_index;
			uint64_t last_term;
			bool transfer; /* the leader itself wants it */
		} vote;
		struct {
			bool granted;
			uint64_t requested_term; /* the term that was asked for */
		} vote_response;
		struct {
			uint64_t prev_index;
			uint64_t prev_term;
			uint64_t commit_index;
			uint64_t round; /* of the read fence */
			uint32_t count;
			struct bytes
				entries; /* count packed entries: raft_message_next_entry takes one */
		} append;
		struct {
			bool success;
			uint64_t
				match_index; /* good: equal and synced up to here. else: look from here */
			uint64_t round;
			bool wants_snapshot; /* a witness whose log grew long */
			uint64_t
				last_index; /* end of its log; UINT64_MAX: the first version does not say */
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
			uint64_t offset; /* wants the bytes from here */
			bool done;       /* installed and synced */
		} snapshot_response;
		struct {
			enum raft_replica_state replica; /* HELLOED */
			bool scheduler;                  /* HELLOED */
			bool is_leader;                  /* HELLO: the sender leads this store */
			uint32_t
				supported_schema; /* known there; one that does not say: SCHEMA_INITIAL */
			uint32_t current_schema; /* HELLO of a leader: the state's level */
			/* The last entry known to be committed there; 0: none, or the sender does not say. */
			uint64_t commit_index;
			uint64_t commit_term;
		} hello;
		struct {
			uint32_t count;
			struct id nodes[STORE_REPLICAS_MAX];
			/* Who is asked said in this start that it holds nothing, and accepts in no other. 0: it said
			 * nothing; UINT64_MAX: the first version does not say. */
			uint64_t nonce;
		} propose;
		struct {
			bool permanent;                  /* GIVE_UP: for good */
			enum vote_release_result result; /* GIVEN_UP */
		} leave;
		struct {
			uint64_t boot; /* the start that is meant */
			uint64_t nonce;
		} clone;
		struct bytes record; /* GENERATION: packed, checked */
		struct {
			uint64_t token;
		} probe;
		struct {
			uint64_t token; /* of the question */
			uint64_t last_index;
			uint64_t last_term;
			bool scheduler;
			bool has_leader; /* it leads, or hears a leader */
			uint32_t count;
			struct id alive
				[STORE_REPLICAS_MAX]; /* voters' nodes that its views hold alive or suspect */
		} probe_response;
		struct {
			uint64_t last_index;
			uint64_t last_term;
		} report;
	};
};

/* Entries are put one by one after raft_message_encode of an APPEND that announces how many. */
MUST_USE enum err raft_message_encode(const struct raft_message *msg, struct buffer *out);
MUST_USE enum err raft_message_encode_entry(const struct raft_entry *entry, struct buffer *out);
/* Checks everything, each entry too; borrows. */
MUST_USE enum err raft_message_decode(struct bytes body, struct raft_message *out);
/* Takes the next entry off `entries`, which raft_message_decode has checked; its index is the caller's. */
struct raft_entry raft_message_next_entry(struct bytes *entries, uint64_t index);

#endif
