/* Private state of the transfer core, and the interfaces between its files. */
#pragma once

#include "core/base/minmax.h"
#include "sched/files/transfer/blob_writer.h"
#include "sched/files/transfer/limits.h"
#include "sched/files/transfer/results.h"

/* Where a response goes. */
struct caller {
	struct peer peer;
	enum link_purpose purpose;
	uint64_t request_id;
};

struct scheduler_peer {
	struct peer peer;
	bool live, has_worker;
	uint64_t down_since_us;
	uint64_t awaited_until_us; /* UINT64_MAX unless it was replaced or removed */
	char name[NAME_MAX_LEN + 1];
};

/* One pass over the live schedulers, until one of them succeeds. */
struct peer_round {
	struct peer peer;
	uint32_t next, left;
	uint64_t deadline_us;    /* for the peer's next response; after a failure, for the retry */
	enum blob_state failure; /* to report if none succeeds */
	bool failed;
};

struct scan {
	struct buffer cursor; /* the last key visited */
	bool running;
	bool waiting;                             /* for a fetch */
	bool stale;                               /* the last scan is out of date */
	bool is_next_awaited, is_current_awaited; /* see scan_await() */
	uint64_t started_us, next_us;
	uint64_t complete_us; /* the marks cover every record from before this time */
};

/* The arrays are allocated on first use, and are unordered. */
struct transfer {
	struct transfer_config config;
	struct blob_table table;
	uint64_t now_us;
	struct outbox *outbox; /* borrowed for the current call */
	uint64_t last_serial;  /* numbers disk effects, requests and uploads */
	uint64_t next_collect_us;
	uint64_t leader_since_us; /* UINT64_MAX while no leader is known */
	uint64_t disk_failed_until_us;
	uint64_t search_started_us
		[SEARCHES_MAX];                /* see redirect.c; by a hash of the uid; 0 if none */
	uint64_t marker_token, next_marker_us; /* see cache.c */
	bool has_new_disk_limit;
	bool turn_again;  /* a task has ended, which its callers have yet to see */
	uint64_t version; /* changes with every step and turn */
	struct scan scan;
	struct ledger *ledger;
	/* For transfer_want_input(): a blob that no scheduler has, and the message about it. */
	struct blob_id lost_blob;
	char lost_error[80];
	struct part_progress input_progress;

	struct scheduler_peer *schedulers; /* except this node */
	uint32_t scheduler_count, scheduler_capacity;
	uint32_t rotation; /* spreads the rounds over them */
	struct upload *uploads;
	uint32_t upload_count, upload_capacity;
	struct staged_blob *staged;
	uint32_t staged_count, staged_capacity;
	uint64_t staging_idle_us;
	struct early_copy *early_copies; /* a queue */
	uint32_t early_copy_count, early_copy_capacity;
	struct redirect *redirects;
	uint32_t redirect_count, redirect_capacity;
	struct blob_fetch *fetches;
	uint32_t fetch_count, fetch_capacity;
	uint64_t fetch_changes; /* counts their starts, ends and changes of source */
	uint32_t
		worker_failures; /* of other workers as sources, in a row, since the last new upload */
	struct shared_fetch *shared;
	uint32_t shared_count, shared_capacity;
	struct swarm *swarms;
	uint32_t swarm_count, swarm_capacity;
	struct blob_read *reads;
	uint32_t read_count, read_capacity;
	struct copy_request *copies;
	uint32_t copy_count, copy_capacity;
	struct blob_poll *polls;
	uint32_t poll_count, poll_capacity;
	struct part_list *lists;
	uint32_t list_count, list_capacity;
	struct verification *verifications[VERIFICATIONS_MAX];
	struct result_read *result_reads;
	uint32_t result_read_count, result_read_capacity;
	struct result_pull *result_pulls; /* a list, as is the next */
	struct input_bundle *input_bundles;
	uint64_t over_limit_since_us[OVER_LIMIT_OWNERS_MAX]; /* by a hash of the uid */
	struct {
		struct id worker;
		uint64_t until_us;
	} readers[READERS_MAX];
	struct forwarder {
		struct id worker;
		struct peer peer; /* a scheduler through which its results could be read */
		uint64_t until_us;
	} forwarders[FORWARDERS_MAX]; /* by a hash of the worker */
};

