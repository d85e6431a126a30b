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
struct resource_limits {
	uint64_t memory;      /* bytes */
	uint32_t cpu_percent; /* of one core: 250 is two and a half */
	uint32_t processes;
};

/* As people type them: a size, where 512M is 512MiB; cores, with two digits at most behind the point. ERR_MALFORMED: neither, or
 * nothing; `b` is as it was. */
MUST_USE enum err resource_limits_parse_memory(const char *text, struct resource_limits *limits);
MUST_USE enum err resource_limits_parse_cpu(const char *text, struct resource_limits *limits);

struct resource_limits_text {
	char s[112];
};

/* For people: memory=512MiB cpu=1.50 processes=64; or "". */
struct resource_limits_text resource_limits_text(const struct resource_limits *limits);

struct exec_options {
	struct resource_limits limits;
	struct bytes secrets; /* msgpack array: name, bytes, name, bytes… */
	bool secrets_omitted; /* it has secrets, which are not written down here */
};

/* One of them, where it stands among others: in an order, in the word to a keeper, in a task. There each has a tag, in this
 * order; so none is ever put between two. */
enum exec_option {
	EXEC_OPTION_MEMORY,
	EXEC_OPTION_CPU,
	EXEC_OPTION_PROCESSES,
	EXEC_OPTION_SECRETS,
	EXEC_OPTION_WITHHELD,
	EXEC_OPTION_COUNT,
};

bool exec_option_is_set(const struct exec_options *options, enum exec_option option);
void exec_option_encode(struct pack *p, const struct exec_options *options,
			enum exec_option option);
void exec_option_decode(struct unpack *u, enum exec_option option, struct exec_options *options);

/* What of it a machine can hold a command to: a set. */
enum {
	EXEC_CAP_MEMORY = 1,
	EXEC_CAP_CPU = 2,
	EXEC_CAP_PROCESSES = 4,
	EXEC_CAP_SECRETS = 8,
};

bool exec_options_any(const struct exec_options *options);
/* The set that these terms need. */
uint32_t exec_options_required_capabilities(const struct exec_options *options);
/* Why a worker that can hold only to `can` does not take them; NULL: it does. */
const char *exec_options_reject_reason(const struct exec_options *options, uint32_t capabilities);

void exec_options_encode(struct pack *p, const struct exec_options *options, struct bytes command);
/* `command` is set when there are terms, else left as it is. Bytes borrow. */
void exec_options_decode(struct unpack *u, struct exec_options *options, struct bytes *command);

#define SECRET_FIRST_FD 3u /* the first is open there in the child, and so on in their order */

struct secret {
	char name[NAME_MAX_LEN + 1]; /* of letters, digits and _ */
	struct bytes value;
};

/* Letters, digits and _, none of them first a digit: what stands in the name of a variable. */
bool secret_name_is_valid(const char *name);
/* All of an array of secrets, borrowed; at most SECRETS_MAX, each name once. */
struct bytes secrets_decode(struct unpack *u);
/* Those of an array that secrets_decode has read; their number. */
uint32_t secrets_list(struct bytes packed, struct secret out[SECRETS_MAX]);

#endif
