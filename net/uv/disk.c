/* Queueing, batching and completion of disk operations. */
#include "net/uv/disk.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "core/base/must.h"
#include "core/machine/outbox.h"
#include "core/os/clock.h"
#include "net/os/wal_prealloc.h"
#include "sched/shared/proto/files/job_files.h"

/* Job output has its own lane, so that spool syncs and clients following output do not delay each
 * other. So does cleanup, because removing a job's files can take long, and so do uploads. */
enum { LANE_STORE, LANE_SPOOL, LANE_OUTPUT, LANE_CLEANUP, LANE_FILES, LANE_OTHER, LANE_COUNT };

struct disk_op {
	STAILQ_ENTRY(disk_op) entry;
	enum effect_kind kind;
	enum err err;
	bool coalesced; /* a SYNC that takes the result of a later one */
	bool lazy;
	uint64_t duration_us; /* SYNC */
	uint64_t token;
	uint64_t offset;
	uint32_t reserve;
	uint32_t len;                /* READ: bytes requested, then bytes read */
	uint64_t free_bytes;         /* result of a READ of length 0 */
	struct file_measure measure; /* likewise */
	const uint8_t *data;         /* bytes to write, or the read buffer */
	uint8_t *memory;             /* the allocation that holds `data` */
	size_t size;                 /* of `data` */
	char file[FILE_NAME_MAX + 1];
	char to[FILE_NAME_MAX + 1]; /* RENAME */
};

STAILQ_HEAD(op_queue, disk_op);

struct lane {
	struct disk_driver *driver;
	struct file_cache file_cache; /* owned by the pool thread while a batch runs */
	struct op_queue queue;        /* waiting for a batch */
	size_t queued_bytes;
	struct op_queue batch; /* running on the thread pool; empty if the lane is idle */
	uv_work_t work;
};

/* Background preparation of the next WAL segment, triggered when a segment is started. */
struct prealloc_work {
	bool busy;
	uint32_t size;
	char file[FILE_NAME_MAX + 1];
	uv_work_t work;
};

struct disk_driver {
	uv_loop_t *loop;
	struct data_dir *data_dir;
	struct event_sink sink;
	struct lane lanes[LANE_COUNT];
	struct prealloc_work prealloc;
};

struct disk_driver *disk_driver_open(uv_loop_t *loop, struct data_dir *data_dir,
				     struct event_sink sink)
{
	struct disk_driver *d = must_calloc(1, sizeof *d);

	d->loop = loop;
	d->data_dir = data_dir;
	d->sink = sink;
	for (int i = 0; i < LANE_COUNT; i++) {
		struct lane *lane = &d->lanes[i];

		lane->driver = d;
		STAILQ_INIT(&lane->queue);
		STAILQ_INIT(&lane->batch);
		lane->work.data = lane;
		file_cache_init(&lane->file_cache);
	}
	d->prealloc.work.data = d;
	return d;
}

bool disk_driver_is_busy(const struct disk_driver *d)
{
	for (int i = 0; i < LANE_COUNT; i++)
		if (!STAILQ_EMPTY(&d->lanes[i].batch))
			return true;
	return d->prealloc.busy;
}

void disk_driver_close(struct disk_driver *d)
{
	must(!disk_driver_is_busy(d));
	for (int i = 0; i < LANE_COUNT; i++) {
		must(STAILQ_EMPTY(&d->lanes[i].queue));
		file_cache_fini(&d->lanes[i].file_cache);
	}
	free(d);
}

/* True for reads of a job's out, err and output index files. The agent never writes those, so the
 * reads need no ordering. */
static bool is_job_output_read(enum effect_kind kind, const char *file)
{
	const char *leaf = strrchr(file, '/');

	return kind == EFFECT_READ && leaf != NULL &&
	       (strncmp(leaf, "/out", 4) == 0 || strcmp(leaf, "/err") == 0);
}

static bool is_upload(const char *file)
{
	return strncmp(file, BLOB_DIRECTORY "/", sizeof(BLOB_DIRECTORY)) == 0;
}

