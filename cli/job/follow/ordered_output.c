/* Keeps a list of the segments in the file. Stdout may be shared with other processes, so it stays in
 * blocking mode, and gets only as much as poll() says that it takes. */
#include "cli/job/follow/ordered_output.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/job/files/spare_room.h"
#include "cli/job/files/temporary_file.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define SEGMENTS_MAX 8000000u
#define NO_SLOT      UINT32_MAX
#define READ_SIZE    65536u
/* A reader that takes a write within this time gets it without a detour through the file. */
#define DIRECT_WAIT_MS 5
#define DRAIN_STEP_MS  1000

/* A range of the file, which grows or shrinks with one store. An empty one marks the end of an element
 * behind the head. */
struct output_segment {
	uint32_t position;
	uint32_t attempt; /* if it is provisional */
	uint16_t stream;
	bool is_provisional; /* of an element's end */
	uint64_t start, end;
};

/* Its pages are allocated as they are used. A child reads it after the command was killed, so segments move
 * one at a time, and each is whole in a slot other than the vacant one. */
struct segment_table {
	uint32_t first, count;
	uint32_t vacant;                  /* NO_SLOT, except while segments move */
	struct output_segment segments[]; /* by position, from `first` to `count` */
};

static uint64_t size_of(const struct output_segment *segment)
{
	return segment->end - segment->start;
}

/* The segments before `first` take up to half of it. */
static size_t table_size(uint32_t segments_max)
{
	return sizeof(struct segment_table) +
	       2 * ((size_t)segments_max + 1) * sizeof(struct output_segment);
}

/* A limit on the address space may allow only a smaller one. */
static void create_table(struct ordered_output *o)
{
	for (o->segments_max = SEGMENTS_MAX;; o->segments_max /= 2) {
		must(o->segments_max > 0);
		o->table = mmap(NULL, table_size(o->segments_max), PROT_READ | PROT_WRITE,
				MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
		if (o->table != MAP_FAILED)
			break;
	}
	o->table->vacant = NO_SLOT;
}

static bool is_table_full(const struct ordered_output *o)
{
	return o->table->count - o->table->first >= o->segments_max;
}

static int fd_of(uint32_t stream)
{
	return stream == STREAM_OUT ? STDOUT_FILENO : STDERR_FILENO;
}

bool ordered_output_may_block(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode) || isatty(fd));
}

void ordered_output_init(struct ordered_output *o, const volatile sig_atomic_t *interrupted)
{
	*o = (struct ordered_output){.interrupted = interrupted, .fd = temporary_file_create()};
	create_table(o);
	printer_init(&o->printer, false, false);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		o->may_block[i] = ordered_output_may_block(fd_of(i));
}

void ordered_output_fini(struct ordered_output *o)
{
	printer_fini(&o->printer);
	fd_close(o->fd);
	munmap(o->table, table_size(o->segments_max));
}

static bool has_stopped(const struct ordered_output *o)
{
	return o->printer.closed || *o->interrupted;
}

/* --- The segments --- */

/* The place after the segments of this position and all lower ones. */
static uint32_t find_end(const struct ordered_output *o, uint32_t position)
{
	uint32_t i;

	LOWER_BOUND(i, o->table->first, o->table->count,
		    o->table->segments[i].position <= position);
	return i;
}

static struct output_segment *find_last(const struct ordered_output *o, uint32_t position)
{
	const uint32_t end = find_end(o, position);

	if (end == o->table->first || o->table->segments[end - 1].position != position)
		return NULL;
	return &o->table->segments[end - 1];
}

/* The compiler must not reorder this with other changes to the table. */
static void set_in_order(uint32_t *field, uint32_t value)
{
	atomic_signal_fence(memory_order_seq_cst);
	*field = value;
	atomic_signal_fence(memory_order_seq_cst);
}

