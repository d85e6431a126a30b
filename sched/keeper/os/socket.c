/* Unix socket helpers shared by the keeper and the agent. */
#include "sched/keeper/os/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/keeper/os/daemon.h"
#include "sched/keeper/os/service.h"

#define BACKLOG             4
#define INHERITED_LISTEN_FD 3 /* must match --listen below */
/* After this many unanswered requests, assume that the unit is broken or serves another node. */
#define UNANSWERED_MAX 3u

extern char **environ;

/* sun_path holds only 107 bytes, so address the socket through /proc/self/fd. Returns a directory
 * descriptor that must stay open while `out` is used, or a negative errno. */
static int make_address(const char *path, struct sockaddr_un *out)
{
	char directory[KEEPER_TEXT_MAX], name[KEEPER_TEXT_MAX];

	if (strlen(path) >= sizeof(directory))
		return -ENAMETOOLONG;
	snprintf(directory, sizeof(directory), "%s", path);
	snprintf(name, sizeof(name), "%s", path);
	int fd = open(dirname(directory), O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	*out = (struct sockaddr_un){.sun_family = AF_UNIX};
	int len = snprintf(out->sun_path, sizeof(out->sun_path), "/proc/self/fd/%d/%s", fd,
			   basename(name));
	if (len < 0 || (size_t)len >= sizeof(out->sun_path)) {
		close(fd);
		return -ENAMETOOLONG;
	}
	return fd;
}

static int connect_to(const struct sockaddr_un *address)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -errno;
	if (connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0)
		return fd;
	int err = -errno;
	close(fd);
	return err;
}

static int listen_at(const struct sockaddr_un *address)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -errno;
	fchmod(fd, 0600); /* bind creates the file with this mode */
	if (bind(fd, (const struct sockaddr *)address, sizeof(*address)) == 0 &&
	    listen(fd, BACKLOG) == 0)
		return fd;
	int err = -errno;
	close(fd);
	return err;
}

int keeper_dial(const char *path)
{
	struct sockaddr_un address;
	int directory = make_address(path, &address);

	if (directory < 0)
		return directory;
	int fd = connect_to(&address);
	close(directory);
	return fd;
}

int keeper_listen(const char *path)
{
	struct sockaddr_un address;
	int directory = make_address(path, &address);

	if (directory < 0)
		return directory;
	int fd = connect_to(&address);
	if (fd >= 0) {
		close(fd);
		fd = -EADDRINUSE;
	} else {
		if (fd == -ECONNREFUSED)
			unlink(path);
		fd = listen_at(&address);
	}
	close(directory);
	return fd;
}

bool keeper_peer_allowed(int fd)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0)
		return false;
	return peer.uid == 0 || peer.uid == geteuid();
}

/* --- starting one --- */

static int start_child(const char *program, char *const *argv, int listen_fd)
{
	posix_spawn_file_actions_t actions;
	pid_t pid;
	int status;

	posix_spawn_file_actions_init(&actions);
	/* dup2 clears close-on-exec here even if both descriptors are equal. */
	posix_spawn_file_actions_adddup2(&actions, listen_fd, INHERITED_LISTEN_FD);
	int err = posix_spawn(&pid, program, &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (err != 0)
		return -err;
	if (waitpid(pid, &status, 0) != pid) /* the keeper daemonizes immediately */
		return -errno;
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? 0 : -ECHILD;
}

static int start_keeper(struct keeper_start_options *options, const char *path, int listen_fd)
{
	const char *cgroup = options->cgroup == NULL ? "auto" : options->cgroup;
	char text[5][KEEPER_TEXT_MAX + 16];
	char *request[] = {(char *)"keeper", text[0], text[1], text[2], text[3], NULL};
	char *argv[] = {(char *)"witan", (char *)"keeper",     text[0], text[1], text[2],
			text[3],         (char *)"--listen=3", text[4], NULL};
	struct os_error error = {""};

	snprintf(text[0], sizeof(text[0]), "--socket=%s", path);
	snprintf(text[1], sizeof(text[1]), "--node=%s", options->node);
	snprintf(text[2], sizeof(text[2]), "--user=%s", options->user == NULL ? "" : options->user);
	snprintf(text[3], sizeof(text[3]), "--cgroup=%s", cgroup);
	/* A configured cgroup was delegated to the agent; a process in another unit could not move jobs into it. */
	if (options->service != NULL && options->service[0] != '\0' && cgroup[0] != '/') {
		if (options->unanswered++ >= UNANSWERED_MAX)
			snprintf(error.text, sizeof(error.text),
				 "the keeper's unit does not answer; see journalctl -u "
				 "'witan-keeper@*'");
		else if (keeper_service_request(options->service, request, listen_fd, &error))
			return 0;
	}
	snprintf(text[4], sizeof(text[4]), "--unit-error=%s", error.text);
	return start_child(options->program == NULL ? "/proc/self/exe" : options->program, argv,
			   listen_fd);
}

int keeper_connect(struct keeper_start_options *options)
{
	char path[KEEPER_TEXT_MAX];
	int len = snprintf(path, sizeof(path), "%s/%s", options->data_dir, KEEPER_SOCKET);

	if (len < 0 || (size_t)len >= sizeof(path) - 8)
		return -ENAMETOOLONG;
	int fd = keeper_dial(path);
	if (fd >= 0 || (fd != -ENOENT && fd != -ECONNREFUSED))
		return fd;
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
