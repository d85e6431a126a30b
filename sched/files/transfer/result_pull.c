/* The director's copy of a result archive. It reads the archive from its worker into a blob, and has
 * a second scheduler confirm that. An archive that does not fit is only hashed, so that dependents
 * and later attempts can still verify it. Either way it must match its own footer, or damage on the worker would get a
 * valid hash. If the worker cannot be reached, another scheduler forwards the reads.
 *
 *     READING -> STORING -> CONFIRMING -> ENDED        a known blob begins at CONFIRMING, and goes
 *        |                                  ^          to READING if no scheduler has it
 *        +---- hashed only, or failed ------+
 *
 * If the director has no room for a recorded copy, CONFIRMING goes on to COUNTING its other holders. */
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/files/transfer/internal.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/proto/results/results_footer.h"

/* Copies of results may take this part of the quota. Nothing evicts them, and input needs the rest. */
#define QUOTA_DIVISOR 2u
/* A new director may not have heard of every scheduler yet. */
#define MEMBERS_KNOWN_US (30 * SECOND_US)
/* The longest wait for disk space, a release, or recent uploads to become evictable. */
#define ROOM_WAIT_US  (90 * SECOND_US)
#define DISK_RETRY_US (5 * SECOND_US) /* each try can fill the disk again */
/* After this time, pulls from a worker that needed forwarding try the direct link first again. */
#define FORWARDER_TTL_US (30 * SECOND_US)

enum pull_phase {
	PULL_WAITING,
	PULL_READING,
	PULL_STORING,
	PULL_CONFIRMING,
	PULL_COUNTING,
	PULL_ENDED
};

struct result_pull {
	crypto_generichash_state hash; /* while there is no writer */
	struct results_checker checker;
	struct result_pull *next;
	struct copy_task task;
	struct copy_outcome outcome;
	enum pull_phase phase;
	enum copy_state unstored; /* why the archive is only hashed, or COPY_PENDING */
	bool may_be_elsewhere;    /* a scheduler could not say whether it has the blob */
	bool is_probe;            /* only the last byte is read, because the hash is known */
	bool skipped_direct_link; /* it has not been tried since the last chunk */
	struct peer_round route;  /* the worker, then each scheduler that could forward to it */
	struct blob_writer *writer;
	/* Both are 0 until the first chunk, and may shrink with the last. */
	uint64_t file_size;
	uint64_t size; /* of the blob; an older copy ends with the archive */
	uint64_t received, requested;
	uint64_t request_ids[FETCH_WINDOW]; /* unanswered, oldest first */
	uint32_t in_flight;
	uint64_t started_us;
	uint64_t released_us; /* when a release was last pending */
	bool is_wanted;       /* since the last turn */
};

static void close_writer(struct result_pull *pull, struct outbox *outbox)
{
	blob_writer_close(pull->writer, outbox);
	pull->writer = NULL;
}

static void end_pull(struct transfer *t, struct result_pull *pull, enum copy_state state)
{
	close_writer(pull, t->outbox);
	pull->in_flight = 0;
	pull->phase = PULL_ENDED;
	pull->outcome.state = state;
	pull->outcome.may_improve = pull->outcome.may_improve || state == COPY_UNREACHABLE;
	t->turn_again = true;
}

static bool schedulers_may_have_copy(const struct transfer *t, const struct result_pull *pull)
{
	bool unsure = pull->may_be_elsewhere || pull->task.is_scheduler_down ||
		      schedulers_any_awaited(t) ||
		      t->now_us - min_u64(t->leader_since_us, t->now_us) < MEMBERS_KNOWN_US;

	return unsure && result_copy_is_pinned(&pull->task.copy);
}

/* The worker cannot supply the archive. Losing it cancels dependents, so that has to be certain. */
static void fail_pull(struct transfer *t, struct result_pull *pull, enum copy_state state)
{
	if (schedulers_may_have_copy(t, pull))
		state = COPY_UNREACHABLE;
	else if (state == COPY_UNREACHABLE && pull->task.worker_removed)
		state = COPY_LOST;
	end_pull(t, pull, state);
}

static bool is_checkpoint(const struct result_pull *pull)
{
	return pull->task.copy.attempt.step & ATTEMPT_CHECKPOINT;
}

