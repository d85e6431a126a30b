/* The parent of a container's command. The keeper signals every process of a job, so nothing needs
 * to be forwarded. */
#include "sched/image/command.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "sched/archive/report.h"
#include "sched/image/user.h"
#include "sched/keeper/os/interpreter.h"
#include "sched/keeper/os/procfs.h"

void command_exec(const char **argv)
{
	struct interpreter_fault fault;

	if (!image_user_restrict())
		_exit(EXIT_RUN_FAILED);
	execvp(argv[0], (char *const *)argv);
	const int code = errno == ENOENT ? 127 : 126;
	const char *cause = strerror(errno);

	if (interpreter_find_fault(argv[0], getenv("PATH"), &fault))
		report("%s in the image: %s", argv[0], interpreter_describe(&fault).s);
	else
		report("%s in the image: %s", argv[0], cause);
	_exit(code);
}

static bool has_children(void)
{
	pid_t pid;

	while ((pid = waitpid(-1, NULL, WNOHANG)) > 0)
		;
	return pid == 0;
}

/* Whether SIGTERM came from outside the job, unlike that of a script's `kill 0`. */
static bool is_in_grace_period(void)
{
	siginfo_t sender;
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	if (sigtimedwait(&set, &sender, &(struct timespec){0}) != SIGTERM)
		return false;
	const pid_t session = getsid(sender.si_pid);

	return session > 0 && session != getsid(0);
}

/* The keeper would kill them next, but they must not see their files disappear. */
static void kill_children(void)
{
	struct procfs_snapshot processes;
	uint32_t killed = 1;

	while (killed > 0 && has_children()) {
		killed = 0;
		procfs_snapshot_init_adopted(&processes);
		for (uint32_t i = 0; i < processes.count; i++) {
			const struct procfs_process *child = &processes.items[i];

			if (child->parent == getpid() && kill(child->pid, SIGKILL) == 0)
				killed += waitpid(child->pid, NULL, 0) > 0;
		}
		procfs_snapshot_fini(&processes);
	}
}

int command_run(const char **argv)
{
	const pid_t parent = getpid();
	sigset_t signals, previous;
	int status = W_EXITCODE(EXIT_RUN_FAILED, 0);

	sigfillset(&signals);
	sigprocmask(SIG_SETMASK, &signals, &previous);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	const pid_t child = fork();

	if (child == 0) {
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
			_exit(EXIT_RUN_FAILED);
		sigprocmask(SIG_SETMASK, &previous, NULL);
		command_exec(argv);
	}
	if (child < 0) {
		report("cannot start %s: %s", argv[0], strerror(errno));
		return status;
	}
	if (sigpending(&signals) == 0 && sigismember(&signals, SIGTERM))
		kill(child, SIGTERM); /* it may have come before the fork */
	close(STDIN_FILENO);          /* its writer must notice when the command closes it */
	for (pid_t ended = 0; ended != child && ended >= 0;)
		ended = wait(&status);
	if (is_in_grace_period())
		while (wait(NULL) > 0)
			;
	kill_children();
	return status;
}

void command_exit_like(int status)
{
	sigset_t others;

	if (WIFEXITED(status))
		_exit(WEXITSTATUS(status));
	sigfillset(&others);
	sigdelset(&others, WTERMSIG(status));
	prctl(PR_SET_DUMPABLE, 0);
	signal(WTERMSIG(status), SIG_DFL);
	sigprocmask(SIG_SETMASK, &others, NULL);
	raise(WTERMSIG(status));
	_exit(128 + WTERMSIG(status));
}
