/* The syntax of the words that stand for a job.
 *
 * A reference is an id, a prefix of one, or a number, and may be followed by .INDEX. Any other word is a
 * name. The spelling alone decides that, so the meaning of `cafe` does not depend on which ids exist. */
#pragma once

#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/shared/job/arrays/array.h"

#define JOB_NAME_LAST "last"
/* A reference or a name, with .INDEX. */
#define JOB_WORD_MAX (NAME_MAX_LEN + JOB_REF_LEN - ID_TEXT_LEN)

#define ADVICE_NO_JOB_NAMES                                                                        \
	"names and `last` do not work in dependencies, inputs, job files or the API; `witan jobs " \
	"--all --name NAME` shows the id"

/* The leading hex digits of an id. The rest of `lowest` is zero. */
struct id_prefix {
	struct id lowest;
	uint32_t digits;
};

/* Dashes after the first digit are ignored. */
bool id_prefix_parse(const char *text, struct id_prefix *out);
/* The length of `word` without a final .INDEX. */
size_t job_word_base_len(const char *word);
/* If so, it has at most JOB_REF_LEN bytes. */
bool job_word_is_reference(const char *word);