static bool is_spare(const struct result_pull *pull)
{
	return pull->task.spare_action == SPARE_MAKE;
}

/* Notes the cause in the outcome. A checkpoint takes its predecessor's place in the owner's limit. */
static bool check_room(const struct transfer *t, struct result_pull *pull, uint64_t size)
{
	const struct copy_task *task = &pull->task;
	uint64_t bytes = task->pinned_bytes + size, own_bytes = size;

	if (result_copy_is_pinned(&task->copy) || task->was_admitted || is_spare(pull))
		return true;
	for (const struct result_pull *other = t->result_pulls; other; other = other->next) {
		if (other == pull || other->unstored != COPY_PENDING || is_spare(other))
			continue;
		bytes += is_checkpoint(other) ? 0 : other->size;
		own_bytes += other->task.uid == task->uid ? other->size : 0;
	}
	for (uint32_t i = 0; task->owner_limit != UINT64_MAX && i < t->table.count; i++) {
		const struct blob *blob = &t->table.blobs[i];

		if (blob->id.uid == task->uid && blob->need == NEED_ACTIVE &&
		    !blob_id_equal(&blob->id, &task->replaced))
			own_bytes += blob->id.size;
	}
	pull->outcome.exceeds_owner_limit = own_bytes > task->owner_limit;
	if (pull->outcome.exceeds_owner_limit)
		return false;
	if (is_checkpoint(pull))
		return size <= t->table.quota / 2; /* the next one must fit beside it */
	return bytes <= t->table.quota / QUOTA_DIVISOR &&
	       task->pinned_count < BLOBS_MAX / QUOTA_DIVISOR;
}

static bool is_forwarded(const struct result_pull *pull)
{
	return !id_equal(pull->route.peer.id, pull->task.copy.worker);
}

static struct forwarder *forwarder_slot(struct transfer *t, const struct result_pull *pull)
{
	return &t->forwarders[pull->task.copy.worker.b[0] % FORWARDERS_MAX];
}

static void try_next_route(struct transfer *t, struct result_pull *pull)
{
	const bool is_member =
		t->config.locate(t->config.context, pull->task.copy.worker, &pull->route.peer);

	pull->in_flight = 0;
	pull->requested = pull->received;
	if (pull->skipped_direct_link)
		forwarder_slot(t, pull)->until_us = 0;
	if (!is_member || (!pull->skipped_direct_link && !peer_round_next(t, &pull->route)))
		fail_pull(t, pull, COPY_UNREACHABLE);
	pull->skipped_direct_link = false;
}

static void send_reads(struct transfer *t, struct result_pull *pull)
{
	/* The chunks of all pulls must fit the send queue of one scheduler that forwards them. */
	const uint32_t window = is_forwarded(pull) ? 1 : FETCH_WINDOW;

	while (pull->phase == PULL_READING &&
	       (pull->size == 0 ? pull->in_flight == 0 : pull->requested < pull->file_size) &&
	       pull->in_flight + (pull->writer ? pull->writer->unwritten : 0) < window) {
		pull->request_ids[pull->in_flight++] = ++t->last_serial;
		result_call_worker(&pull->route.peer, &pull->task.copy, pull->requested,
				   t->last_serial, t->outbox);
		pull->requested += FILE_CHUNK_MAX;
		pull->route.deadline_us = t->now_us + PEER_TIMEOUT_US;
	}
}

/* A checkpoint that is being stored is about to release its predecessor. */
static bool is_release_pending(const struct transfer *t, const struct result_pull *pull)
{
	for (const struct result_pull *other = t->result_pulls; other; other = other->next)
		if (other != pull && other->task.uid == pull->task.uid &&
		    other->task.replaced.size > 0 && other->size > 0)
			return true;
	return pull->task.is_release_pending;
}

/* What is no longer needed counts until the director has released it, and a scan has seen that. */
static bool may_fit_soon(const struct transfer *t, const struct result_pull *pull, uint64_t size)
{
	const uint64_t since_us = pull->task.awaited_since_us;

	if (since_us == 0 || t->now_us >= since_us + ROOM_WAIT_US)
		return false;
	if (size > pull->task.owner_limit || size > t->table.quota / QUOTA_DIVISOR)
		return false;
	return is_release_pending(t, pull) ||
	       (pull->outcome.exceeds_owner_limit &&
		!scan_has_seen(t, max_u64(since_us, pull->released_us)));
}

