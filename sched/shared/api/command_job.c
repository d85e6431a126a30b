/* The job file for a single command. */
#include "sched/shared/api/command_job.h"

#include <string.h>

/* Append a space and `word`, quoted as for a shell. */
static enum err append_quoted(const char *word, struct buffer *out)
{
	enum err err = buffer_append(out, BYTES(" '"));

	for (; err == OK && *word; word++)
		err = buffer_append(out, *word == '\'' ? BYTES("'\\''") : bytes_of(word, 1));
	return err == OK ? buffer_append(out, BYTES("'")) : err;
}

enum err command_job_format(const char *const *argv, size_t count, struct buffer *out)
{
	enum err err = buffer_append(out, BYTES("[job]\nrun ="));

	for (size_t i = 0; err == OK && i < count; i++)
		err = strpbrk(argv[i], "\r\n") ? ERR_MALFORMED : append_quoted(argv[i], out);
	return err == OK ? buffer_append(out, BYTES("\n")) : err;
}
