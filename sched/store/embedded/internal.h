/* The store's inside: what its files share. Nobody else includes this, but for its own test. */
#ifndef SCHED_STORE_EMBEDDED_INTERNAL_H
#define SCHED_STORE_EMBEDDED_INTERNAL_H

#include "sched/state/batch.h"
#include "sched/state/schema_version.h"
#include "sched/store/embedded/encryption.h"
#include "sched/store/embedded/membership_plan.h"
#include "sched/store/embedded/snapshot.h"
#include "sched/store/raft/known_nodes.h"
#include "sched/store/raft/raft.h"
#include "sched/store/store.h"

/* What a disk or read token is about; the count above it tells an old answer from a new one. */
enum embedded_disk_op {
	DISK_OP_WAL_WRITE = 1,
	DISK_OP_SNAPSHOT_WRITE,
	DISK_OP_SNAPSHOT_RECEIVE,
	DISK_OP_SNAPSHOT_READ,
	DISK_OP_QUARANTINE,
	DISK_OP_GENERATION_WRITE,
	DISK_OP_WAL_READBACK,
};

/* A director's word under way. */
struct commit_request {
	uint64_t token;
	uint64_t wait_for; /* commit: its index; fence: its round */
	uint64_t term;
	size_t growth;
	struct buffer
		plaintext; /* commit: as it came, so that its own leader need not open what it sealed */
};

/* First in, first out, bounded by STORE_PENDING_MAX. */
struct commit_queue {
	struct commit_request *ring;
	uint32_t head;
	uint32_t count;
};

/* A snapshot on its way to one follower: one piece at a time. */
struct snapshot_send {
	struct id voter; /* none: unused */
	uint64_t index;
	uint64_t offset;
	uint64_t read_token; /* of the read under way; 0: none */
	uint64_t last_read_us;
	uint64_t installed_index; /* index of the last one installed there */
};

/* One voter's start, as heard or as recorded. */
struct voter_boot {
	struct id voter;
	uint64_t boot;
	uint64_t nonce;
	uint64_t first_seen_us;
	uint64_t next_notify_us; /* not told again before that it was copied */
	bool cloned;             /* two starts at once: none is listened to */
};

/* A vote that is to be given up. */
struct vote_release {
	struct id node;
	bool permanent;        /* for good; else it only stops */
	bool local;            /* asked for here: answered by a TELL; else by a message */
	bool needs_change;     /* leader: the set must do without it */
	bool announced;        /* the others know */
	struct peer requester; /* who asked */
	struct id voter;       /* its */
	uint64_t deadline_us;  /* then it was in vain */
	uint64_t next_send_us; /* when to ask again */
};

/* Generations, as this node knows them. */
struct generation_sync {
	struct generation latest;  /* the last one heard of; nodes without a store know it, too */
	struct generation foreign; /* of another store of this cluster; number 0: none was met */
	bool checked_at_boot;      /* whether what we know outlives what we live in */
	uint64_t write_token;      /* of its write; 0: none is under way */
	uint64_t write_retry_us;   /* when to write it again; 0: it is written */
	bool rival_logged;         /* a node without a store met two */
	uint64_t next_sync_us;     /* not before then are strangers shown ours again */
	/* Where the survivors' logs end, by seat of the generation. */
	bool reported[STORE_REPLICAS_MAX];
	uint64_t report_term[STORE_REPLICAS_MAX];
	uint64_t report_index[STORE_REPLICAS_MAX];
	uint64_t next_report_us; /* when to tell ours again */
	/* a start asks */
	bool probing;
	uint64_t next_probe_us;
	uint64_t probe_deadline_us; /* 0: not begun */
	struct id responders[STORE_REPLICAS_MAX];
	uint32_t responder_count;
};

/* What one node said when a person wanted to confirm a loss. */
struct recovery_response {
	struct id node;
	struct id voter;
	uint64_t last_index;
	uint64_t last_term;
	bool has_leader;
	uint32_t alive_count;
	struct id alive[STORE_REPLICAS_MAX];
};

/*     NONE --quorum_recovery_handle_request--> ASKS --(all said, or 2 s) refused, or the question: answered--> NONE
 *                         ASKS --act, and nothing changed (quorum_recovery_turn)--> BEGINS --somebody leads, or 10 s--> NONE */