static void begin_waiting(struct transfer *t, struct result_pull *pull, uint64_t delay_us)
{
	close_writer(pull, t->outbox);
	pull->phase = PULL_WAITING;
	pull->in_flight = 0;
	pull->route.deadline_us = t->now_us + delay_us;
}

/* Decides whether the archive is stored or only hashed. Returns false if the pull now waits. */
static bool decide_on_room(struct transfer *t, struct result_pull *pull, uint64_t size)
{
	if (pull->unstored != COPY_PENDING || check_room(t, pull, size))
		return true;
	if (may_fit_soon(t, pull, size)) {
		pull->size = 0; /* it takes no room from other pulls */
		begin_waiting(t, pull, RETRY_US);
		/* One scan may show room already. Further ones help only after the release. */
		if (!is_release_pending(t, pull) || !scan_has_seen(t, pull->task.awaited_since_us))
			scan_soon(t);
		return false;
	}
	pull->unstored = COPY_NO_QUOTA;
	return true;
}

static void begin_reading(struct transfer *t, struct result_pull *pull)
{
	const uint64_t known_size = pull->outcome.blob.size;
	const struct forwarder *cached = forwarder_slot(t, pull);

	close_writer(pull, t->outbox);
	if (known_size > 0 && !decide_on_room(t, pull, known_size))
		return;
	pull->phase = PULL_READING;
	pull->outcome.reads_worker = true;
	pull->is_probe = known_size > 0 && pull->unstored != COPY_PENDING && !pull->task.is_suspect;
	pull->file_size = pull->size = pull->is_probe ? known_size : 0;
	pull->received = pull->requested = pull->is_probe ? known_size - 1 : 0;
	pull->in_flight = 0;
	pull->route = (struct peer_round){.left = t->scheduler_count};
	crypto_generichash_init(&pull->hash, NULL, 0, BLOB_HASH_SIZE);
	pull->skipped_direct_link =
		id_equal(cached->worker, pull->task.copy.worker) && t->now_us < cached->until_us;
	if (!t->config.locate(t->config.context, pull->task.copy.worker, &pull->route.peer))
		fail_pull(t, pull, COPY_UNREACHABLE);
	else if (pull->skipped_direct_link)
		pull->route.peer = cached->peer;
	send_reads(t, pull);
}

/* The first chunk tells the size. Returns COPY_PENDING unless the pull has failed. */
static enum copy_state take_header(struct transfer *t, struct result_pull *pull, struct bytes data)
{
	const uint64_t archive_end = results_archive_end(data);
	const uint64_t known_size = pull->outcome.blob.size;

	if (results_are_incomplete(data))
		return COPY_LOST;
	if (archive_end == 0 || results_file_size_max(archive_end) > BLOB_SIZE_MAX)
		return COPY_DAMAGED;
	results_checker_init(&pull->checker, archive_end);
	pull->file_size = results_file_size_max(archive_end);
	if (data.len < FILE_CHUNK_MAX)
		pull->file_size = min_u64(pull->file_size, data.len);
	const bool keeps_footer = known_size == 0 || known_size > archive_end;

	pull->size = keeps_footer ? pull->file_size : min_u64(pull->file_size, archive_end);
	if (!decide_on_room(t, pull, pull->size))
		return COPY_PENDING;
	if (pull->unstored == COPY_PENDING) {
		pull->writer = blob_writer_open(&t->table, ++t->last_serial, pull->task.uid);
		pull->writer->keeps_to_share = !result_copy_is_pinned(&pull->task.copy);
		pull->writer->replaced_size = pull->task.replaced.size;
		blob_writer_reserve(pull->writer, pull->size, t->outbox);
	}
	return pull->task.skips_hash || is_spare(pull) ? pull->unstored : COPY_PENDING;
}