static void insert_segment(struct ordered_output *o, struct output_segment segment)
{
	struct segment_table *t = o->table;

	if (t->first > t->count / 2) {
		memcpy(t->segments, t->segments + t->first,
		       (t->count - t->first) * sizeof(*t->segments));
		set_in_order(&t->count, t->count - t->first);
		set_in_order(&t->first, 0);
	}
	const uint32_t place = find_end(o, segment.position);

	set_in_order(&t->vacant, t->count);
	set_in_order(&t->count, t->count + 1);
	for (uint32_t i = t->vacant; i > place; i--) {
		t->segments[i] = t->segments[i - 1];
		set_in_order(&t->vacant, i - 1);
	}
	t->segments[place] = segment;
	set_in_order(&t->vacant, NO_SLOT);
}

static void remove_segment(struct segment_table *t, uint32_t place)
{
	set_in_order(&t->vacant, place);
	for (uint32_t i = place; i + 1 < t->count; i++) {
		t->segments[i] = t->segments[i + 1];
		set_in_order(&t->vacant, i + 1);
	}
	set_in_order(&t->count, t->count - 1);
	set_in_order(&t->vacant, NO_SLOT);
}

void ordered_output_recover(struct ordered_output *o)
{
	struct segment_table *t = o->table;

	if (t->first > t->count) /* the segments have just been copied to the start */
		t->first = 0;
	if (t->vacant != NO_SLOT)
		t->segments[t->vacant].start = t->segments[t->vacant].end;
}

static void punch_hole(const struct ordered_output *o, uint64_t offset, uint64_t size)
{
	(void)fallocate(o->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
			(off_t)size);
}

static void free_range(struct ordered_output *o, uint64_t offset, uint64_t size)
{
	o->held_size -= size;
	if (o->held_size == 0 && ftruncate(o->fd, 0) == 0)
		o->file_size = 0;
	else if (size >= READ_SIZE)
		punch_hole(o, offset, size);
}

static void drop_element(struct ordered_output *o, uint32_t position)
{
	for (const struct output_segment *last; (last = find_last(o, position));) {
		const uint32_t place = (uint32_t)(last - o->table->segments);
		const struct output_segment dropped = *last;

		remove_segment(o->table, place);
		free_range(o, dropped.start, size_of(&dropped));
	}
}

bool ordered_output_has(const struct ordered_output *o, uint32_t position)
{
	const struct output_segment *last = find_last(o, position);

	return position < o->head || (last && size_of(last) == 0);
}

static bool is_provisional(const struct ordered_output *o, uint32_t position)
{
	const struct output_segment *last = find_last(o, position);

	return last && last->is_provisional;
}

void ordered_output_skip_to(struct ordered_output *o, uint32_t position)
{
	o->head = (uint32_t)max_u64(o->head, position);
	while (o->head < UINT32_MAX && ordered_output_has(o, o->head) &&
	       !is_provisional(o, o->head))
		o->head++;
}

void ordered_output_mark_provisional(struct ordered_output *o, uint32_t position, uint32_t attempt)
{
	struct output_segment *end = find_last(o, position);

	if (position <= o->head || !end || size_of(end) > 0)
		return;
	end->is_provisional = true;
	end->attempt = attempt;
}

uint32_t ordered_output_list_provisional(const struct ordered_output *o, bool only_due,
					 uint32_t *positions, uint32_t count_max)
{
	uint32_t next = o->head, count = 0;

	for (uint32_t i = o->table->first; i < o->table->count && count < count_max; i++) {
		const struct output_segment *segment = &o->table->segments[i];

		if (segment->position < o->head || size_of(segment) > 0)
			continue;
		if (only_due && segment->position != next++)
			break;
		if (segment->is_provisional)
			positions[count++] = segment->position;
	}
	return count;
}