enum recovery_phase {
	RECOVERY_IDLE,
	RECOVERY_PROBING,
	RECOVERY_ELECTING,
};

struct quorum_recovery {
	enum recovery_phase phase;
	bool is_retire;
	bool confirmed;
	uint64_t preview_digest; /* acts: what the person was told */
	struct peer client;
	enum link_purpose purpose;
	uint64_t request_id;
	uint32_t uid;
	uint64_t probe_token;
	uint64_t next_probe_us;
	uint64_t deadline_us;
	uint32_t name_count;
	char names[STORE_REPLICAS_MAX][NAME_MAX_LEN + 1];
	uint32_t response_count;
	struct recovery_response responses[2 * STORE_REPLICAS_MAX];
};

struct embedded_store {
	struct embedded_config cfg;
	struct rng rng;
	struct known_nodes known_nodes;
	struct wal wal;
	struct raft raft;
	struct kv *kv;
	uint64_t applied;
	uint64_t applied_term;
	uint64_t now_us;
	uint64_t wall_us;
	uint64_t disk_op_count; /* counts tokens */
	uint64_t wal_token;
	enum err fault;
	bool disk_full; /* the disk: the run is tried again */
	uint64_t wal_retry_us;
	bool boot_synced;      /* this start's boot count is synced: we may speak */
	bool restored_pending; /* RESTORED is owed to the director */
	bool marked;           /* the birth's mark is on the disk */
	bool ready_logged;
	bool foreign_said;
	uint64_t empty_us; /* when to say again that there is no store */

	struct notification lead; /* as last told */
	bool lead_told;
	struct id old_director; /* and of what epoch: as last logged */
	struct epoch old_epoch;
	const char *old_why;  /* it was lost */
	uint64_t say_lost_us; /* when to say so; UINT64_MAX: there is nothing to say */
	bool lost_said;
	uint64_t old_lost_us; /* when it was last heard, or this start; 0: it leads still */
	struct commit_queue commits;
	struct commit_queue fences;
	size_t pending_growth; /* of the commits under way */

	/* birth and hello */
	bool accepted[STORE_REPLICAS_MAX]; /* by place in the wal's proposal */
	struct id accepted_voter[STORE_REPLICAS_MAX];
	bool declined[STORE_REPLICAS_MAX];       /* it holds nothing of it */
	uint64_t said_empty[STORE_REPLICAS_MAX]; /* the proposer's: the starts that held nothing */
	uint64_t patience_us;                    /* so long the proposer is waited for */
	bool refused;                            /* our proposal was: it is to be withdrawn */
	uint64_t hello_us;                       /* when to say it again */
	uint64_t warm_us;
	bool hello_owed; /* an answer that waits for the wal to be durable */
	struct peer hello_to;

	/* seats */
	uint64_t seats_us;    /* when to look at them again */
	uint64_t seats_round; /* of the fence before a change; 0: none */
	struct voters votes;  /* as last noted: who votes, and since when */
	uint64_t votes_index;
	uint64_t votes_us;
	uint64_t
		pair_us; /* since when two could vote while a third is waited for; 0: they could not */
	struct vote_release partings[STORE_REPLICAS_MAX];
	uint32_t parting_count;

	/* standbys, while we lead */
	struct standby standbys[STORE_REPLICAS_MAX]; /* as last told */
	uint32_t standby_count;
	bool standby_quorum; /* without us */
	bool standbys_told;
	uint64_t mark_us;
	uint64_t mark[2]; /* what was committed at mark_us, and the time before */

	/* snapshots */
	struct snapshot_header snapshot; /* the newest whole one; index 0: none */
	uint64_t snapshot_size;
	bool snapshot_read; /* at start, and not known to be durable: what it replaces stays */
	uint64_t read_token;
	struct snapshot_writer writer;
	struct kv *withering; /* an older version of the map, let go of a little in each turn */
	uint64_t compact_to;  /* the log's base is to rise so far, a little in each turn */
	uint64_t writer_token;
	struct snapshot_reader reader; /* receiving */
	bool receiving;
	bool received; /* waits for its sync */
	uint64_t receive_index;
	uint64_t receive_offset;
	uint64_t receive_token;
	struct peer receive_from;
	struct id receive_voter;
	struct snapshot_send shipments[STORE_REPLICAS_MAX];
	uint64_t no_room_us; /* no snapshot is begun before that; 0: the last one found room */
	uint64_t stale_snapshots[16]; /* files to drop at the first turn */
	uint32_t stale_count;

