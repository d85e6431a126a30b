/* The RPCs that move files. sched/files/transfer/README.md shows how they fit together. Decoded messages
 * borrow from their input. */
#pragma once

#include "core/proto/rpc.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/job/records/result_sources.h"
#include "sched/shared/proto/files/job_files.h"

/* Content per request. It fits an HTTP body, and is hashed in a fraction of a millisecond.
 * Copies of results are read as output, so the sizes are the same. */
#define FILE_CHUNK_MAX OUTPUT_CHUNK_MAX
/* Unanswered writes of one upload. They may arrive in any order. */
#define UPLOAD_WINDOW 8u
/* Enough for each message here that carries neither content nor a list. */
#define FILE_MESSAGE_MAX 256u

/* --- RPC_UPLOAD_BEGIN: nothing -> upload_session --- */

struct upload_session {
	struct id node; /* where the writes go */
	uint64_t serial;
	bool forwarded;    /* the content will cross the network */
	uint64_t size_max; /* the node's files_max */
};

MUST_USE enum err upload_session_encode(const struct upload_session *session, struct buffer *out);
MUST_USE enum err upload_session_decode(struct bytes body, struct upload_session *out);

/* --- RPC_UPLOAD_WRITE: upload_write -> blob_status, which is BLOB_PENDING until the last --- */

/* An empty last write at offset 0 discards the upload.
 *
 * If a last write `continues`, the blob with the next `index` follows. Its
 * response has the blob's id, but is BLOB_PENDING: the blob is durable only with the session's
 * final one. */
struct upload_write {
	uint64_t serial;
	uint64_t offset;
	struct bytes data;
	bool last;
	uint64_t parts_size; /* in the last write of a root */
	uint32_t index;      /* of the blob in the session */
	bool continues;
	bool is_pack; /* in every write of a pack that has a head */
};

MUST_USE enum err upload_write_encode(const struct upload_write *write, struct buffer *out);
MUST_USE enum err upload_write_decode(struct bytes body, struct upload_write *out);

/* --- RPC_UPLOAD_QUERY: upload_query -> a byte for each part, not encoded, which is 1 if the director
 *     has it from this user. --- */

struct upload_query {
	struct bytes parts; /* as in a root (sched/shared/proto/files/blob_parts.h) */
};

MUST_USE enum err upload_query_encode(const struct upload_query *query, struct buffer *out);
MUST_USE enum err upload_query_decode(struct bytes body, struct upload_query *out);

/* --- RPC_UPLOAD_CONFIRM, RPC_BLOB_COPY: blob_request -> blob_status, as a long poll
 *     RPC_BLOB_RECEIVE: blob_request, of which only the uid counts -> upload_session
 *     RPC_BLOB_READ: blob_request -> one chunk, not encoded --- */

struct blob_request {
	struct blob_id id; /* RPC_UPLOAD_CONFIRM replaces the uid with the caller's */
	struct id job;     /* for a worker's read: the job that needs it */
	uint64_t offset;
	bool was_damaged; /* for a read: the last one did not match the hash */
	bool is_early;    /* for a copy: more parts follow, so BLOB_READY need not mean durable */
	bool is_strict;   /* for a read: the reader has a wrong pack, and wants no other */
	bool knows_heads; /* UPGRADE_FROM(0.6.0): it wants this in a backup's read of a root with heads */
	uint64_t
		search_age_us; /* for RPC_BLOB_RECEIVE: older failures do not count; 0 if unknown */
	struct id ticket;      /* for a read from a worker; see part_sources.h */
	bool is_lacking;       /* for a copy: the scheduler that asks does not have the blob */
	bool only_if_stored;   /* for a backup's read: the director must not fetch the blob */
};

MUST_USE enum err blob_request_encode(const struct blob_request *request, struct buffer *out);
MUST_USE enum err blob_request_decode(struct bytes body, struct blob_request *out);

/* Wire format. */
enum blob_state {
	BLOB_READY,
	BLOB_PENDING,
	BLOB_MISSING,
	BLOB_UNREACHABLE,
	BLOB_QUOTA_FULL,
	BLOB_TOO_LARGE,
	BLOB_DISK_FAILED,
	BLOB_DAMAGED,
	BLOB_UNSUPPORTED,
	BLOB_INVALID,
	BLOB_STATE_COUNT,
};

static inline bool blob_state_is_storage_failure(enum blob_state state)
{
	return state == BLOB_QUOTA_FULL || state == BLOB_TOO_LARGE || state == BLOB_DISK_FAILED;
}

const char *blob_state_text(enum blob_state state);
/* The failure that reports a state other than BLOB_READY; retryable if it may pass by itself. */
struct rpc_response blob_state_error(enum blob_state state);

struct blob_status {
	enum blob_state state;
	struct blob_id id;
	bool degraded;   /* there is one copy, because all other schedulers are down */
	bool is_leaving; /* the scheduler that answers RPC_BLOB_COPY is about to leave */
};

MUST_USE enum err blob_status_encode(const struct blob_status *status, struct buffer *out);
MUST_USE enum err blob_status_decode(struct bytes body, struct blob_status *out);

/* --- RPC_JOB_RESULTS: results_request -> results_page --- */

