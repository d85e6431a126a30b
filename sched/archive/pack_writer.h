/* Collects chunks into packs, and passes those to the CLI (sched/proto/prepare_protocol.h). A pack
 * ends after a chunk that its digest selects, so the same files give the same packs on any machine.
 * If the CLI has gone, the process ends. */
#pragma once

#include <zstd.h>

#include "sched/archive/upload_index.h"
#include "sched/proto/prepare_protocol.h"

struct open_pack {
	struct buffer content;
	uint32_t number; /* in the index */
	uint32_t raw_size;
	bool is_open;
};

struct pack_writer {
	struct upload_index *index;
	uint32_t average_size;
	struct open_pack compressed, raw;
	ZSTD_CCtx *zstd, *trial;
	uint32_t *sent; /* the packs whose hash is still unknown */
	uint32_t sent_count, sent_capacity;
};

/* Larger packs keep the number of parts down in a large upload. */
uint32_t pack_average_size(uint64_t upload_size);
void pack_writer_init(struct pack_writer *w, struct upload_index *index, uint32_t average_size);
/* Sets the chunk's place. A chunk `of_large_file` is stored raw unless it compresses. */
void pack_writer_add(struct pack_writer *w, struct indexed_chunk *chunk, const uint8_t *data,
		     bool of_large_file);
/* End the open packs. Afterwards the index has the hashes of all. */
void pack_writer_flush(struct pack_writer *w);
void pack_writer_fini(struct pack_writer *w);

void cli_send(enum prepare_message kind, struct bytes body);
void cli_receive(void *answer, size_t len);
