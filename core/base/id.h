/* 128-bit identifiers of nodes, jobs and stores, printed as UUIDs.
 *
 * A node's id is a version 8 UUID made from the BLAKE2b-128 hash of its public key, so one node
 * cannot impersonate another. */
#pragma once

#include <stdint.h>
#include <string.h>

#include "core/base/err.h"
#include "core/base/rng.h"

#define ID_TEXT_LEN 36
/* What messages and narrow tables show of an id. */
#define SHORT_ID_LEN 8u

struct id {
	uint8_t b[16];
};

/* A director's fencing token. Every assignment carries it, and workers reject older ones. The
 * generation increases when an operator confirms a quorum loss, the term with every election. */
struct epoch {
	uint64_t generation;
	uint64_t term;
};

extern const struct id id_none;

static inline bool id_equal(struct id a, struct id b)
{
	return memcmp(a.b, b.b, sizeof(a.b)) == 0;
}

static inline bool id_is_none(struct id id)
{
	return id_equal(id, id_none);
}

bool ids_contain(const struct id *ids, uint32_t count, struct id id);
int id_cmp(struct id a, struct id b);
int id_compare(const void *a, const void *b); /* for bsearch() and tsearch() */
/* The first 8 bytes, which are already random enough for a hash table. */
uint64_t id_hash(struct id id);
struct id id_from_key(const uint8_t public_key[32]);
/* Make a version 4 UUID from 16 random bytes. */
struct id id_from_random(const uint8_t random[16]);
struct id id_random(struct rng *rng);
MUST_USE enum err id_parse(const char *text, struct id *out);
/* Parse the id at the start of `text`, and read nothing after it. */
MUST_USE enum err id_parse_start(const char *text, struct id *out);

/* Write the NUL-terminated UUID to `out` and return `out`. */
char *id_format(struct id id, char out[ID_TEXT_LEN + 1]);
struct id_text {
	char s[ID_TEXT_LEN + 1];
};
/* For printf arguments: id_text(id).s is valid until the end of the full expression. */
struct id_text id_text(struct id id);

int epoch_cmp(struct epoch a, struct epoch b);