	struct generation_sync generations;
	struct quorum_recovery recovery;
	uint64_t quorum_lost_us; /* since when no majority is heard; 0: one is */

	/* a state being set aside: until the disk answers there is no other */
	uint64_t aside_token; /* 0: none is */
	uint32_t aside_tries;
	char aside[64]; /* the folder's new name */

	uint64_t readback_token; /* entries being read back from the log; 0: none are */

	struct voter_boot starts[2 * STORE_REPLICAS_MAX];
	uint32_t start_count;
	bool twin_said;
	uint64_t rejected;
	uint64_t malformed;
	struct buffer scratch;
	struct buffer plaintext;
};

bool embedded_is_scheduler(const struct embedded_store *s);
uint64_t embedded_new_disk_token(struct embedded_store *s, enum embedded_disk_op op);

/* commits.c: the director's words, and what is applied */
void commits_propose(struct embedded_store *s, const struct notification *notification,
		     struct outbox *outbox);
void commits_fence(struct embedded_store *s, const struct notification *notification,
		   struct outbox *outbox);
void commits_fini(struct embedded_store *s);
void commits_resolve_pending(struct embedded_store *s,
			     struct outbox *outbox); /* answers what can be answered */
void commits_apply(struct embedded_store *s, struct outbox *outbox);
void leadership_notify(struct embedded_store *s, struct outbox *outbox);
void leadership_log_loss(struct embedded_store *s, struct outbox *outbox);
bool embedded_is_serving(const struct embedded_store *s);

/* Tells that nobody leads here: there is no store any more. */
void leadership_reset(struct embedded_store *s, struct outbox *outbox);

/* aside.c: a state that does not count any more */
/* Stops at once; the folder gets a dated name, and this node goes on as one that holds nothing. `why` is for people. */
void quarantine_begin(struct embedded_store *s, const char *reason, struct outbox *outbox);
bool quarantine_in_progress(const struct embedded_store *s);
void quarantine_handle_rename(struct embedded_store *s, enum err err, struct outbox *outbox);

/* lineage.c: generations, shown and heard */
const struct generation *embedded_generation(const struct embedded_store *s);
void generation_sync_init(struct embedded_store *s, const struct disk_reader *disk);
void generation_sync_turn(struct embedded_store *s, struct outbox *outbox);
void generation_sync_step(struct embedded_store *s, const struct peer *from,
			  const struct raft_message *msg, struct outbox *outbox);
/* A message of another generation came: whoever is behind is shown why. */
void generation_sync_handle_mismatch(struct embedded_store *s, const struct peer *from,
				     const struct raft_message *msg, struct outbox *outbox);
/* With our head, whatever we are. */
void generation_sync_send(struct embedded_store *s, const struct peer *to, struct raft_message *msg,
			  struct outbox *outbox);
/* `g` is a child of ours and seats us. */
void generation_sync_adopt(struct embedded_store *s, const struct generation *gen,
			   struct outbox *outbox);
/* Alive or suspect in any view. */
bool embedded_sees_alive(const struct embedded_store *s, struct id node);
void generation_sync_handle_write(struct embedded_store *s, enum err err, struct outbox *outbox);
/* The director hears how its generation began. */
void notify_generation(struct embedded_store *s, struct outbox *outbox);
void generation_sync_reset(struct embedded_store *s);
uint64_t generation_sync_deadline_us(const struct embedded_store *s);

/* loss.c: a person confirms a loss, or retires a generation */
void quorum_recovery_handle_request(struct embedded_store *s, const struct event *event,
				    struct outbox *outbox);
void quorum_recovery_handle_probe_response(struct embedded_store *s, const struct peer *from,
					   const struct raft_message *msg);
void quorum_recovery_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t quorum_recovery_deadline_us(const struct embedded_store *s);