struct results_request {
	char prefix[JOB_REF_LEN + 1];
	uint32_t cursor; /* 0, or that of the previous page */
	bool confirms;   /* with RPC_RESULTS_CONFIRM; otherwise reading an archive confirms it */
	/* If not 0, this asks for no page. It says that the owner gathers a running array, has
	 * confirmed what it can of the elements that ended so far, and awaits the end with this
	 * number, counted from 1. */
	uint32_t awaited_end;
	/* With `awaited_end`, the same for the elements' output; the array waits if the owner falls
	 * behind. 0 if the owner takes no output, or has stopped. */
	uint32_t awaited_output;
	bool has_missed_output; /* the owner could not read some of that, so no more is released */
};

/* As `awaited_end`: the owner has stopped gathering. */
#define AWAITED_END_NONE UINT32_MAX

MUST_USE enum err results_request_encode(const struct results_request *request, struct buffer *out);
MUST_USE enum err results_request_decode(struct bytes body, struct results_request *out);

/* The steps of one job are never split between pages. */
#define RESULT_SOURCES_MAX (2u * STEPS_MAX)

/* What RPC_JOB_PACK can get from a job's directory. Wire format. */
enum job_directory {
	DIRECTORY_NONE,
	DIRECTORY_KEPT,     /* the paths that the request names */
	DIRECTORY_UNPACKED, /* those, or all of the job's results, which have no archive */
	DIRECTORY_KIND_COUNT,
};

struct results_page {
	struct id job;
	struct bytes download;   /* the job's patterns; empty if it has none */
	uint32_t optional_count; /* see job_files_required() */
	uint32_t cursor;         /* 0 on the last page */
	uint32_t forgotten;      /* elements of the whole array that are lost with their records */
	uint64_t age_us;         /* since the job was submitted */
	uint32_t not_run;        /* elements from this page to the next */
	uint64_t receipt;        /* for RPC_RESULTS_CONFIRM; 0 if this caller cannot confirm */
	bool records_reads; /* UPGRADE_FROM(0.6.0): false only at its level; see enum results_read */
	uint32_t released;  /* elements from this page to the next that the owner has given up */
	/* Of the job, or of the page's first element that has one. Only for their owner. */
	enum job_directory directory;
	uint32_t directory_index;
	uint32_t count;
	struct result_source sources[RESULT_SOURCES_MAX]; /* by index, and then by step */
};

MUST_USE enum err results_page_encode(const struct results_page *page, struct buffer *out);
MUST_USE enum err results_page_decode(struct bytes body, struct results_page *out);

/* --- RPC_JOB_PACK: job_pack_request -> submit_response, or packing_plan --- */

struct job_pack_request {
	char prefix[JOB_REF_LEN + 1];
	char key[JOB_KEY_MAX + 1]; /* the idempotency key of the packing job */
	struct bytes download;     /* as in struct job_files; empty for the job's own patterns */
	char step[NAME_MAX_LEN +
		  1];    /* the name or number of the one whose directory it is, or empty */
	bool only_plans; /* submit nothing; refuse as usual, or answer with a packing_plan */
};

/* What one step of a packing job packs. */
struct planned_directory {
	uint32_t step; /* the last that has run in it */
	bool is_kept;  /* false if the job's record says that it is gone */
};

struct packing_plan {
	bool has_downloads; /* the job has paths of its own */
	uint32_t count;
	struct planned_directory directories[STEPS_MAX];
};

MUST_USE enum err packing_plan_encode(const struct packing_plan *plan, struct buffer *out);
MUST_USE enum err packing_plan_decode(struct bytes body, struct packing_plan *out);
MUST_USE enum err job_pack_request_encode(const struct job_pack_request *request,
					  struct buffer *out);
MUST_USE enum err job_pack_request_decode(struct bytes body, struct job_pack_request *out);

/* --- RPC_ARRAY_READER: array_reader_request -> nothing --- */

struct array_reader_request {
	char prefix[JOB_REF_LEN + 1];
	bool has_reader;    /* see struct array_progress */
	bool is_unfinished; /* the reader has gone without all of the output */
};

MUST_USE enum err array_reader_request_encode(const struct array_reader_request *request,
					      struct buffer *out);
MUST_USE enum err array_reader_request_decode(struct bytes body, struct array_reader_request *out);

/* --- RPC_RESULTS_CONFIRM and RPC_RESULTS_DELETE: results_release_request -> nothing --- */

/* How the owner has read the results. Wire format. */
enum results_read {
	RESULTS_STORED, /* it has synced a complete copy, which confirms them */
	/* These begin a term. Without `records_reads` in the page, they confirm too. */
	RESULTS_SENT, /* it has asked for a copy, but will not say whether it has stored it */
	RESULTS_UNCONFIRMED, /* it may or may not keep a copy */
	RESULTS_READ_COUNT,
};

struct results_release_request {
	char prefix[JOB_REF_LEN + 1];
	/* From the first page that was read. It does not cover the results of a later retry. 0 for
	 * whatever the job has now. */
	uint64_t receipt;
	enum results_read read; /* only for RPC_RESULTS_CONFIRM */
};

MUST_USE enum err results_release_request_encode(const struct results_release_request *request,
						 struct buffer *out);
MUST_USE enum err results_release_request_decode(struct bytes body,
						 struct results_release_request *out);