static void fail_damaged(struct transfer *t, struct result_pull *pull)
{
	const struct attempt attempt = pull->task.copy.attempt;
	const char *file = attempt_is_output(attempt) ? "" : RESULTS_FILE;

	fail_pull(t, pull, COPY_DAMAGED);
	if (pull->task.copy.state != pull->outcome.state) /* each audit tries again */
		outbox_log(t->outbox, LOG_LEVEL_WARN,
			   "a worker's file is damaged, and is not copied: worker=%s file=%s",
			   id_text(pull->task.copy.worker).s,
			   spool_path(attempt_itself(attempt),
				      is_checkpoint(pull) ? CHECKPOINT_FILE : file)
				   .s);
}

static void finish_reading(struct transfer *t, struct result_pull *pull)
{
	struct blob_id *known = &pull->outcome.blob,
		       id = {.size = pull->size, .uid = pull->task.uid};

	if (!pull->is_probe && !results_checker_finish(&pull->checker)) {
		fail_damaged(t, pull);
		return;
	}
	if (pull->writer) {
		pull->phase = PULL_STORING;
		blob_writer_finish(pull->writer, known->size > 0 ? known : NULL, t->outbox);
		return;
	}
	crypto_generichash_final(&pull->hash, id.hash, BLOB_HASH_SIZE);
	if (known->size == 0)
		*known = id;
	if (pull->is_probe || blob_id_equal(known, &id))
		end_pull(t, pull, pull->unstored);
	else
		fail_damaged(t, pull);
}

/* A chunk that is not full is the last. */
static void store_chunk(struct result_pull *pull, struct bytes data, struct outbox *outbox)
{
	data.len = (size_t)min_u64(data.len, pull->file_size - pull->received);
	if (data.len < FILE_CHUNK_MAX)
		pull->file_size = pull->received + data.len;
	pull->size = min_u64(pull->size, pull->file_size);
	const struct bytes stored = bytes_of(
		data.data,
		(size_t)min_u64(data.len, pull->size - min_u64(pull->size, pull->received)));

	pull->received += data.len;
	if (pull->is_probe)
		return;
	results_checker_add(&pull->checker, data);
	if (pull->writer)
		blob_writer_append(pull->writer, stored, outbox);
	else
		crypto_generichash_update(&pull->hash, stored.data, stored.len);
}

static void take_chunk(struct transfer *t, struct result_pull *pull,
		       const struct rpc_response *response)
{
	struct bytes data = {0};
	enum copy_state failure = result_call_content(response, &data);

	/* Only the end of the file tells its size, and the last chunk may have been full. */
	if (failure == COPY_LOST && response->code == EXIT_OK && !pull->is_probe &&
	    pull->received > 0 && pull->received >= pull->checker.archive_end)
		failure = COPY_PENDING;
	if (failure == COPY_PENDING && pull->size == 0)
		failure = take_header(t, pull, data);
	if (failure == COPY_DAMAGED)
		fail_damaged(t, pull);
	else if (failure == COPY_UNREACHABLE && is_forwarded(pull))
		try_next_route(t, pull);
	else if (failure != COPY_PENDING)
		fail_pull(t, pull, failure);
	if (failure != COPY_PENDING || pull->phase == PULL_WAITING)
		return;
	REMOVE_AT(pull->request_ids, pull->in_flight, 0);
	pull->route.deadline_us = t->now_us + PEER_TIMEOUT_US;
	pull->route.left = t->scheduler_count;
	if (is_forwarded(pull) && !pull->skipped_direct_link)
		*forwarder_slot(t, pull) = (struct forwarder){
			pull->task.copy.worker, pull->route.peer, t->now_us + FORWARDER_TTL_US};
	pull->skipped_direct_link = is_forwarded(pull);
	store_chunk(pull, data, t->outbox);
	if (pull->received == pull->file_size) {
		pull->in_flight = 0;
		finish_reading(t, pull);
	}
}

void result_pulls_step(struct transfer *t, const struct event *event)
{
	struct rpc_response response;

	for (struct result_pull *pull = t->result_pulls; pull; pull = pull->next) {
		blob_writer_step(pull->writer, event, t->outbox);
		peer_round_check_loss(&pull->route, event);
		for (uint32_t i = 0; i < pull->in_flight; i++) {
			if (!result_call_matches(event, &pull->route.peer, pull->request_ids[i],
						 &response))
				continue;
			if (i == 0) {
				take_chunk(t, pull, &response);
			} else { /* it overtook an earlier one, so both are read again */
				pull->in_flight = 0;
				pull->requested = pull->received;
			}
			break;
		}
	}
}

