/* A log's disk with nothing around it: a file whose bytes were written before, so that a sync is one write and nothing else. */
#pragma once

#include <sys/types.h>

struct bare_log {
	int fd;
	off_t at;
};

/* In `directory`, without a name. False: it can not be written. */
bool bare_open(struct bare_log *log, const char *directory);
/* One entry more, on stable storage. */
bool bare_append(struct bare_log *log);
void bare_close(struct bare_log *log);
