/* On which terms a command runs: within which bounds, and with which secrets. And their bytes.
 *
 * They stand in an order, and in the keeper's word to start it, behind all that the first version knows, which skips what it
 * does not know. But nobody may run a command and skip its terms: so where there are any the command stands among
 * them, and where the first version looks for it there is none, which it refuses.
 *
 * Packed: tag and value, again and again, tags rising; no term: an empty array. An unknown tag is ERR_VERSION. */
#ifndef SCHED_PROTO_EXEC_OPTIONS_H
#define SCHED_PROTO_EXEC_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

/* A zero is no limit. */
struct bounds {
	uint64_t memory;      /* bytes */
	uint32_t cpu_percent; /* of one core: 250 is two and a half */
	uint32_t processes;
};

/* As people type them: a size, where 512M is 512MiB; cores, with two digits at most behind the point. ERR_MALFORMED: neither, or
 * nothing; `b` is as it was. */
MUST_USE enum err bounds_parse_memory(const char *text, struct bounds *b);
MUST_USE enum err bounds_parse_cpu(const char *text, struct bounds *b);

struct bounds_text {
	char s[112];
};

/* For people: memory=512MiB cpu=1.50 processes=64; or "". */
struct bounds_text bounds_text(const struct bounds *b);

struct terms {
	struct bounds bounds;
	struct bytes secrets; /* msgpack array: name, bytes, name, bytes… */
	bool withheld;        /* it has secrets, which are not written down here */
};

/* One of them, where it stands among others: in an order, in the word to a keeper, in a task. There each has a tag, in this
 * order; so none is ever put between two. */
enum term {
	TERM_MEMORY,
	TERM_CPU,
	TERM_PROCESSES,
	TERM_SECRETS,
	TERM_WITHHELD,
	TERMS,
};

bool term_is_set(const struct terms *t, enum term which);
void term_put(struct pack *p, const struct terms *t, enum term which);
void term_get(struct unpack *u, enum term which, struct terms *t);

/* What of it a machine can hold a command to: a set. */
enum {
	HOLDS_MEMORY = 1,
	HOLDS_CPU = 2,
	HOLDS_PROCESSES = 4,
	HOLDS_SECRETS = 8,
};

bool terms_any(const struct terms *t);
/* The set that these terms need. */
uint32_t terms_need(const struct terms *t);
/* Why a worker that can hold only to `can` does not take them; NULL: it does. */
const char *terms_refusal(const struct terms *t, uint32_t can);

void terms_put(struct pack *p, const struct terms *t, struct bytes command);
/* `command` is set when there are terms, else left as it is. Bytes borrow. */
void terms_get(struct unpack *u, struct terms *t, struct bytes *command);

#define SECRET_FD 3u /* the first is open there in the child, and so on in their order */

struct secret {
	char name[NAME_MAX_LEN + 1]; /* of letters, digits and _ */
	struct bytes value;
};

/* Letters, digits and _, none of them first a digit: what stands in the name of a variable. */
bool secret_is_named(const char *name);
/* All of an array of secrets, borrowed; at most SECRETS_MAX, each name once. */
struct bytes secrets_get(struct unpack *u);
/* Those of an array that secrets_get has read; their number. */
uint32_t secrets_read(struct bytes packed, struct secret out[SECRETS_MAX]);

#endif
