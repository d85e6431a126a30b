/* Reads the file that the supervisor of a Slurm job leaves for sessions. */
#include "net/session/slurm_context.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/shared/proto/exec/slurm_job.h"

void slurm_context_enter(const char *program)
{
	static struct buffer text; /* the environment borrows it */
	const char *terminal = getenv("TERM");

	/* scancel runs witan-slurm, and needs the job's own directory and PATH. */
	if (!getenv("WITAN_SECRET_" SLURM_SECRET) || strcmp(program, SLURM_JOB_PROGRAM) == 0)
		return;
	buffer_init(&text, SLURM_SESSION_FILE_MAX);
	if (!file_read_at(AT_FDCWD, SLURM_SESSION_FILE, &text))
		return;
	if (text.len == 0 || text.data[text.len - 1] != '\0')
		return;
	char *directory = (char *)text.data;
	const char *end = directory + text.len;

	environ = NULL; /* the strings stay valid */
	for (char *entry = strchr(directory, '\0') + 1; entry < end; entry += strlen(entry) + 1)
		putenv(entry);
	if (terminal)
		setenv("TERM", terminal, 1);
	if (chdir(directory) == 0)
		setenv("PWD", directory, 1);
	else
		fprintf(stderr, "witan: warning: cannot change to %s: %s\n", directory,
			strerror(errno));
}
