/* The head of a pack, which the pack's body follows (sched/files/archive/README.md):
 *
 *     "witan-h1"  head_size:u32  body_crc:u32  n x (len:u32 hash:32)  zeros
 *
 * The segments cover the body in order, and each has its BLAKE2b-256. The pack's hash is that of its
 * head. So a node can name a pack and check it against accidents without hashing the body, and the
 * name still determines every byte. */
#pragma once

#include "sched/shared/proto/files/job_files.h"

#define PACK_HEAD_START_SIZE 16u /* up to the segments */
#define PACK_SEGMENT_SIZE    (4u + BLOB_HASH_SIZE)
#define PACK_HEAD_SIZE_MAX   (1u << 20)
#define PACK_SEGMENTS_MAX    ((PACK_HEAD_SIZE_MAX - PACK_HEAD_START_SIZE) / PACK_SEGMENT_SIZE)
/* The size of every head is a multiple of this. */
#define PACK_HEAD_ALIGNMENT 8u
/* A pack's body is one zstd frame, or starts with this and is not compressed. */
#define RAW_PACK_MAGIC "witan-r1"

struct pack_segment {
	uint32_t len;
	uint8_t hash[BLOB_HASH_SIZE];
};

struct pack_segment pack_segment_of(struct bytes content);
void pack_segment_append(struct buffer *segments, const struct pack_segment *segment);
/* Its `len` is 0 after the last one. */
struct pack_segment pack_head_segment(struct bytes head, uint32_t index);

/* Pads the head to a multiple of `alignment`, which is a power of two. */
void pack_head_encode(struct bytes segments, struct bytes body, uint32_t alignment,
		      struct buffer *out);
/* From the first bytes of a blob. 0 unless they start a head. */
uint32_t pack_head_size(struct bytes start);
uint32_t pack_head_body_crc(struct bytes start);
/* The hash and size of a whole pack. */
struct blob_id pack_head_id(struct bytes pack);