static struct lane *select_lane(struct disk_driver *d, const struct effect *effect)
{
	const enum effect_kind kind = effect->kind;
	const char *file = effect->disk.file;

	if (strncmp(file, "store", 5) == 0 && (file[5] == '/' || file[5] == 0))
		return &d->lanes[LANE_STORE];
	if (strncmp(file, "spool", 5) == 0 && (file[5] == '/' || file[5] == 0)) {
		if (kind == EFFECT_CLEAR_DIR || (kind == EFFECT_REMOVE && effect->disk.lazy))
			return &d->lanes[LANE_CLEANUP];
		return &d->lanes[is_job_output_read(kind, file) ? LANE_OUTPUT : LANE_SPOOL];
	}
	return &d->lanes[is_upload(file) ? LANE_FILES : LANE_OTHER];
}

/* Whether a read has failed because of its file, and not for lack of a resource. */
static bool is_file_fault(int errnum)
{
	return errnum == EIO || errnum == EISDIR || errnum == EUCLEAN || errnum == EBADMSG;
}

/* Runs on a pool thread. */
static void op_run(struct data_dir *data_dir, struct file_cache *file_cache, struct disk_op *op)
{
	switch ((int)op->kind) {
	case EFFECT_APPEND:
		if (op->lazy)
			data_dir_append_lazy(data_dir, file_cache, op->file, op->offset,
					     bytes_of(op->data, op->size));
		else
			data_dir_append(data_dir, file_cache, op->file, op->offset,
					bytes_of(op->data, op->size), op->reserve);
		if (op->token != 0)
			op->err = data_dir_append_result(file_cache, op->file);
		if (is_upload(op->file))
			data_dir_write_behind(file_cache, op->file, op->offset, op->size);
		return;
	case EFFECT_SYNC:
		if (op->lazy) {
			data_dir_start_sync(data_dir, file_cache, op->file);
			return;
		}
		op->duration_us = clock_now_us();
		op->err = data_dir_sync(data_dir, file_cache, op->file);
		op->duration_us = clock_now_us() - op->duration_us;
		return;
	case EFFECT_PUT:
		op->err = data_dir_put(data_dir, file_cache, op->file, bytes_of(op->data, op->size),
				       !op->lazy);
		return;
	case EFFECT_TRUNCATE:
		op->err = data_dir_truncate(data_dir, file_cache, op->file, op->offset);
		return;
	case EFFECT_REMOVE:
		op->err = data_dir_remove(data_dir, file_cache, op->file, !op->lazy);
		return;
	case EFFECT_CLEAR_DIR:
		data_dir_clear_dir(data_dir, op->file);
		return;
	case EFFECT_RENAME:
		op->err = op->lazy ? data_dir_rename_lazy(data_dir, file_cache, op->file, op->to)
				   : data_dir_rename(data_dir, file_cache, op->file, op->to);
		return;
	case EFFECT_READ:
		op->free_bytes = op->len == 0 ? data_dir_free_bytes(data_dir) : 0;
		if (op->len == 0 && data_dir_measure(data_dir, op->file, &op->measure) != OK)
			op->measure.size = FILE_SIZE_UNKNOWN;
		if (op->len > 0)
			op->err = data_dir_read(data_dir, op->file, op->offset, op->memory, op->len,
						&op->len);
		if (op->err == ERR_IO && is_file_fault(errno))
			op->err = ERR_CORRUPT;
		return;
	default:
		must(op->kind == EFFECT_READ);
	}
}

/* The next SYNC in the batch, if it is for the same file and only APPENDs precede it; otherwise
 * NULL. */
static struct disk_op *find_covering_sync(const struct disk_op *op)
{
	struct disk_op *next = STAILQ_NEXT(op, entry);

	while (next != NULL && next->kind == EFFECT_APPEND)
		next = STAILQ_NEXT(next, entry);
	if (next != NULL && next->kind == EFFECT_SYNC && !next->lazy &&
	    strcmp(next->file, op->file) == 0)
		return next;
	return NULL;
}

