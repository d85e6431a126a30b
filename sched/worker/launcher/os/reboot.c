/* Checks a reboot's ticket, and runs the command. Nothing of the order reaches the command. */
#include "sched/worker/launcher/os/reboot.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/os/clock.h"
#include "core/os/linux_compat.h"
#include "core/os/process.h"
#include "sched/worker/launcher/host/root_command.h"
#include "sched/worker/spawn/launch_plan.h"

#define FIRST_SIGNAL_CODE 129 /* as a shell reports a child that was killed */

[[noreturn]] static void execute(const char *command, int null_fd)
{
	static char *const environment[] = {"PATH=" ROOT_PATH, "HOME=" ROOT_HOME, NULL};

	if (chdir("/") == 0 && dup2(null_fd, STDIN_FILENO) >= 0) {
		(void)syscall(SYS_close_range, STDERR_FILENO + 1u, ~0u, 0u);
		execle("/bin/sh", "sh", "-c", command, (char *)NULL, environment);
	}
	_exit(127);
}

/* A command that was killed has not failed: the shutdown that it has started kills it too. */
static struct launcher_reply run_command(const struct job_starter *s)
{
	struct launcher_reply failure = {.type = LAUNCHER_FAILED};
	const pid_t pid = process_fork((struct fork_options){.unblocks_signals = true});
	int status;

	if (pid == 0)
		execute(s->settings.reboot_command, s->plan->null_fd);
	if (pid < 0 || waitpid(pid, &status, 0) != pid) {
		snprintf(failure.reason, sizeof(failure.reason), "cannot run reboot_command: %s",
			 strerror(errno));
		return failure;
	}
	const int code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;

	if (code == 0 || (code >= FIRST_SIGNAL_CODE && code < FIRST_SIGNAL_CODE + SIGRTMAX))
		return (struct launcher_reply){.type = LAUNCHER_READY};
	snprintf(failure.reason, sizeof(failure.reason),
		 "reboot_command ended with code %d: see journalctl -u " LAUNCHER_PROGRAM, code);
	return failure;
}

struct launcher_reply reboot_run(struct job_starter *s, struct bytes order)
{
	struct launcher_reply refusal = {.type = LAUNCHER_REFUSED};
	struct launch_ticket ticket;

	if (!job_starter_prepare(s, &refusal))
		return refusal;
	const char *reason =
		launch_check_reboot(&s->settings.policy, order, clock_wall_us() / 1000000, &ticket);

	if (reason == NULL)
		reason = job_starter_use_ticket(s, &ticket);
	if (reason == NULL) {
		fprintf(stderr, "running reboot_command for an admin\n");
		return run_command(s);
	}
	fprintf(stderr, "refused a reboot: why=\"%s\"\n", reason);
	/* An agent that has restarted repeats the order, whose first copy may still take effect. */
	if (reason == ticket_was_used)
		return (struct launcher_reply){.type = LAUNCHER_READY};
	snprintf(refusal.reason, sizeof(refusal.reason), "%s", reason);
	return refusal;
}
