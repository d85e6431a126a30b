/* The namespaces and mounts of a container. It shares the network, the process ids and the cgroup
 * with the job, and the user that it starts as is the job's account. */
#pragma once

#include "sched/worker/image/stack.h"
#include "sched/worker/image/user.h"

#define CONTAINER_JOB_DIRECTORY "/job"

struct bind {
	char *host, *path;
	bool read_only;
	int tree_fd;
};

/* The files, directories and device nodes of the worker that a container gets. */
struct binds {
	struct bind *items;
	uint32_t count, capacity;
};

/* Copies the paths. A later bind covers an earlier one at the same `path`. */
void binds_add(struct binds *binds, struct bytes host, struct bytes path, bool read_only);

/* These report their failures. */

/* The steps of a new root: copy the worker's mounts, change the root to the current directory, and attach
 * the copies there. */
bool binds_clone(struct binds *binds);
bool container_change_root(void);
bool binds_attach(const struct binds *binds);

/* Move this process into a new container, whose root is `stack` below a writable
 * layer in `scratch`. A relative `host` path starts in the current directory. */
bool container_create(const struct cache *cache, const struct layer_stack *stack,
		      const struct scratch *scratch, const struct image_user *user,
		      struct binds *binds);
/* Move this process into the container of another. */
bool container_join(int pid_fd);
/* The same for one that container_create() has made from this process's namespaces. */
bool container_join_mounts(int mount_namespace_fd, const struct layer_stack *stack);
/* Create the directory if necessary, and enter it. */
bool container_enter_directory(const char *path);
/* Whether this kernel lets this user create containers. Leaves the process unusable. */
bool container_check(void);
