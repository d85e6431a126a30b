/* A child does the search, because a command may name a file on a server that does not answer. */
#include "sched/worker/launcher/os/exposed_files.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/worker/launcher/host/root_command.h"

#define SEARCH_TIMEOUT_MS 1000

[[noreturn]] static void search(const struct launcher_settings *settings, int answer_fd)
{
	const struct {
		const char *setting, *command;
	} commands[] = {{"prolog", settings->allows_hooks ? settings->prolog : ""},
			{"epilog", settings->allows_hooks ? settings->epilog : ""},
			{"reboot_command", settings->reboot_command}};
	struct exposed_file exposed = {0};

	dup2(answer_fd, STDOUT_FILENO);
	process_become_helper("witan-check");
	for (size_t i = 0; i < sizeof(commands) / sizeof(*commands) && !exposed.path[0]; i++) {
		root_command_find_exposed(commands[i].command, &exposed);
		if (exposed.path[0] != '\0')
			dprintf(STDOUT_FILENO, "%s runs %.256s", commands[i].setting, exposed.path);
	}
	_exit(0);
}

void exposed_files_describe(const struct launcher_settings *settings, char *out, size_t size)
{
	int fds[2];

	out[0] = '\0';
	if (pipe2(fds, O_CLOEXEC) != 0)
		return;
	AUTO_FD answer_fd = fds[0];
	const pid_t pid = process_fork((struct fork_options){0});

	if (pid == 0)
		search(settings, fds[1]);
	close(fds[1]);
	if (pid < 0)
		return;
	if (poll(&(struct pollfd){.fd = answer_fd, .events = POLLIN}, 1, SEARCH_TIMEOUT_MS) != 1) {
		kill(pid, SIGKILL); /* it may not die, so it is not awaited */
		return;
	}
	const ssize_t len = read(answer_fd, out, size - 1);

	out[len > 0 ? len : 0] = '\0';
	text_sanitize(out, false);
	(void)process_wait(pid);
}
