/* Builds two packs at a time, in memory, while a third is sent. */
#include "sched/files/archive/pack_writer.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/proto/rpc.h"
#include "sched/files/archive/manifest.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/worker/report/report.h"

/* Each pack costs a file and a sync on every scheduler. A client without a cache sends whole packs. */
#define PACK_AVERAGE_MIN (4u << 20)
#define PACK_AVERAGE_MAX (64u << 20)
#define PACKS_WANTED     256u
#define ZSTD_LEVEL       1
#define SAMPLE_BYTES     4096u
#define SAMPLE_PIECES    4u
/* Compression has to save this fraction. */
#define SAVING_DIVISOR 16u

static void send_pieces(enum prepare_message kind, struct bytes first, struct bytes second)
{
	uint8_t header[PREPARE_HEADER_SIZE] = {(uint8_t)kind};

	put_u32(header + 1, (uint32_t)(first.len + second.len));
	if (!fd_write_all(STDIN_FILENO, bytes_of(header, sizeof(header))) ||
	    !fd_write_all(STDIN_FILENO, first) || !fd_write_all(STDIN_FILENO, second))
		_exit(EXIT_ERROR);
}

void cli_send(enum prepare_message kind, struct bytes body)
{
	send_pieces(kind, body, BYTES(""));
}

void cli_receive(void *answer, size_t len)
{
	for (size_t done = 0; done < len;) {
		const ssize_t n = read(STDIN_FILENO, (uint8_t *)answer + done, len - done);

		if (n <= 0)
			_exit(EXIT_ERROR);
		done += (size_t)n;
	}
}

uint32_t pack_average_size(uint64_t upload_size)
{
	uint32_t size = PACK_AVERAGE_MIN;

	while (size < PACK_AVERAGE_MAX && upload_size / size > PACKS_WANTED)
		size *= 2;
	return size;
}

static void open_pack_init(struct open_pack *pack)
{
	buffer_init(&pack->body, PREPARE_MESSAGE_MAX);
	buffer_init(&pack->segments, PACK_HEAD_SIZE_MAX);
}

static void open_pack_fini(struct open_pack *pack)
{
	buffer_fini(&pack->body);
	buffer_fini(&pack->segments);
}

void pack_writer_init(struct pack_writer *w, struct upload_index *index, uint32_t average_size)
{
	*w = (struct pack_writer){.index = index,
				  .average_size = average_size,
				  .ended.zstd = ZSTD_createCCtx(),
				  .trial = ZSTD_createCCtx()};
	must(w->ended.zstd && w->trial);
	/* The CLI reads nothing while it sends a pack. With room for the next, as far as the system
	 * allows, packing goes on meanwhile. */
	(void)setsockopt(STDIN_FILENO, SOL_SOCKET, SO_SNDBUF, &(int){PACK_AVERAGE_MIN},
			 sizeof(int));
	ZSTD_CCtx_setParameter(w->ended.zstd, ZSTD_c_compressionLevel, ZSTD_LEVEL);
	ZSTD_CCtx_setParameter(w->ended.zstd, ZSTD_c_windowLog, PACK_WINDOW_LOG);
	open_pack_init(&w->raw);
	open_pack_init(&w->mixed);
	open_pack_init(&w->ended.pack);
	buffer_init(&w->ended.frame, PREPARE_MESSAGE_MAX);
}

static uint8_t *reserve(struct buffer *buffer, size_t len)
{
	uint8_t *space = buffer_reserve(buffer, len);

	if (!space) {
		report("cannot pack the files: %s", strerror(ENOMEM));
		_exit(EXIT_ERROR);
	}
	return space;
}

/* Returns the body to store. A compressed one is a single segment, because nodes must be able to
 * check it without zstd. Hashing that is not worth a small saving. */
static struct bytes try_to_compress(struct ended_pack *ended)
{
	struct open_pack *pack = &ended->pack;
	const struct bytes raw = buffer_bytes(&pack->body);
	const size_t room = ZSTD_compressBound(raw.len);
	uint8_t *frame = reserve(&ended->frame, room);
	const size_t len = ZSTD_compress2(ended->zstd, frame, room, raw.data, raw.len);

	must(!ZSTD_isError(len));
	if (len > raw.len + pack->segments.len - raw.len / SAVING_DIVISOR)
		return raw;
	const struct pack_segment segment = pack_segment_of(bytes_of(frame, len));

	buffer_clear(&pack->segments);
	pack_segment_append(&pack->segments, &segment);
	return bytes_of(frame, len);
}

static void *send_pack(void *context)
{
	struct ended_pack *ended = context;
	struct open_pack *pack = &ended->pack;
	struct indexed_pack *result = &ended->result;
	const struct bytes body =
		ended->is_raw ? buffer_bytes(&pack->body) : try_to_compress(ended);
	AUTO_BUFFER head = BUFFER_INIT(PACK_HEAD_SIZE_MAX);

	pack_head_encode(buffer_bytes(&pack->segments), body,
			 ended->is_raw ? PACK_ALIGNMENT : PACK_HEAD_ALIGNMENT, &head);
	*result = (struct indexed_pack){.size = head.len + body.len, .raw_size = pack->raw_size};
	crypto_generichash(result->hash, sizeof(result->hash), head.data, head.len, NULL, 0);
	send_pieces(PREPARE_PART, buffer_bytes(&head), body);
	return NULL;
}