static inline void begin_call(struct transfer *t, uint64_t now_us, struct outbox *outbox)
{
	t->now_us = now_us;
	t->outbox = outbox;
}

static inline bool self_is_leaving(const struct transfer *t)
{
	return t->config.is_leaving && t->config.is_leaving(t->config.context);
}

/* The length of the chunk at `offset`. */
static inline uint32_t chunk_len(const struct blob_id *id, uint64_t offset)
{
	return id->size - offset < FILE_CHUNK_MAX ? (uint32_t)(id->size - offset) : FILE_CHUNK_MAX;
}

/* --- schedulers.c: other schedulers, and requests to them --- */
void schedulers_handle_member(struct transfer *t, const struct notification *notification);
bool schedulers_sent(const struct transfer *t, const struct event *frame);
bool schedulers_any_live(const struct transfer *t);
/* Whether one is down that may return with its blobs. */
bool schedulers_any_awaited(const struct transfer *t);
/* Whether this node is or knows a live scheduler, and awaits none. */
bool schedulers_all_live(const struct transfer *t);
/* Whether this node's disk has failed recently, and two others are alive to hold the copies. */
bool schedulers_store_instead(const struct transfer *t);
/* NULL unless it is another scheduler, and alive. */
const struct peer *schedulers_find_director(const struct transfer *t);
/* The name of this node or another scheduler. */
const char *schedulers_name(const struct transfer *t, struct id id);
/* Make the next round begin with this scheduler. */
void schedulers_prefer(struct transfer *t, struct id id);
struct peer_round peer_round_begin(struct transfer *t, enum blob_state failure);
/* Move to the next scheduler. Returns false, and marks the round as failed, if there is none. */
bool peer_round_next(struct transfer *t, struct peer_round *round);
/* Expire the deadline if `event` reports the loss of the round's peer. */
void peer_round_check_loss(struct peer_round *round, const struct event *event);
void peer_round_send(const struct peer_round *round, enum rpc_method method, uint64_t request_id,
		     const struct blob_request *args, struct outbox *outbox);

/* --- caller.c: responses --- */
struct caller caller_of(const struct event *frame);
void caller_respond(const struct caller *caller, struct rpc_response response,
		    struct outbox *outbox);
void caller_refuse(const struct caller *caller, uint8_t code, const char *error,
		   struct outbox *outbox);
/* Report a state other than BLOB_READY. A storage failure is attributed to `node`. */
void caller_send_failure(const struct caller *caller, enum blob_state state, const char *node,
			 struct outbox *outbox);
void caller_send_status(const struct caller *caller, const struct blob_status *status,
			struct outbox *outbox);

/* --- upload.c: content from clients --- */
struct upload_options {
	uint32_t uid;
	bool forwarded;      /* the content will cross the network */
	bool is_last_resort; /* no other scheduler takes it */
};
void uploads_begin(struct transfer *t, const struct caller *caller, struct upload_options options);
void uploads_write(struct transfer *t, const struct caller *caller,
		   const struct rpc_request *request);
void uploads_step(struct transfer *t, const struct event *event);
void uploads_turn(struct transfer *t);
uint64_t uploads_deadline_us(const struct transfer *t);
void uploads_fini(struct transfer *t);

/* --- staging.c: complete blobs that are not durable yet --- */
/* Takes a writer that awaits its sync. */
void staging_add(struct transfer *t, struct blob_writer *w);
const struct blob_writer *staging_find(const struct transfer *t, const struct blob_id *id);
/* BLOB_PENDING if it is staged, BLOB_DISK_FAILED after its sync has failed, or else BLOB_MISSING. */
enum blob_state staging_state(const struct transfer *t, const struct blob_id *id);
/* The barrier: start moving this owner's staged blobs into the table. */
void staging_sync(struct transfer *t, uint32_t uid);
void staging_step(struct transfer *t, const struct event *event);
void staging_turn(struct transfer *t);
uint64_t staging_deadline_us(const struct transfer *t);
void staging_fini(struct transfer *t);