void ordered_output_settle(struct ordered_output *o, uint32_t position, uint32_t ended_attempt)
{
	struct output_segment *end = find_last(o, position);

	must(end && end->is_provisional);
	if (ended_attempt == ATTEMPT_UNKNOWN || ended_attempt == end->attempt)
		end->is_provisional = false;
	else
		drop_element(o, position);
	ordered_output_skip_to(o, o->head);
}

bool ordered_output_has_backlog(const struct ordered_output *o)
{
	if (o->table->first == o->table->count)
		return false;
	const uint32_t position = o->table->segments[o->table->first].position;

	return position < o->head || (position == o->head && !is_provisional(o, position));
}

/* --- The file --- */

/* The file takes at most half of the room that there would be without it. Its blocks include small
 * segments that have been printed, until all are. */
bool ordered_output_has_room(struct ordered_output *o, uint64_t size)
{
	struct stat st;

	if (o->fd < 0 || is_table_full(o) || fstat(o->fd, &st) != 0)
		return false;
	const uint64_t used = max_u64(o->held_size, (uint64_t)st.st_blocks * S_BLKSIZE);

	return spare_room_exists(o->fd, o->file_size + size, used + 2 * size);
}

static bool keep(struct ordered_output *o, uint32_t position, uint32_t stream, struct bytes data)
{
	struct output_segment *last = find_last(o, position);

	if (!ordered_output_has_room(o, data.len) ||
	    pwrite(o->fd, data.data, data.len, (off_t)o->file_size) != (ssize_t)data.len)
		return false;
	if (last && last->stream == stream && last->end == o->file_size)
		last->end += data.len;
	else
		insert_segment(o, (struct output_segment){.position = position,
							  .stream = (uint16_t)stream,
							  .start = o->file_size,
							  .end = o->file_size + data.len});
	o->file_size += data.len;
	o->held_size += data.len;
	if (position == o->head)
		o->head_backlog += data.len;
	return true;
}

/* --- Printing --- */

/* An error counts as ready, and shows in the write. */
static bool await_reader(uint32_t stream, int64_t deadline_ms, int wake_fd)
{
	struct pollfd fds[] = {{.fd = fd_of(stream), .events = POLLOUT},
			       {.fd = wake_fd, .events = POLLIN}};

	return poll(fds, 2, timeout_until(deadline_ms)) > 0 && fds[0].revents != 0;
}

/* Returns how much it has printed, without a write that has failed. */
static size_t print_some(struct ordered_output *o, uint32_t stream, struct bytes data,
			 int64_t deadline_ms, int wake_fd)
{
	size_t done = 0;

	while (done < data.len && !has_stopped(o)) {
		size_t len = data.len - done;

		if (o->may_block[stream] && !await_reader(stream, deadline_ms, wake_fd))
			break;
		if (o->may_block[stream])
			len = (size_t)min_u64(len, PIPE_BUF);
		printer_write(&o->printer, stream, 0, bytes_of(data.data + done, len));
		if (o->printer.closed)
			break;
		done += len;
	}
	return done;
}

/* Returns false if the reader has not taken all that was read from the file. */
static bool print_from_segment(struct ordered_output *o, struct output_segment *segment,
			       int64_t deadline_ms, int wake_fd)
{
	const size_t len = (size_t)min_u64(size_of(segment), READ_SIZE);
	uint8_t data[READ_SIZE];

	if (pread(o->fd, data, len, (off_t)segment->start) != (ssize_t)len) {
		fail(EXIT_ERROR, "cannot read the elements' output from its temporary file: %s",
		     strerror(errno));
		o->printer.closed = true;
		return false;
	}
	const size_t done =
		print_some(o, segment->stream, bytes_of(data, len), deadline_ms, wake_fd);

	segment->start += done;
	if (done > 0)
		free_range(o, segment->start - done, done);
	return done == len;
}

