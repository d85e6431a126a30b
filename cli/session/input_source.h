/* Reads this process's standard input for a job: without consuming what the job has not read, and from
 * the start again for each of its attempts.
 *
 *     0 <= consumed <= seen
 *
 * A file is read again in place. What has been seen of any other input is kept in a temporary file. */
#pragma once

#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#define INPUT_COPY_MAX (UINT64_C(1) << 30)

enum input_kind {
	INPUT_FILE,
	INPUT_PIPE,
	INPUT_SOCKET,
	INPUT_DEVICE, /* looking at its data consumes that */
};

struct input_source {
	enum input_kind kind;
	uint64_t consumed, seen;
	bool has_ended;           /* at `seen` */
	off_t start;              /* of a file: its position at first */
	struct timespec modified; /* likewise */
	int tee_fds[2];           /* for a pipe */
	int copy_fd;              /* -1 until there is something to keep */
	int copy_errno;           /* not 0 once the copy has been given up */
	char error[256];          /* after a failure */
};

/* The functions that return false, or -1, set `error`. */

bool input_source_open(struct input_source *source);
/* Whether a read at `offset` has to wait until poll() finds standard input readable. */
bool input_source_may_block(const struct input_source *source, uint64_t offset);
/* `offset` is at most `seen`. Reading at `seen` consumes all before it. Returns the number of bytes,
 * which is 0 at the end; see `has_ended` to tell that from a read that found nothing yet. */
ssize_t input_source_read(struct input_source *source, uint64_t offset, uint8_t *data, size_t size);
/* Consume everything before `offset`, as far as it has been seen. */
bool input_source_consume(struct input_source *source, uint64_t offset);