/* --- early_copy.c: copying parts during their upload --- */
void early_copies_add(struct transfer *t, const struct blob_id *id);
void early_copies_step(struct transfer *t, const struct event *event);
void early_copies_turn(struct transfer *t);
uint64_t early_copies_deadline_us(const struct transfer *t);

/* --- redirect.c: where an upload goes --- */
void redirects_begin_upload(struct transfer *t, const struct caller *caller,
			    const struct rpc_request *request);
/* The owner's upload is stored or has failed, so that the next one asks every scheduler again. */
static inline void redirects_end_search(struct transfer *t, uint32_t uid)
{
	t->search_started_us[uid % SEARCHES_MAX] = 0;
}
/* For RPC_BLOB_RECEIVE. */
void redirects_receive(struct transfer *t, const struct caller *caller,
		       const struct blob_request *args);
void redirects_step(struct transfer *t, const struct event *event);
void redirects_turn(struct transfer *t);
uint64_t redirects_deadline_us(const struct transfer *t);

/* --- read.c: reading stored blobs --- */
void blob_reads_serve(struct transfer *t, const struct event *frame,
		      const struct blob_request *args);
/* On a worker, for the holder of a ticket. */
void blob_reads_serve_ticket(struct transfer *t, const struct caller *caller,
			     const struct blob_request *args);
/* For a caller that may read the blob, which is here. */
void blob_reads_start(struct transfer *t, const struct caller *caller,
		      const struct blob_request *args);
/* Renew `checked_until_us`, or forget the blob if its file is gone. */
void blob_reads_check(struct transfer *t, const struct blob_id *id);
void blob_reads_complete(struct transfer *t, const struct event *event);

/* --- fetch.c: content from schedulers and other workers --- */
/* blob_fetches_want(), without the parts of a root. */
enum blob_state blob_fetches_want_one(struct transfer *t, const struct blob_id *id, struct id job);
/* The same for an attempt's checkpoint, which may exceed files_max until it is evicted. */
enum blob_state blob_fetches_want_checkpoint(struct transfer *t, const struct blob_id *id,
					     struct id job);
enum part_state blob_fetches_part_state(const struct transfer *t, const struct blob_id *id);
bool blob_fetches_include(const struct transfer *t, const struct blob_id *id);
bool blob_fetches_have_room(const struct transfer *t);
/* For a part that is PART_WANTED. Does nothing without room. */
void blob_fetches_start_from(struct transfer *t, const struct blob_id *id, struct id job,
			     const struct part_source *source);
/* Forget that no scheduler had the blob, because one may have received it since. */
void blob_fetches_forget_missing(struct transfer *t, const struct blob_id *id);
void blob_fetches_step(struct transfer *t, const struct event *event);
void blob_fetches_turn(struct transfer *t);
uint64_t blob_fetches_deadline_us(const struct transfer *t);
void blob_fetches_fini(struct transfer *t);

/* --- shared_fetch.c: a worker asks the director for the sources of parts --- */
struct part_list;
void shared_fetches_begin(struct transfer *t, const struct part_list *list, struct id job);
/* Call whenever the root is wanted. Returns whether the fetches of its parts are started here. */
bool shared_fetches_want(struct transfer *t, const struct blob_id *root, struct id job);
void shared_fetches_step(struct transfer *t, const struct event *event);
void shared_fetches_turn(struct transfer *t);
uint64_t shared_fetches_deadline_us(const struct transfer *t);
void shared_fetches_fini(struct transfer *t);

/* --- tracker.c: the director's side of that --- */
void tracker_serve(struct transfer *t, const struct caller *caller, struct bytes arguments);
void tracker_step(struct transfer *t, const struct event *event);
void tracker_turn(struct transfer *t);
uint64_t tracker_deadline_us(const struct transfer *t);
void tracker_fini(struct transfer *t);

