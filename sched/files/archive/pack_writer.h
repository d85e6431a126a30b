/* Collects chunks into packs, and passes those to the CLI (sched/shared/proto/files/prepare_protocol.h). A pack
 * ends after a chunk that its digest selects, so the same files give the same packs on any machine.
 * If the CLI has gone, the process ends. */
#pragma once

#include <pthread.h>
#include <zstd.h>

#include "sched/files/archive/upload_index.h"
#include "sched/shared/proto/files/pack_head.h"
#include "sched/shared/proto/files/prepare_protocol.h"

struct open_pack {
	struct buffer body;     /* as in a raw pack */
	struct buffer segments; /* of that body */
	uint32_t number;        /* in the index */
	uint32_t raw_size;
	bool is_open;
};

/* A thread compresses and sends it, while the next files are read. */
struct ended_pack {
	struct open_pack pack;
	bool is_raw;
	ZSTD_CCtx *zstd;
	struct buffer frame; /* the compressed body */
	struct indexed_pack result;
	pthread_t thread;
	bool has_thread;
};

struct pack_writer {
	struct upload_index *index;
	uint32_t average_size;
	struct open_pack raw;   /* chunks that do not compress */
	struct open_pack mixed; /* the others; it is compressed if that pays */
	struct ended_pack ended;
	ZSTD_CCtx *trial;
};

/* Larger packs keep the number of parts down in a large upload. */
uint32_t pack_average_size(uint64_t upload_size);
void pack_writer_init(struct pack_writer *w, struct upload_index *index, uint32_t average_size);
/* Sets the chunk's place. A raw chunk `of_large_file` is aligned, so that it can be cloned. */
void pack_writer_add(struct pack_writer *w, struct indexed_chunk *chunk,
		     const struct pack_segment *segment, const uint8_t *data, bool of_large_file);
/* End the open packs. Afterwards the index has the hashes of all. */
void pack_writer_flush(struct pack_writer *w);
void pack_writer_fini(struct pack_writer *w);

/* Not between pack_writer_add() and the next flush, because a pack may be on its way. */
void cli_send(enum prepare_message kind, struct bytes body);
void cli_receive(void *answer, size_t len);
