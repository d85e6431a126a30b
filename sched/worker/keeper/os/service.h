/* Starts the keeper in a systemd unit of its own, by socket activation.
 *
 * The agent connects to witan-keeper@ROLE.socket and sends one message: the keeper's command line,
 * with the listener that the keeper is to serve attached. systemd starts `witan keeper --service`
 * as root. Before it reads the message, it claims the unit's cgroup, creates the jobs' user
 * namespace and takes the user and groups that the kernel reports for the agent. So the keeper has
 * the settings and the identity of a child of the agent, but neither its cgroup nor its sandbox. */
#pragma once

#include "core/base/limits.h"
#include "sched/shared/proto/os_error.h"
#include "sched/worker/keeper/os/delegation.h"
#include "sched/worker/os/job_namespace.h"

/* Several times what the agent sends. */
#define KEEPER_SERVICE_ARGS_MAX 16
#define KEEPER_SERVICE_TEXT_MAX (KEEPER_SERVICE_ARGS_MAX * KEEPER_TEXT_MAX)

struct keeper_service {
	int activation_fd; /* readable when another keeper is requested */
	int listen_fd;
	struct delegation cgroup;
	struct job_namespace job_namespace;
	int argc;
	char *argv[KEEPER_SERVICE_ARGS_MAX + 1]; /* into `text` */
	char text[KEEPER_SERVICE_TEXT_MAX];
};

/* The agent's side. Does not block; if the unit then fails to start, `listen_fd`'s connections are
 * reset. Sets errno on failure. */
bool keeper_service_request(const char *socket_path, char *const *argv, int listen_fd,
			    struct os_error *error);
/* The keeper's side. */
bool keeper_service_accept(struct keeper_service *out, struct os_error *error);
/* Fill `argc` and `argv` from the first `len` bytes of `text`: NUL-terminated arguments. False if
 * they are malformed. */
bool keeper_service_decode(struct keeper_service *service, size_t len);
