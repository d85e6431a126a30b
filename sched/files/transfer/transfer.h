/* The transfer core stores the uploaded input of jobs on schedulers and caches it on workers. See
 * README.md.
 *
 * Invariants:
 *  1. A file with a blob's name was verified against that name and, on a scheduler, synced.
 *  2. A job is admitted only while its input is on two schedulers, or here if no other is alive.
 *  3. A scheduler never evicts the input of an unfinished job, a service or a calendar entry.
 *  4. A worker can read only the input of jobs assigned to it, whoever serves it, and users can use only their own.
 * Each of these covers the parts of a root.
 *  5. A result archive is reported as replicated only after two schedulers have synced it. */
#pragma once

#include "core/machine/disk.h"
#include "core/machine/outbox.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/part_sources.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/api/sole_files.h"
#include "sched/shared/proto/files/part_order.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/shared/state/kv.h"

struct transfer_config {
	struct id self;
	const char *name; /* borrowed: this node's */
	uint64_t seed;
	uint64_t quota;    /* bytes; 0 for none */
	bool shares_parts; /* with other workers, or as the director between them */
	uint8_t ticket_key[TICKET_KEY_SIZE]; /* secret */
	const struct kv *map; /* borrowed: the replicated state on a scheduler, else NULL */
	/* Optional: whether this scheduler is about to leave, so that its copies do not count. */
	bool (*is_leaving)(const void *context);
	/* With `shares_parts`: the director that this worker is attached to, or id_none. */
	struct id (*director)(const void *context);
	block_coder *compress; /* optional: for downloads of results */
	/* Find the address of a live member. */
	bool (*locate)(const void *context, struct id node, struct peer *out);
	/* Optional: the limit on stored bytes for the caller of `request`, or UINT64_MAX. */
	uint64_t (*stored_files_limit)(const void *context, const struct rpc_request *request);
	/* Optional: visit the records that this node's director is about to write to `map`. */
	void (*for_each_pending_record)(const void *context,
					void (*visit)(void *transfer, struct bytes key,
						      struct bytes record),
					void *transfer);
	const void *context;
};

struct transfer;

struct transfer *transfer_open(const struct transfer_config *config, const struct disk_reader *disk,
			       uint64_t now_us);
void transfer_close(struct transfer *t); /* accepts NULL */

/* Process DISK, READ, LINK, FRAME_RESPONSE, or a notification. */
void transfer_step(struct transfer *t, const struct event *event, struct outbox *outbox);
void transfer_turn(struct transfer *t, uint64_t now_us, struct outbox *outbox);
uint64_t transfer_deadline_us(const struct transfer *t);

/* Look at an authorized request that this node is about to serve. Returns true if the core responds
 * to it: it is one of its own methods, or it refers to input that is not safely stored. */
bool transfer_take_request(struct transfer *t, const struct event *event,
			   const struct rpc_request *request, struct outbox *outbox);

/* Whether the input of `job` is on this node; if not, it is fetched. Call before every turn until
 * the files are open, which also keeps them from being evicted. */
enum blob_state transfer_want_input(struct transfer *t, struct id job,
				    const struct job_files *files, uint64_t now_us,
				    struct outbox *outbox);

/* Right after that: a message if a file is certainly not coming, otherwise NULL. */
const char *transfer_lost_input(struct transfer *t);
/* Likewise: how far the upload has come, if nothing else is missing. */
struct part_progress transfer_input_progress(const struct transfer *t);

/* --- The ledger (ledger.h), on a scheduler --- */

/* Visit the pinned files that no other scheduler which stays is known to have. Returns false if there
 * may be more, because a scan is awaited. */
bool transfer_find_sole_files(struct transfer *t, const struct sole_file_search *search,
			      uint64_t now_us);
/* The same for this node, which `is_leaving` since `withdrawn_us`, as far as its own state tells. The
 * inputs of failed jobs can keep it pending too. */
enum own_files { OWN_FILES_SAFE, OWN_FILES_PENDING, OWN_FILES_SOLE };
enum own_files transfer_check_own_files(struct transfer *t, uint64_t withdrawn_us, uint64_t now_us);
bool transfer_may_hold_pinned_files(const struct transfer *t);
/* Whether the blob is pinned, and no running scheduler has it. */
bool transfer_is_unavailable(const struct transfer *t, const struct blob_id *id);

struct file_tolerance {
	uint32_t failures; /* of machines, without the loss of a pinned file; UINT32_MAX for any */
	uint32_t single_count;   /* the files that only one scheduler is known to have */
	uint32_t unstored_count; /* those that only a worker has */
};
struct file_tolerance transfer_file_tolerance(const struct transfer *t);
/* For the director. */
void transfer_list_ledger_problems(const struct transfer *t, struct problem_list *list);

bool transfer_has_blob(struct transfer *t, const struct blob_id *id);
/* For a scheduler. */
void transfer_list_problems(const struct transfer *t, struct problem_list *list);

/* Stored files may grow by this much from now on. */
void transfer_set_disk_room(struct transfer *t, uint64_t bytes);
void transfer_set_shares_parts(struct transfer *t, bool shares_parts);
/* Until the next call of the above, this input is evicted only to make room for other input. */
void transfer_keep_input(struct transfer *t, const struct job_files *files);

/* An attempt may have failed on damaged input: hash it again before its next use. */
void transfer_suspect_input(struct transfer *t, const struct job_files *files);
