/* The two rows of the state that say who directs: `role`, written by every new director in its first batch, and `held`,
 * the mark that says for whom the role is meant: for the one that was stopped, or for a moment for
 * the one that it is handed to. While another leads, nothing new is assigned.
 *
 *     role  [node, generation, term, since, how, from, took_ms, asked, name, from's name]
 *     held  [node, since, until, votes, name, asked, boot]
 *
 * Stamps are wall-clock microseconds of the batch. Fields that later versions add behind are skipped. */
#ifndef SCHED_DIRECTOR_MODEL_ROLE_CODEC_H
#define SCHED_DIRECTOR_MODEL_ROLE_CODEC_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"

/* How the role came to who has it. */
enum role_cause {
	ROLE_CAUSE_FOUNDED,     /* the first of this store */
	ROLE_CAUSE_FAILED_OVER, /* elected after the one before was lost */
	ROLE_CAUSE_SWITCHED_OVER,
	ROLE_CAUSE_RETURNED, /* it was held for it, and it came back */
	ROLE_CAUSE_COUNT,
};
const char *role_cause_name(enum role_cause cause);

struct role_record {
	struct id node;
	struct epoch epoch;
	uint64_t since_us; /* when the role moved; being elected again does not change it */
	enum role_cause cause;
	struct id previous; /* none: founded */
	uint64_t outage_ms;
	bool by_operator; /* a person moved it: a preference does not move it back */
	char name[NAME_MAX_LEN + 1];
	char previous_name[NAME_MAX_LEN + 1];
};

struct held_record {
	struct id node;
	uint64_t since_us;
	uint64_t expires_us; /* 0: for ever */
	bool is_voter;       /* it kept its vote when it stopped */
	char name[NAME_MAX_LEN + 1];
	bool by_operator; /* a person moves it */
	uint64_t boot;    /* its start that ends: a later one is to have the role; 0: any */
};

MUST_USE enum err role_record_encode(const struct role_record *role, struct buffer *out);
MUST_USE enum err role_record_decode(struct bytes record, struct role_record *out);
MUST_USE enum err held_record_encode(const struct held_record *held, struct buffer *out);
MUST_USE enum err held_record_decode(struct bytes record, struct held_record *out);

#endif
