/* What `run`, `submit` and `calendar put` are given: a job file, or a service kept in the cluster; of the last a command, too. */
#ifndef CLI_JOB_SOURCE_H
#define CLI_JOB_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"

#define SETTINGS_GIVEN_MAX 64u

struct wanted {
	const char *file;                    /* a path, or - for standard input; NULL: none */
	const char *service;                 /* its name; NULL: none */
	char *const *command;                /* for wanted_text(); NULL: none */
	int words;                           /* of the command */
	const char *set[SETTINGS_GIVEN_MAX]; /* name=value */
	uint32_t set_count;
	uint64_t not_before_us; /* 0: as the file says */
	struct bytes after;     /* the same; empty */
};

/* `service:NAME`, `FILE.job` or `-` becomes the service or file; false: it is another word. */
bool wanted_word(struct wanted *w, const char *word);
/* What the cluster is to keep into `out`, checked: the file's text, or one that runs the command. 0, or the exit code after the
 * sentence. */
int wanted_text(const struct wanted *w, struct buffer *out);
/* The file as the arguments of SUBMIT into `out`; 0, or the exit code after the sentence. `key`: "" for the file's own, or
 * else for a fresh one, which then stands there. */
int wanted_submit(const struct wanted *w, char key[JOB_KEY_MAX + 1], struct buffer *out);
/* The service as the arguments of SERVICE_SUBMIT. */
int wanted_service(const struct wanted *w, const char *key, struct buffer *out);
/* Says whether the file is good. */
int wanted_check(const struct wanted *w);

#endif