static bool is_upload_rename(const struct disk_op *op)
{
	return op != NULL && op->kind == EFFECT_RENAME && !op->lazy && is_upload(op->file);
}

/* Run `first` and the renames of uploads that follow it, with one sync. Returns the last of them. */
static struct disk_op *run_upload_renames(struct lane *lane, struct disk_op *first)
{
	struct data_dir *data_dir = lane->driver->data_dir;
	struct disk_op *op, *last = first;

	for (op = first; is_upload_rename(op); op = STAILQ_NEXT(op, entry)) {
		op->err = data_dir_rename_lazy(data_dir, &lane->file_cache, op->file, op->to);
		last = op;
	}
	const enum err err = data_dir_sync_parent(data_dir, first->file);

	for (op = first; err != OK && is_upload_rename(op); op = STAILQ_NEXT(op, entry))
		op->err = err;
	return last;
}

static void batch_run(uv_work_t *work)
{
	struct lane *lane = work->data;
	struct disk_op *op;

	STAILQ_FOREACH (op, &lane->batch, entry) {
		if (op->kind == EFFECT_SYNC && find_covering_sync(op) != NULL)
			op->coalesced = true;
		else if (is_upload_rename(op))
			op = run_upload_renames(lane, op);
		else
			op_run(lane->driver->data_dir, &lane->file_cache, op);
	}
}

/* Record metrics and emit the completion event. Runs on the loop thread. */
static void op_complete(const struct event_sink *sink, const struct disk_op *op)
{
	struct event event = {.kind = EVENT_DISK};

	if (op->kind == EFFECT_SYNC && !op->coalesced && !op->lazy)
		metrics_observe(sink->metrics, METRIC_SYNC, op->duration_us);
	/* A rename finds that its target exists whenever the same content is uploaded again. */
	if (op->kind != EFFECT_READ && op->err != OK && !op->coalesced &&
	    !(op->kind == EFFECT_RENAME && op->err == ERR_EXISTS))
		metrics_add(sink->metrics, METRIC_DISK_ERRORS, 1);
	if (op->kind == EFFECT_READ) {
		event.kind = EVENT_READ;
		event.read.token = op->token;
		event.read.err = op->err;
		event.read.free_bytes = op->free_bytes;
		event.read.file_bytes = op->measure.disk_bytes;
		event.read.file_size = op->measure.size;
		if (op->err == OK)
			event.read.body = bytes_of(op->data, op->len);
	} else {
		if (op->token == 0)
			return;
		event.disk.token = op->token;
		event.disk.err = op->err;
	}
	sink_emit(sink, &event);
}

static void prealloc_run(uv_work_t *work)
{
	struct disk_driver *d = work->data;

	wal_prealloc_prepare_spare(d->data_dir->root_fd, d->prealloc.file, d->prealloc.size);
}

static void prealloc_done(uv_work_t *work, int status)
{
	struct disk_driver *d = work->data;

	must(status == 0);
	d->prealloc.busy = false;
}

static void prealloc_start(struct disk_driver *d, const struct disk_op *op)
{
	if (op->kind != EFFECT_APPEND || op->reserve == 0 || d->prealloc.busy)
		return;
	d->prealloc.busy = true;
	d->prealloc.size = op->reserve;
	memcpy(d->prealloc.file, op->file, sizeof(d->prealloc.file));
	int rc = uv_queue_work(d->loop, &d->prealloc.work, prealloc_run, prealloc_done);
	must(rc == 0);
}

static void batch_start(struct lane *lane);

