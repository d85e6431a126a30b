/* Divides the items into shares, and gives all but one of those to children. */
#include "cli/slurm/commands/parallel_sessions.h"

#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/slurm/cluster.h"
#include "cli/slurm/strings.h"
#include "core/os/process.h"

/* A child exits with 0 or 1 as its tasks return, or with this before it has run any. */
#define CHILD_UNCONNECTED 2

struct sessions {
	uint32_t count, share_count;
	slurm_session_task *task;
	void *context;
};

static int run_share(const struct sessions *s, uint32_t share)
{
	int code = 0;

	for (uint32_t item = share; item < s->count; item += s->share_count)
		code |= s->task(s->context, item);
	return code;
}

[[noreturn]] static void run_child(const struct sessions *s, uint32_t share)
{
	struct client *c = slurm_client();
	const struct client twin = client_unconnected_twin(c);

	c->https_pid = 0; /* it is the parent's */
	client_close(c);
	*c = twin;
	if (!client_reconnect(c,
			      0)) { /* HTTPS needs a process, and our siblings may have the last */
		client_close(c);
		_exit(CHILD_UNCONNECTED);
	}
	const int code = run_share(s, share);

	client_close(c);
	_exit(code);
}

/* Returns 0, 1 or CHILD_UNCONNECTED. */
static int await_child(pid_t child)
{
	const int status = process_wait(child);

	if (WIFSIGNALED(status))
		return slurm_fail("some jobs may have been left out: a child process has died: %s",
				  strsignal(WTERMSIG(status)));
	return WEXITSTATUS(status);
}

int slurm_run_sessions(uint32_t count, slurm_session_task *task, void *context)
{
	const struct sessions s = {count, MIN(count, CLIENT_WINDOW), task, context};
	pid_t children[CLIENT_WINDOW] = {0};
	int outcomes[CLIENT_WINDOW] = {0};

	if (count == 0)
		return 0;
	(void)signal(SIGCHLD, SIG_DFL); /* if it is ignored, a failure looks like a success */
	for (uint32_t share = 1; share < s.share_count; share++) {
		children[share] = process_fork((struct fork_options){.death_signal = SIGKILL});
		if (children[share] == 0)
			run_child(&s, share);
	}
	int code = run_share(&s, 0);

	for (uint32_t share = 1; share < s.share_count; share++)
		outcomes[share] =
			children[share] > 0 ? await_child(children[share]) : CHILD_UNCONNECTED;
	for (uint32_t share = 1; share < s.share_count; share++)
		code |= outcomes[share] == CHILD_UNCONNECTED ? run_share(&s, share)
							     : outcomes[share] != 0;
	return code;
}
