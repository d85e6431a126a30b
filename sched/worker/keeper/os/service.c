/* Both sides of the handshake that starts the keeper in its own systemd unit. */
#include "sched/worker/keeper/os/service.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"

/* The agent sends right after it connects. */
#define RECEIVE_TIMEOUT_S 10

struct fd_control {
	alignas(struct cmsghdr) char space[CMSG_SPACE(sizeof(int))];
};

static bool send_request(int fd, char *const *argv, int listen_fd)
{
	struct iovec parts[KEEPER_SERVICE_ARGS_MAX];
	struct msghdr message = {.msg_iov = parts};

	for (; *argv != NULL; argv++) {
		must(message.msg_iovlen < KEEPER_SERVICE_ARGS_MAX);
		parts[message.msg_iovlen++] = (struct iovec){*argv, strlen(*argv) + 1};
	}
	return fd_send(fd, message, &listen_fd, 1, 0) >= 0;
}

bool keeper_service_request(const char *socket_path, char *const *argv, int listen_fd,
			    struct os_error *error)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	AUTO_FD fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return os_error_set(error, "socket", "");
	snprintf(address.sun_path, sizeof(address.sun_path), "%s", socket_path);
	if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0)
		return os_error_set(error, "connect", socket_path);
	return send_request(fd, argv, listen_fd) || os_error_set(error, "sendmsg", socket_path);
}

static bool adopt_peer_groups(int fd)
{
	socklen_t size = NGROUPS_MAX * sizeof(gid_t);
	gid_t *groups = must_malloc(size);

	bool adopted = getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &size) == 0 &&
		       setgroups(size / sizeof(gid_t), groups) == 0;
	free(groups);
	return adopted;
}

static bool become_peer(int fd, struct keeper_service *service, struct os_error *error)
{
	struct ucred peer;
	socklen_t size = sizeof(peer);

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
		return os_error_set(error, "getsockopt SO_PEERCRED", "");
	service->cgroup = delegation_claim(peer.uid, peer.gid);
	job_namespace_create(&service->job_namespace, peer.uid, peer.gid);
	/* Only the keeper's start needed these. A job that runs as root must not get them. */
	(void)prctl(PR_CAPBSET_DROP, CAP_SYS_ADMIN, 0, 0, 0);
	(void)prctl(PR_CAPBSET_DROP, CAP_SYS_RESOURCE, 0, 0, 0);
	if (geteuid() != 0 && geteuid() == peer.uid)
		return true; /* the unit was given a User= */
	if (!adopt_peer_groups(fd))
		return os_error_set(error, "setgroups", "");
	for (int cap = 0; peer.uid != 0 && prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) == 0; cap++)
		;
	if (setresgid(peer.gid, peer.gid, peer.gid) != 0)
		return os_error_set(error, "setresgid", "");
	return setresuid(peer.uid, peer.uid, peer.uid) == 0 || os_error_set(error, "setresuid", "");
}

bool keeper_service_decode(struct keeper_service *service, size_t len)
{
	must(len <= sizeof(service->text));
	if (len == 0 || service->text[len - 1] != '\0')
		return false;
	service->argc = 0;
	for (char *arg = service->text; arg < service->text + len; arg += strlen(arg) + 1) {
		if (service->argc == KEEPER_SERVICE_ARGS_MAX)
			return false;
		service->argv[service->argc++] = arg;
	}
	service->argv[service->argc] = NULL;
	return true;
}

static bool receive_request(int fd, struct keeper_service *out, struct os_error *error)
{
	const struct timeval timeout = {.tv_sec = RECEIVE_TIMEOUT_S};
	struct iovec text = {out->text, sizeof(out->text)};
	struct fd_control control;
	struct msghdr message = {.msg_iov = &text,
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};

	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	ssize_t len = recvmsg(fd, &message, MSG_CMSG_CLOEXEC);
	if (len < 0)
		return os_error_set(error, "recvmsg", "");
	const struct cmsghdr *header = CMSG_FIRSTHDR(&message);
	if (header == NULL || header->cmsg_type != SCM_RIGHTS ||
	    header->cmsg_len != CMSG_LEN(sizeof(int)) || (message.msg_flags & MSG_TRUNC) ||
	    !keeper_service_decode(out, (size_t)len)) {
		errno = EBADMSG;
		return os_error_set(error, "recvmsg", "");
	}
	memcpy(&out->listen_fd, CMSG_DATA(header), sizeof(int));
	return true;
}

bool keeper_service_accept(struct keeper_service *out, struct os_error *error)
{
	if (sd_listen_fds(true) != 1) {
		snprintf(error->text, sizeof(error->text), "not started by witan-keeper@.socket");
		return false;
	}
	out->activation_fd = SD_LISTEN_FDS_START;
	AUTO_FD fd = accept4(out->activation_fd, NULL, NULL, SOCK_CLOEXEC);
	if (fd < 0)
		return os_error_set(error, "accept", "");
	return become_peer(fd, out, error) && receive_request(fd, out, error);
}