static void batch_done(uv_work_t *work, int status)
{
	struct lane *lane = work->data;
	struct op_queue done = STAILQ_HEAD_INITIALIZER(done);
	struct disk_op *op;

	must(status == 0);
	must(!STAILQ_EMPTY(&lane->batch));
	STAILQ_FOREACH (op, &lane->batch, entry) {
		const struct disk_op *covering = op;

		while (covering->coalesced)
			covering = find_covering_sync(covering);
		op->err = covering->err;
	}
	/* Start the next batch before delivering results, so that the disk does not wait for the
	 * node. */
	STAILQ_CONCAT(&done, &lane->batch);
	batch_start(lane);
	while ((op = STAILQ_FIRST(&done)) != NULL) {
		STAILQ_REMOVE_HEAD(&done, entry);
		prealloc_start(lane->driver, op);
		op_complete(&lane->driver->sink, op);
		free(op->memory);
		free(op);
	}
}

static void batch_start(struct lane *lane)
{
	if (!STAILQ_EMPTY(&lane->batch) || STAILQ_EMPTY(&lane->queue))
		return;
	for (uint32_t i = 0; i < DISK_BATCH_MAX && !STAILQ_EMPTY(&lane->queue); i++) {
		struct disk_op *op = STAILQ_FIRST(&lane->queue);

		STAILQ_REMOVE_HEAD(&lane->queue, entry);
		STAILQ_INSERT_TAIL(&lane->batch, op, entry);
		lane->queued_bytes -= op->size;
	}
	int rc = uv_queue_work(lane->driver->loop, &lane->work, batch_run, batch_done);
	must(rc == 0);
}

static struct disk_op *op_new(const struct effect *effect)
{
	struct disk_op *op = must_calloc(1, sizeof *op);

	must(data_dir_name_is_valid(effect->disk.file));
	op->kind = effect->kind;
	op->token = effect->disk.token;
	op->offset = effect->disk.offset;
	op->reserve = effect->disk.reserve;
	op->lazy = effect->disk.lazy;
	memcpy(op->file, effect->disk.file, strlen(effect->disk.file) + 1);
	if (effect->kind == EFFECT_RENAME) {
		must(data_dir_name_is_valid(effect->disk.to));
		memcpy(op->to, effect->disk.to, strlen(effect->disk.to) + 1);
	}
	if (effect->kind == EFFECT_READ) {
		must(effect->disk.len <= FRAME_MAX);
		op->len = effect->disk.len;
		op->size = effect->disk.len;
		op->memory = op->size > 0 ? must_malloc(op->size) : NULL;
		op->data = op->memory;
	} else if (effect->kind == EFFECT_APPEND || effect->kind == EFFECT_PUT) {
		op->size = effect->disk.body.len;
		op->data = outbox_keep(effect->storage, effect->disk.body, &op->memory);
	}
	return op;
}

/* Fail a READ, or a PUT that has a token, with ERR_FULL if the lane's queue is full. An APPEND is
 * always accepted: its core bounds the data in flight, and would otherwise have to hold it in
 * memory too. */
static bool reject_if_full(struct disk_driver *d, const struct lane *lane,
			   const struct effect *effect)
{
	struct event failure = {.kind = EVENT_DISK};

	if (lane->queued_bytes < DISK_QUEUE_MAX)
		return false;
	if (effect->kind == EFFECT_READ) {
		failure.kind = EVENT_READ;
		failure.read.token = effect->disk.token;
		failure.read.err = ERR_FULL;
	} else if (effect->kind == EFFECT_PUT && effect->disk.token != 0) {
		failure.disk.token = effect->disk.token;
		failure.disk.err = ERR_FULL;
	} else {
		return false;
	}
	sink_defer(&d->sink, &failure);
	return true;
}

void disk_driver_submit(struct disk_driver *d, const struct effect *effect)
{
	struct lane *lane = select_lane(d, effect);

	if (reject_if_full(d, lane, effect))
		return;
	struct disk_op *op = op_new(effect);
	STAILQ_INSERT_TAIL(&lane->queue, op, entry);
	lane->queued_bytes += op->size;
}

void disk_driver_flush(struct disk_driver *d)
{
	for (int i = 0; i < LANE_COUNT; i++)
		batch_start(&d->lanes[i]);
}