/* Enters the ended pack in the index once it is sent, and empties it. */
static void await_ended_pack(struct pack_writer *w)
{
	struct open_pack *pack = &w->ended.pack;

	if (!pack->is_open)
		return;
	if (w->ended.has_thread)
		pthread_join(w->ended.thread, NULL);
	w->index->packs[pack->number] = w->ended.result;
	buffer_clear(&pack->body);
	buffer_clear(&pack->segments);
	pack->raw_size = 0;
	pack->is_open = false;
}

static void end_pack(struct pack_writer *w, struct open_pack *pack)
{
	struct ended_pack *ended = &w->ended;

	if (!pack->is_open)
		return;
	await_ended_pack(w);
	const struct open_pack empty = ended->pack;

	ended->pack = *pack;
	ended->is_raw = pack == &w->raw;
	*pack = empty;
	ended->has_thread = pthread_create(&ended->thread, NULL, send_pack, ended) == 0;
	if (!ended->has_thread) /* at the user's limit on processes */
		send_pack(ended);
}

/* Far cheaper than a trial. */
static bool has_few_byte_values(const uint8_t sample[SAMPLE_BYTES])
{
	enum {
		PROBES = 512,
		STRIDE = 7,       /* odd, so that it meets every byte of the numbers in an array */
		FEW_VALUES = 128, /* random bytes have 221 on average */
	};
	bool is_seen[UINT8_MAX + 1] = {false};
	unsigned count = 0;

	for (size_t i = 0; i < PROBES; i++)
		is_seen[sample[STRIDE * i]] = true;
	for (size_t value = 0; value <= UINT8_MAX; value++)
		count += is_seen[value];
	return count <= FEW_VALUES;
}

/* A short chunk may compress with its neighbours, even if it does not alone. */
static bool may_compress(struct pack_writer *w, struct bytes data)
{
	uint8_t sample[SAMPLE_BYTES], out[SAMPLE_BYTES - SAMPLE_BYTES / SAVING_DIVISOR];
	const size_t piece = SAMPLE_BYTES / SAMPLE_PIECES;

	if (data.len < SAMPLE_BYTES)
		return true;
	for (size_t i = 0; i < SAMPLE_PIECES; i++) /* from its start to its end */
		memcpy(sample + i * piece, data.data + (data.len - piece) * i / (SAMPLE_PIECES - 1),
		       piece);
	return has_few_byte_values(sample) ||
	       !ZSTD_isError(ZSTD_compressCCtx(w->trial, out, sizeof(out), sample, SAMPLE_BYTES,
					       ZSTD_LEVEL));
}

static void append_segment(struct open_pack *pack, const struct pack_segment *segment,
			   const uint8_t *data)
{
	memcpy(reserve(&pack->body, segment->len), data, segment->len);
	pack->body.len += segment->len;
	pack_segment_append(&pack->segments, segment);
}

/* For the bytes that belong to no chunk. */
static void append_filler(struct open_pack *pack, struct bytes filler)
{
	if (filler.len == 0)
		return;
	const struct pack_segment segment = pack_segment_of(filler);

	append_segment(pack, &segment, filler.data);
}

/* The next chunk may need two segments. */
static bool is_full(const struct pack_writer *w, const struct open_pack *pack)
{
	return pack->body.len >= 3 * (size_t)w->average_size ||
	       pack->segments.len / PACK_SEGMENT_SIZE + 2 > PACK_SEGMENTS_MAX;
}

void pack_writer_add(struct pack_writer *w, struct indexed_chunk *chunk,
		     const struct pack_segment *segment, const uint8_t *data, bool of_large_file)
{
	static const uint8_t zeros[PACK_ALIGNMENT];
	const bool is_raw = !may_compress(w, bytes_of(data, chunk->len));
	struct open_pack *pack = is_raw ? &w->raw : &w->mixed;
	const uint32_t size_min = w->average_size / 4;

	if (!pack->is_open) {
		pack->number = upload_index_add_pack(w->index, &(struct indexed_pack){0});
		pack->is_open = true;
		append_filler(pack, BYTES(RAW_PACK_MAGIC));
	}
	if (is_raw && of_large_file)
		append_filler(pack, bytes_of(zeros, (size_t)((chunk->file_offset - pack->body.len) %
							     PACK_ALIGNMENT)));
	chunk->pack = pack->number;
	chunk->pack_offset = (uint32_t)pack->body.len;
	append_segment(pack, segment, data);
	pack->raw_size += chunk->len;
	if (is_full(w, pack) ||
	    (pack->raw_size >= size_min &&
	     get_u64(chunk->digest.b) % (w->average_size - size_min) < chunk->len))
		end_pack(w, pack);
}

void pack_writer_flush(struct pack_writer *w)
{
	end_pack(w, &w->mixed);
	end_pack(w, &w->raw);
	await_ended_pack(w);
}

void pack_writer_fini(struct pack_writer *w)
{
	await_ended_pack(w);
	ZSTD_freeCCtx(w->ended.zstd);
	ZSTD_freeCCtx(w->trial);
	open_pack_fini(&w->raw);
	open_pack_fini(&w->mixed);
	open_pack_fini(&w->ended.pack);
	buffer_fini(&w->ended.frame);
}
