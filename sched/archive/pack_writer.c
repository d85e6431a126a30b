/* Builds one compressed and one raw pack at a time, in memory. */
#include "sched/archive/pack_writer.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/proto/rpc.h"
#include "sched/archive/manifest.h"
#include "sched/report/report.h"

/* Each pack costs two syncs on every node. A client without a cache sends whole packs. */
#define PACK_AVERAGE_MIN (4u << 20)
#define PACK_AVERAGE_MAX (64u << 20)
#define PACKS_WANTED     256u
#define ZSTD_LEVEL       1
#define SAMPLE_BYTES     4096u

void cli_send(enum prepare_message kind, struct bytes body)
{
	uint8_t header[PREPARE_HEADER_SIZE] = {(uint8_t)kind};

	put_u32(header + 1, (uint32_t)body.len);
	if (!fd_write_all(STDIN_FILENO, bytes_of(header, sizeof(header))) ||
	    !fd_write_all(STDIN_FILENO, body))
		_exit(EXIT_ERROR);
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

void pack_writer_init(struct pack_writer *w, struct upload_index *index, uint32_t average_size)
{
	*w = (struct pack_writer){.index = index,
				  .average_size = average_size,
				  .zstd = ZSTD_createCCtx(),
				  .trial = ZSTD_createCCtx()};
	must(w->zstd && w->trial);
	ZSTD_CCtx_setParameter(w->zstd, ZSTD_c_compressionLevel, ZSTD_LEVEL);
	ZSTD_CCtx_setParameter(w->zstd, ZSTD_c_windowLog, PACK_WINDOW_LOG);
	buffer_init(&w->compressed.content, PREPARE_MESSAGE_MAX);
	buffer_init(&w->raw.content, PREPARE_MESSAGE_MAX);
}

static uint8_t *reserve(struct open_pack *pack, size_t len)
{
	uint8_t *space = buffer_reserve(&pack->content, len);

	if (!space) {
		report("cannot pack the files: %s", strerror(ENOMEM));
		_exit(EXIT_ERROR);
	}
	return space;
}

static void compress(struct pack_writer *w, struct bytes data, ZSTD_EndDirective directive)
{
	ZSTD_inBuffer in = {data.data, data.len, 0};

	for (bool more = true; more;) {
		const size_t room = ZSTD_CStreamOutSize();
		ZSTD_outBuffer out = {reserve(&w->compressed, room), room, 0};
		const size_t unflushed = ZSTD_compressStream2(w->zstd, &out, &in, directive);

		must(!ZSTD_isError(unflushed));
		w->compressed.content.len += out.pos;
		more = directive == ZSTD_e_end ? unflushed > 0 : in.pos < in.size;
	}
}

static void end_pack(struct pack_writer *w, struct open_pack *pack)
{
	if (!pack->is_open)
		return;
	if (pack == &w->compressed)
		compress(w, BYTES(""), ZSTD_e_end);
	cli_send(PREPARE_PART, buffer_bytes(&pack->content));
	w->index->packs[pack->number] =
		(struct indexed_pack){.size = pack->content.len, .raw_size = pack->raw_size};
	GROW(w->sent, w->sent_capacity, w->sent_count + 1, 64);
	w->sent[w->sent_count++] = pack->number;
	buffer_clear(&pack->content);
	pack->raw_size = 0;
	pack->is_open = false;
}

static bool compresses(struct pack_writer *w, struct bytes data)
{
	uint8_t out[SAMPLE_BYTES];
	const size_t len = data.len < SAMPLE_BYTES ? data.len : SAMPLE_BYTES;

	return !ZSTD_isError(ZSTD_compressCCtx(w->trial, out, len - len / 16,
					       data.data + (data.len - len) / 2, len, ZSTD_LEVEL));
}

/* Returns the chunk's offset. */
static uint32_t append_raw(struct open_pack *pack, struct bytes data, uint64_t file_offset)
{
	const size_t magic = pack->content.len == 0 ? BYTES(RAW_PACK_MAGIC).len : 0;
	const size_t padding = (size_t)((file_offset - pack->content.len - magic) % PACK_ALIGNMENT);
	uint8_t *space = reserve(pack, magic + padding + data.len);

	memcpy(space, BYTES(RAW_PACK_MAGIC).data, magic);
	memset(space + magic, 0, padding);
	memcpy(space + magic + padding, data.data, data.len);
	pack->content.len += magic + padding + data.len;
	return (uint32_t)(pack->content.len - data.len);
}

void pack_writer_add(struct pack_writer *w, struct indexed_chunk *chunk, const uint8_t *data,
		     bool of_large_file)
{
	const struct bytes content = bytes_of(data, chunk->len);
	struct open_pack *pack =
		of_large_file && !compresses(w, content) ? &w->raw : &w->compressed;
	const uint32_t size_min = w->average_size / 4, size_max = 3 * w->average_size;

	if (!pack->is_open)
		pack->number = upload_index_add_pack(w->index, &(struct indexed_pack){0});
	pack->is_open = true;
	chunk->pack = pack->number;
	chunk->pack_offset = pack->raw_size;
	if (pack == &w->raw)
		chunk->pack_offset = append_raw(pack, content, chunk->file_offset);
	else
		compress(w, content, ZSTD_e_continue);
	pack->raw_size += chunk->len;
	if (pack->raw_size >= size_max || pack->content.len >= size_max ||
	    (pack->raw_size >= size_min &&
	     get_u64(chunk->digest.b) % (w->average_size - size_min) < chunk->len))
		end_pack(w, pack);
}

void pack_writer_flush(struct pack_writer *w)
{
	end_pack(w, &w->compressed);
	end_pack(w, &w->raw);
	cli_send(PREPARE_IDS, BYTES(""));
	for (uint32_t i = 0; i < w->sent_count; i++)
		cli_receive(w->index->packs[w->sent[i]].hash, BLOB_HASH_SIZE);
	w->sent_count = 0;
}

void pack_writer_fini(struct pack_writer *w)
{
	ZSTD_freeCCtx(w->zstd);
	ZSTD_freeCCtx(w->trial);
	buffer_fini(&w->compressed.content);
	buffer_fini(&w->raw.content);
	free(w->sent);
}
