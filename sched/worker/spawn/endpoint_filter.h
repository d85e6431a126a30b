/* Makes connect() to a few addresses and ports fail with EPERM in a job's cgroup v2 group.
 *
 * As for device_filter.h, only loading the BPF programs needs root, and the keeper gives that up
 * before it hears from its agent. So the programs look the endpoints up in a map, which starts empty.
 * They run once for each connection, and not for each packet. */
#pragma once

#include "core/base/addr.h"
#include "core/machine/effect.h"

enum endpoint_filter_result {
	ENDPOINT_FILTER_WORKS,
	ENDPOINT_FILTER_NOT_LOADED, /* the keeper was not root, or the kernel has no cgroup BPF */
	ENDPOINT_FILTER_NO_CGROUP,  /* jobs have no cgroups, or those of v1 */
	ENDPOINT_FILTER_NEEDS_ROOT, /* the kernel is older than 5.19 */
	ENDPOINT_FILTER_FAILED,     /* see errno */
};

/* Call once, at the start. Does nothing without the privilege. */
void endpoint_filter_load(void);
/* An endpoint stays denied until the keeper exits, because running jobs must not gain it. */
enum endpoint_filter_result endpoint_filter_deny(struct addr endpoint);
/* Try the programs on a new cgroup in `slots_dir`, which may be "". */
enum endpoint_filter_result endpoint_filter_try(const char *slots_dir);
/* Whether new jobs are filtered. At first they are not. */
void endpoint_filter_enable(bool is_enabled);
/* Filter the slot's cgroup if the job is isolated or the launcher's, and otherwise remove an earlier
 * job's filter. Any thread may call this. Returns false with errno. */
bool endpoint_filter_apply(int cgroup_fd, const struct spawn_request *spawn);