/* birth.c: how a store comes to be here, and how others hear of it */
/* A wal of which nothing came: a birth, or an offer; it may be forgotten without a trace. */
bool bootstrap_is_blank(const struct embedded_store *s);
/* It was accepted, and somebody who must accept it, or could have, does not answer. */
bool bootstrap_is_stalled(const struct embedded_store *s);
/* That one is of whom nothing is known: it did not say that it holds nothing, nor does it live and hold it. */
bool bootstrap_is_missing(const struct embedded_store *s, uint32_t slot);
/* A person says that those who do not answer are lost for good: it never was, here and where it was accepted. */
void bootstrap_abort(struct embedded_store *s, struct outbox *outbox);
void bootstrap_discard_wal(struct embedded_store *s, struct outbox *outbox);
void bootstrap_init(struct embedded_store *s, const struct disk_reader *disk);
void bootstrap_turn(struct embedded_store *s, struct outbox *outbox);
void bootstrap_step(struct embedded_store *s, const struct peer *from,
		    const struct raft_message *msg, struct outbox *outbox);
uint64_t bootstrap_deadline_us(const struct embedded_store *s);
/* The least level that all members and all schedulers alive have announced; 0: somebody has not yet. */
uint32_t common_schema_version(const struct embedded_store *s);

/* seats.c: who should sit */
uint32_t membership_candidates(const struct embedded_store *s,
			       struct membership_candidate out[STORE_MEMBERS_MAX]);
struct membership_policy membership_policy(const struct embedded_store *s);
void membership_turn(struct embedded_store *s, struct outbox *outbox);

/* parting.c: a vote that is to be given up */
void leave_begin(struct embedded_store *s, const struct notification *notification,
		 struct outbox *outbox);
void leave_step(struct embedded_store *s, const struct peer *from, const struct raft_message *msg,
		struct outbox *outbox);
void leave_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t leave_deadline_us(const struct embedded_store *s);
const struct vote_release *leave_find(const struct embedded_store *s,
				      struct id node); /* NULL: it stays */

/* starts.c: whose voice counts */
bool clone_check_sender(struct embedded_store *s, const struct peer *from,
			const struct raft_message *msg, struct outbox *outbox);
bool clone_is_detected(const struct embedded_store *s, struct id voter);
/* Who learns says nothing by itself: it is told when it says hello. */
void clone_handle_hello_response(struct embedded_store *s, const struct peer *from,
				 const struct raft_message *msg, struct outbox *outbox);
void clone_handle_own_id(struct embedded_store *s, const struct peer *from,
			 const struct raft_message *msg, struct outbox *outbox);
/* A hello shows that we lead alone on a log that was put back: true when its sender is not to be dealt with. */
bool clone_detect_rollback(struct embedded_store *s, const struct peer *from,
			   const struct raft_message *msg, struct outbox *outbox);
/* So does another leader's message. */
bool clone_detect_second_leader(struct embedded_store *s, const struct raft_message *msg,
				struct outbox *outbox);
/* The set with what was heard of starts since; false: nothing. */
bool clone_record_boots(struct embedded_store *s, struct voters *next);
/* What raft found of a start that lacks what it should have. */
void clone_check_lost_entries(struct embedded_store *s, struct outbox *outbox);
void clone_handle_notice(struct embedded_store *s, const struct raft_message *msg,
			 struct outbox *outbox);

/* recall.c: what a witness that leads holds only on its disk */
void wal_readback_turn(struct embedded_store *s, struct outbox *outbox);
void wal_readback_handle_read(struct embedded_store *s, const struct event *event);

/* ship.c: snapshots taken, shipped, received */
void snapshot_transfer_turn(struct embedded_store *s, struct outbox *outbox);
void snapshot_transfer_step(struct embedded_store *s, const struct peer *from,
			    const struct raft_message *msg, struct outbox *outbox);
void snapshot_transfer_handle_read(struct embedded_store *s, const struct event *event,
				   struct outbox *outbox);
void snapshot_transfer_handle_sync(struct embedded_store *s, uint64_t token, struct outbox *outbox);
uint64_t snapshot_transfer_deadline_us(const struct embedded_store *s);
void snapshot_transfer_end_receive(struct embedded_store *s);
/* The disk is full: what was being written is given up, and tried again after a while. */
void snapshot_transfer_handle_disk_full(struct embedded_store *s, struct outbox *outbox);

/* standby.c: who could take over */
void standby_turn(struct embedded_store *s, struct outbox *outbox);
/* It has all that was committed a moment ago: what is on its way does not count. We lead. */
bool standby_is_caught_up(const struct embedded_store *s, const struct raft_progress *follower);

void embedded_fail(struct embedded_store *s, enum err err, const char *reason,
		   struct outbox *outbox);

#endif