/* --- cache.c: storing without syncs --- */
void cache_load(struct transfer *t, const struct disk_reader *disk);
/* Call when a blob is about to be stored. Until the marker is on the disk, blobs are synced. */
void cache_want_marker(struct transfer *t);
void cache_step(struct transfer *t, const struct event *event);

/* --- verify.c: hashing stored blobs again --- */
/* Call until the blob is no longer suspect, or gone. Returns BLOB_PENDING or a failure. */
enum blob_state verify_start(struct transfer *t, const struct blob_id *id);
/* The same for a blob that could not be read, if it is still here. */
void verify_suspect(struct transfer *t, const struct blob_id *id);
/* Whether the disk has failed to read the blob, which is fetched again if that repeats. */
bool verify_may_replace(const struct transfer *t, const struct blob_id *id);
void verify_complete_read(struct transfer *t, const struct event *event);
void verify_turn(struct transfer *t);
uint64_t verify_deadline_us(const struct transfer *t);
void verify_fini(struct transfer *t);

/* --- parts.c: roots and their parts --- */
/* The blob's state on this node. Starts a fetch if it is missing. A scheduler needs no `job`. */
enum blob_state blob_fetches_want(struct transfer *t, const struct blob_id *id, struct id job);
/* Right after that. */
struct part_progress parts_progress(const struct transfer *t, const struct blob_id *id);
/* Like blob_table_find(), but a root counts only with all its parts. */
struct blob *parts_find_whole(const struct transfer *t, const struct blob_id *id);
/* Visit a blob and any parts of it, as far as they are here. */
void parts_for_each(struct transfer *t, const struct blob_id *id,
		    void (*visit)(struct blob *blob, void *context), void *context);
/* The scan's visit to the parts of a root that is here. Returns false while it has to wait. */
bool parts_visit(struct transfer *t, const struct blob_id *root, enum blob_need need);
void parts_answer_query(struct transfer *t, const struct caller *caller,
			const struct rpc_request *request);

/* --- owner_quota.c: an owner's limit --- */
/* For a request whose `files` are stored. Returns true if it has responded. */
bool owner_quota_refuse(struct transfer *t, const struct caller *caller,
			const struct rpc_request *request, const struct job_files *files);

/* --- replicate.c: the second copy --- */
/* Like blob_fetches_want(), but ready only once invariant 2 holds. */
struct replica_state {
	enum blob_state state;
	struct id node; /* where a storage failure happened */
};
struct replica_state replicas_want(struct transfer *t, const struct blob_id *id);
/* For a blob that this node has no room for: ask the others to hold it, until two of them do. */
struct other_holders {
	bool is_pending;
	uint32_t staying;  /* holders that are not leaving */
	bool has_leaving;  /* one that is */
	bool is_uncertain; /* a scheduler has not said whether it has the blob */
};
struct other_holders replicas_count_others(struct transfer *t, const struct blob_id *id);
/* Forget what other schedulers have answered, because they may have failed or begun to leave. */
void replicas_forget(struct transfer *t, const struct blob_id *id);
void replicas_forget_all(struct transfer *t);
/* Answer when the blob is here, and with `replicated` also elsewhere. */
void replicas_poll(struct transfer *t, const struct caller *caller, const struct blob_request *args,
		   bool replicated);
void replicas_step(struct transfer *t, const struct event *event);
void replicas_turn(struct transfer *t);
uint64_t replicas_deadline_us(const struct transfer *t);

/* --- references.c: which requests and records refer to blobs --- */
struct job_files references_in_request(const struct kv *map, const struct rpc_request *request);
/* The files of `job`, if it is assigned to `worker`. They borrow from the map. `stored_upload` differs
 * from its upload if it is an element with files of its own. */
bool references_of_assignment(const struct kv *map, struct id worker, struct id job,
			      struct job_files *out, struct blob_id *stored_upload);

/* --- element_root.c --- */
/* BLOB_READY with the content in `out`, if `id` is the root of the element `job`, and this scheduler
 * can build it. BLOB_MISSING for any other blob. */