/* The worker releases its archive for a copy, so one that is only on a leaving node is not made. */
static void end_with_local_copy(struct transfer *t, struct result_pull *pull, struct blob *blob,
				enum blob_state second_copy)
{
	const bool is_replicated = second_copy == BLOB_READY && schedulers_any_live(t) &&
				   t->now_us < blob->confirmed_until_us && blob->is_replicated;

	if (!is_replicated && self_is_leaving(t) && !result_copy_is_pinned(&pull->task.copy)) {
		pull->outcome.may_improve = true;
		end_pull(t, pull, COPY_NO_QUOTA);
		return;
	}
	if (blob->need != NEED_ACTIVE && !is_spare(pull))
		scan_mark_admitted(blob, t);
	pull->outcome.may_improve = second_copy == BLOB_UNREACHABLE;
	end_pull(t, pull, is_replicated ? COPY_REPLICATED : COPY_SINGLE);
}

static void turn_to_worker(struct transfer *t, struct result_pull *pull, bool may_be_elsewhere)
{
	if (pull->outcome.reads_worker) {
		fail_pull(t, pull, COPY_UNREACHABLE);
		return;
	}
	pull->may_be_elsewhere = may_be_elsewhere;
	begin_reading(t, pull);
}

static void count_holders(struct transfer *t, struct result_pull *pull)
{
	const struct other_holders others = replicas_count_others(t, &pull->outcome.blob);

	if (others.is_pending)
		return;
	if (others.staying > 0 || others.has_leaving)
		end_pull(t, pull, others.staying > 1 ? COPY_REPLICATED : COPY_SINGLE);
	else
		turn_to_worker(t, pull, others.is_uncertain);
}

static void confirm(struct transfer *t, struct result_pull *pull)
{
	if (is_spare(pull) && !id_equal(pull->task.copy.worker, t->config.self) &&
	    blob_table_find(&t->table, &pull->outcome.blob)) {
		end_pull(t, pull, COPY_SINGLE);
		return;
	}
	const enum blob_state state = replicas_want(t, &pull->outcome.blob).state;
	struct blob *blob = blob_table_find(&t->table, &pull->outcome.blob);

	if (state == BLOB_PENDING)
		return;
	if (blob)
		end_with_local_copy(t, pull, blob, state);
	else if (state == BLOB_READY)
		end_pull(t, pull, COPY_REPLICATED);
	else if (blob_state_is_storage_failure(state) &&
		 (result_copy_is_pinned(&pull->task.copy) || pull->task.was_admitted))
		pull->phase = PULL_COUNTING;
	else
		turn_to_worker(t, pull, state != BLOB_MISSING && state != BLOB_DAMAGED);
}

static void advance(struct transfer *t, struct result_pull *pull)
{
	const enum blob_state written = pull->writer ? pull->writer->state : BLOB_PENDING;
	const bool lacks_room = written == BLOB_QUOTA_FULL || written == BLOB_DISK_FAILED;

	if (written == BLOB_READY) {
		pull->outcome.blob = pull->writer->id;
		close_writer(pull, t->outbox);
		pull->phase = PULL_CONFIRMING;
	} else if (written == BLOB_DAMAGED) {
		fail_damaged(t, pull);
	} else if (lacks_room && pull->task.waits_for_room &&
		   t->now_us < pull->started_us + ROOM_WAIT_US) {
		begin_waiting(t, pull, written == BLOB_DISK_FAILED ? DISK_RETRY_US : RETRY_US);
	} else if (pull->phase == PULL_WAITING && t->now_us >= pull->route.deadline_us) {
		begin_reading(t, pull);
	} else if (written != BLOB_PENDING) {
		pull->unstored = written == BLOB_DISK_FAILED ? COPY_DISK_FAILED : COPY_NO_QUOTA;
		begin_reading(t, pull);
	} else if (pull->in_flight > 0 && t->now_us >= pull->route.deadline_us) {
		try_next_route(t, pull);
	}
	if (pull->phase == PULL_COUNTING && blob_table_find(&t->table, &pull->outcome.blob))
		pull->phase = PULL_CONFIRMING; /* there is room now */
	if (pull->phase == PULL_CONFIRMING)
		confirm(t, pull);
	if (pull->phase == PULL_COUNTING)
		count_holders(t, pull);
	send_reads(t, pull);
}

