/* Connects the agent to its keeper, and starts one through systemd or directly if necessary. */
#include "sched/worker/keeper/os/client.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/os/process.h"
#include "sched/worker/keeper/os/keeper_lock.h"
#include "sched/worker/keeper/os/service.h"
#include "sched/worker/keeper/os/socket.h"

#define FIXED_ARGUMENTS     8u
#define PRIVATE_OPTION      "--private="
#define INHERITED_LISTEN_FD 3 /* must match --listen below */
/* After this many unanswered requests, assume that the unit is broken or serves another node.
 * systemd also rejects the requests that arrive while the previous keeper ends. */
#define UNANSWERED_MAX 5u

/* A job that runs as the keeper's user can read the keeper's environment in /proc. The caller frees
 * the array. */
static char **environment_without_credentials(void)
{
	size_t count = 0, kept = 0;

	while (environ[count] != NULL)
		count++;
	char **envp = must_calloc(count + 1, sizeof(*envp));
	for (size_t i = 0; i < count; i++)
		if (strncmp(environ[i], "AWS_", 4) != 0 &&
		    strncasecmp(environ[i], "WITAN_ETCD_", 11) != 0)
			envp[kept++] = environ[i];
	return envp;
}

static int start_child(const char *program, char *const *argv, int listen_fd)
{
	pid_t pid;
	int status;
	char **envp = environment_without_credentials();
	const struct process_options options = {.argv = argv,
						.program = program,
						.environment = envp,
						.fds = {{listen_fd, INHERITED_LISTEN_FD}},
						.fd_count = 1};
	const int err = process_spawn(&options, &pid);

	free(envp);
	if (err != 0)
		return -err;
	if (waitpid(pid, &status, 0) != pid) /* the keeper daemonizes immediately */
		return -errno;
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : -ECHILD;
}

/* The keeper has another current directory. The caller frees the arguments. */
static void add_private_paths(const struct keeper_start_options *options, char **arguments)
{
	char argument[sizeof(PRIVATE_OPTION) + PATH_MAX] = PRIVATE_OPTION;

	for (uint32_t i = 0; i < KEEPER_PRIVATE_PATHS_MAX; i++)
		if (options->private_paths[i] != NULL &&
		    realpath(options->private_paths[i], argument + strlen(PRIVATE_OPTION)) != NULL)
			*arguments++ = must_strdup(argument);
}

static int start_keeper(struct keeper_start_options *options, const char *path, int listen_fd)
{
	const char *cgroup = options->cgroup == NULL ? "auto" : options->cgroup;
	char text[5][KEEPER_TEXT_MAX + 16];
	char *request[] = {(char *)"keeper", text[0], text[1], text[2], text[3], NULL};
	char *argv[FIXED_ARGUMENTS + KEEPER_PRIVATE_PATHS_MAX + 1] = {
		(char *)"witan", (char *)"keeper",     text[0], text[1], text[2],
		text[3],         (char *)"--listen=3", text[4]};
	struct os_error error = {""};

	snprintf(text[0], sizeof(text[0]), "--socket=%s", path);
	snprintf(text[1], sizeof(text[1]), "--node=%s", options->node);
	snprintf(text[2], sizeof(text[2]), "--user=%s", options->user == NULL ? "" : options->user);
	snprintf(text[3], sizeof(text[3]), "--cgroup=%s", cgroup);
	/* A configured cgroup was delegated to the agent; a process in another unit could not move
	 * jobs into it. */
	if (options->service != NULL && options->service[0] != '\0' && cgroup[0] != '/') {
		if (options->unanswered++ >= UNANSWERED_MAX)
			snprintf(error.text, sizeof(error.text),
				 "the keeper's unit does not answer; see journalctl -u "
				 "'witan-keeper@*'");
		else if (keeper_service_request(options->service, request, listen_fd, &error))
			return 0;
		else if (errno == EPIPE || errno == ECONNRESET || errno == EAGAIN)
			return -errno; /* the unit exists, and has refused before we could send */
	}
	snprintf(text[4], sizeof(text[4]), "--unit-error=%s", error.text);
	add_private_paths(options, argv + FIXED_ARGUMENTS);
	const int result = start_child(
		options->program == NULL ? "/proc/self/exe" : options->program, argv, listen_fd);

	for (char **argument = argv + FIXED_ARGUMENTS; *argument != NULL; argument++)
		free(*argument);
	return result;
}

/* A unit that does not answer may be broken, or may hold a keeper that refuses this agent. */
static bool may_start_keeper(struct keeper_start_options *options)
{
	if (options->may_replace)
		return true;
	if (!keeper_lock_proves_exit(options->data_dir, options->problem))
		return false;
	if (options->unanswered < UNANSWERED_MAX)
		return true;
	options->unanswered = 0;
	snprintf(options->problem, sizeof(options->problem),
		 "its keeper's unit does not answer, and may still run jobs. They are held as on "
		 "a lost worker; to end them now: systemctl stop 'witan-keeper@*.service'");
	return false;
}

int keeper_connect(struct keeper_start_options *options)
{
	char path[KEEPER_TEXT_MAX];
	int len = snprintf(path, sizeof(path), "%s/%s", options->data_dir, KEEPER_SOCKET);

	options->problem[0] = '\0';
	if (len < 0 || (size_t)len >= sizeof(path) - 8)
		return -ENAMETOOLONG;
	int fd = keeper_dial(path);
	if (fd == -EACCES)
		snprintf(options->problem, sizeof(options->problem),
			 KEEPER_SOCKET
			 " in its data directory belongs to another user. Start the "
			 "agent as that user, or stop the keeper and delete the file");
	if (fd >= 0 || (fd != -ENOENT && fd != -ECONNREFUSED))
		return fd;
	if (!may_start_keeper(options))
		return -EBUSY;
	int listen_fd = keeper_listen(path);
	if (listen_fd < 0)
		return listen_fd;
	/* The listener exists, so we can connect before the keeper is running. */
	fd = keeper_dial(path);
	int err = fd < 0 ? fd : start_keeper(options, path, listen_fd);
	close(listen_fd);
	if (err < 0 && fd >= 0)
		close(fd);
	return err < 0 ? err : fd;
}