enum blob_state element_root_build(struct transfer *t, struct id job, const struct blob_id *id,
				   struct buffer *out);

/* --- scan.c: marks the blobs in use, and fetches the missing ones --- */
/* Count a blob as needed until the next scan, for its owner's limit. */
void scan_mark_admitted(struct blob *blob, void *transfer);
void scan_turn(struct transfer *t);
/* Whether the blobs' needs reflect every change of the state before that time. */
bool scan_has_seen(const struct transfer *t, uint64_t time_us);
/* Shorten the pause before the next scan, because a refusal waits for it. */
void scan_soon(struct transfer *t);
uint64_t scan_deadline_us(const struct transfer *t);

/* Begin another scan without a pause. It is awaited until it has ended. */
static inline void scan_await(struct transfer *t)
{
	t->scan.is_next_awaited = true;
}

/* Delete a copy that is damaged or gone. A scan follows at once, which counts the loss and repairs it. */
static inline void scan_drop_copy(struct transfer *t, const struct blob_id *id)
{
	blob_table_remove(&t->table, id, t->outbox);
	if (t->config.map)
		scan_await(t);
}

static inline bool scan_is_awaited(const struct transfer *t)
{
	return t->scan.is_next_awaited || t->scan.is_current_awaited;
}

/* --- ledger.c: the holders of pinned blobs --- */
void ledger_open(struct transfer *t);
void ledger_close(struct transfer *t);
/* The scan has visited a blob of the record with this key. */
void ledger_enter(struct transfer *t, struct bytes key, const struct blob_id *id,
		  enum blob_need need);
void ledger_finish_scan(struct transfer *t);
/* Whether it may be empty only because this node has just joined. */
bool ledger_awaits_state(const struct transfer *t);
/* The director has changed, or the state has been replaced. */
void ledger_handle_change(struct transfer *t);
/* Call after schedulers_handle_member(). */
void ledger_handle_member(struct transfer *t, const struct notification *notification);
/* Scan the state, and ask every scheduler again. */
void ledger_recount(struct transfer *t);
/* That scheduler has said that it lacks the blob. */
void ledger_doubt_holder(struct transfer *t, struct id scheduler, const struct blob_id *id);
void ledger_step(struct transfer *t, const struct event *event);
void ledger_turn(struct transfer *t);
uint64_t ledger_deadline_us(const struct transfer *t);

/* --- result_call.c: requests for chunks --- */
/* Ask the worker for a chunk, through `to`, without marking the results as fetched. */
void result_call_worker(const struct peer *to, const struct result_copy *copy, uint64_t offset,
			uint64_t request_id, struct outbox *outbox);
/* Whether `event` is the response of `peer` to that request. */
bool result_call_matches(const struct event *event, const struct peer *peer, uint64_t request_id,
			 struct rpc_response *out);
/* The content of a worker's response, borrowed from it. Returns COPY_PENDING if there is some,
 * otherwise COPY_LOST or COPY_UNREACHABLE. */
enum copy_state result_call_content(const struct rpc_response *response, struct bytes *out);

/* --- result_pull.c: from a worker to the director --- */
void result_pulls_step(struct transfer *t, const struct event *event);
void result_pulls_turn(struct transfer *t);
uint64_t result_pulls_deadline_us(const struct transfer *t);
void result_pulls_fini(struct transfer *t);

/* --- result_read.c: from a scheduler to clients and workers --- */
/* RPC_INPUT_LIST and RPC_INPUT_READ. */
void result_reads_serve_input(struct transfer *t, const struct event *event,
			      const struct rpc_request *request);
void result_reads_step(struct transfer *t, const struct event *event);
void result_reads_fini(struct transfer *t);
void result_reads_turn(struct transfer *t);
uint64_t result_reads_deadline_us(const struct transfer *t);

/* --- input_bundle.c: the inputs of a job, on its worker --- */
void input_bundles_step(struct transfer *t, const struct event *event);
void input_bundles_turn(struct transfer *t);
uint64_t input_bundles_deadline_us(const struct transfer *t);
void input_bundles_fini(struct transfer *t);