void ordered_output_print(struct ordered_output *o, int64_t deadline_ms, int wake_fd)
{
	while (ordered_output_has_backlog(o) && !has_stopped(o)) {
		struct output_segment *segment = &o->table->segments[o->table->first];

		if (size_of(segment) > 0 && !print_from_segment(o, segment, deadline_ms, wake_fd))
			return;
		if (size_of(segment) == 0)
			o->table->first++;
		if (monotonic_ms() > deadline_ms)
			break;
	}
	if (!ordered_output_has_backlog(o))
		o->head_backlog = 0;
}

void ordered_output_drain(struct ordered_output *o)
{
	while (ordered_output_has_backlog(o) && !has_stopped(o))
		ordered_output_print(o, monotonic_ms() + DRAIN_STEP_MS, -1);
}

bool ordered_output_holds_any(const struct ordered_output *o)
{
	for (uint32_t i = o->table->first; i < o->table->count; i++)
		if (size_of(&o->table->segments[i]) > 0)
			return true;
	return false;
}

/* The room is freed as it goes, because the copy may need it. */
bool ordered_output_take_rest(struct ordered_output *o, ordered_output_sink *sink, void *context)
{
	uint8_t data[READ_SIZE];

	for (; o->table->first < o->table->count; o->table->first++) {
		struct output_segment *segment = &o->table->segments[o->table->first];

		while (size_of(segment) > 0) {
			const size_t len = (size_t)min_u64(size_of(segment), READ_SIZE);

			if (pread(o->fd, data, len, (off_t)segment->start) != (ssize_t)len ||
			    !sink(context, segment->position, segment->stream, bytes_of(data, len)))
				return false;
			segment->start += len;
			punch_hole(o, segment->start - len, len);
		}
	}
	return true;
}

/* --- Writers --- */

static void write_head(struct ordered_output *o, uint32_t stream, struct bytes data)
{
	size_t done = 0;

	if (ordered_output_has_backlog(o))
		ordered_output_print(o, monotonic_ms(), -1);
	if (!ordered_output_has_backlog(o))
		done = print_some(o, stream, data, monotonic_ms() + DIRECT_WAIT_MS, -1);
	data = bytes_of(data.data + done, data.len - done);
	if (data.len == 0 || has_stopped(o) || keep(o, o->head, stream, data))
		return;
	ordered_output_drain(o);
	if (!has_stopped(o))
		printer_write(&o->printer, stream, 0, data);
}

/* It fails like a closed pipe, which ends follow_job() without a message. */
static ssize_t write_stream(void *cookie, const char *text, size_t len)
{
	const struct element_stream *stream = cookie;
	struct element_writer *w = stream->writer;
	struct ordered_output *o = w->out;
	const struct bytes data = bytes_of(text, len);

	if (!w->has_failed && w->position == o->head)
		write_head(o, stream->stream, data);
	else if (!w->has_failed && len > 0)
		w->has_failed = !keep(o, w->position, stream->stream, data);
	w->has_failed = w->has_failed || o->printer.closed;
	errno = EPIPE;
	return w->has_failed ? 0 : (ssize_t)len;
}

void element_writer_open(struct element_writer *w, struct ordered_output *o, uint32_t position)
{
	must(!ordered_output_has(o, position));
	*w = (struct element_writer){.out = o, .position = position};
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		w->streams[i] = (struct element_stream){w, i};
		w->files[i] = fopencookie(&w->streams[i], "w",
					  (cookie_io_functions_t){.write = write_stream});
		must(w->files[i] != NULL);
	}
}

void element_writer_close(struct element_writer *w, bool is_complete)
{
	struct ordered_output *o = w->out;

	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		(void)fclose(w->files[i]);
	if (w->position == o->head) {
		if (is_complete)
			ordered_output_skip_to(o, o->head + 1);
		return;
	}
	w->has_failed = w->has_failed || is_table_full(o);
	if (is_complete && !w->has_failed)
		insert_segment(o, (struct output_segment){.position = w->position});
	else
		drop_element(o, w->position);
}