static struct result_pull *start_pull(struct transfer *t, struct result_pull **link,
				      const struct copy_task *task)
{
	struct result_pull *pull = aligned_alloc(alignof(struct result_pull), sizeof(*pull));
	const struct blob *blob = blob_table_find(&t->table, &task->copy.blob);

	must(pull);
	*pull = (struct result_pull){.task = *task,
				     .outcome.blob = task->copy.blob,
				     .phase = PULL_CONFIRMING,
				     .started_us = t->now_us};
	*link = pull;
	replicas_forget(t, &task->copy.blob);
	const bool may_be_stored = result_copy_is_pinned(&task->copy) || task->was_admitted ||
				   task->copy.state == COPY_LOST || blob != NULL ||
				   task->copy.is_spare ||
				   (is_checkpoint(pull) && copy_state_is_stored(task->copy.state));

	if (task->spare_action == SPARE_UNPIN)
		pull->unstored = COPY_SINGLE; /* which makes it a probe */
	if (task->copy.blob.size == 0 || !may_be_stored || pull->unstored != COPY_PENDING ||
	    !check_room(t, pull, task->copy.blob.size))
		begin_reading(t, pull);
	return pull;
}

static void remove_pull(struct result_pull **link, struct outbox *outbox)
{
	struct result_pull *pull = *link;

	must(pull);
	*link = pull->next;
	close_writer(pull, outbox);
	free(pull);
}

/* The link to the attempt's pull, or the end of the list. */
static struct result_pull **find_link(struct transfer *t, struct attempt attempt)
{
	struct result_pull **link = &t->result_pulls;

	while (*link && !attempt_equal((*link)->task.copy.attempt, attempt))
		link = &(*link)->next;
	return link;
}

uint64_t transfer_spare_room(const struct transfer *t)
{
	const uint64_t limit = t->table.quota / QUOTA_DIVISOR;
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->table.count; i++)
		count += t->table.blobs[i].need > NEED_CACHE;
	if (count >= BLOBS_MAX / QUOTA_DIVISOR || self_is_leaving(t))
		return 0;
	return limit - min_u64(limit, blob_table_used_bytes(&t->table));
}

struct copy_outcome transfer_want_copy(struct transfer *t, const struct copy_task *task,
				       uint64_t now_us, struct outbox *outbox)
{
	struct result_pull **link = find_link(t, task->copy.attempt);

	begin_call(t, now_us, outbox);
	if (*link && (*link)->task.spare_action != task->spare_action) {
		remove_pull(link, outbox); /* the results have been pinned since */
		link = find_link(t, task->copy.attempt);
	}
	struct result_pull *pull = *link ? *link : start_pull(t, link, task);

	pull->task = *task;
	pull->is_wanted = true;
	if (is_release_pending(t, pull))
		pull->released_us = now_us;
	advance(t, pull);
	const struct copy_outcome outcome = pull->outcome;

	if (pull->phase == PULL_ENDED)
		remove_pull(link, outbox);
	return outcome;
}

/* The director asks before every turn, so a pull that it skipped is no longer wanted. */
void result_pulls_turn(struct transfer *t)
{
	for (struct result_pull **link = &t->result_pulls; *link;) {
		if ((*link)->is_wanted) {
			(*link)->is_wanted = false;
			link = &(*link)->next;
		} else {
			remove_pull(link, t->outbox);
		}
	}
}

uint64_t result_pulls_deadline_us(const struct transfer *t)
{
	uint64_t due_us = UINT64_MAX;

	for (const struct result_pull *pull = t->result_pulls; pull; pull = pull->next)
		if (pull->in_flight > 0 || pull->phase == PULL_WAITING)
			due_us = min_u64(due_us, pull->route.deadline_us);
	return due_us;
}

void result_pulls_fini(struct transfer *t)
{
	while (t->result_pulls)
		remove_pull(&t->result_pulls, NULL);
}
