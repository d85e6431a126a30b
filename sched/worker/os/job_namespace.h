/* The user namespace through which an unprivileged keeper runs jobs under other uids.
 *
 * Root creates it once, before the keeper reads anything from the agent. It belongs to the node's
 * user, and maps that user and the job uids, each to itself. The kernel gives a namespace's owner
 * every capability over the ids in it, and none over any other. So neither a keeper nor an agent
 * that is taken over can reach root or another account through it. */
#pragma once

#include <stdint.h>
#include <sys/types.h>

#include "sched/shared/proto/os_error.h"

#define JOB_UIDS_VARIABLE "WITAN_JOB_UIDS"

/* A unit names a few groups, for devices and shared directories. */
#define JOB_GROUPS_MAX 32
#define ID_MAP_MAX     ((JOB_GROUPS_MAX + 2) * 36UL)

/* As in /proc/PID/uid_map. */
struct id_maps {
	char uids[ID_MAP_MAX], gids[ID_MAP_MAX];
	const char *action; /* for an error message */
};

struct job_namespace {
	int fd;             /* -1: none. A keeper that is root needs none. */
	uint32_t first_uid; /* each job uid is also a gid */
	uint32_t uid_count;
	gid_t groups[JOB_GROUPS_MAX]; /* supplementary groups of all isolated jobs */
	int group_count;
	bool needs_sandboxes;  /* the keeper was not started as root, so it cannot use these uids */
	struct os_error error; /* why jobs cannot be isolated, or "" */
};

/* Set the uids from FIRST:COUNT. */
bool job_namespace_parse_uids(const char *text, struct job_namespace *ns);
/* For a keeper that the agent started. The uids are the default, or WITAN_JOB_UIDS=FIRST:COUNT. */
void job_namespace_init(struct job_namespace *ns);
/* For a keeper that systemd started, before it becomes `uid` and `gid`. Jobs get its present
 * supplementary groups. */
void job_namespace_create(struct job_namespace *ns, uid_t uid, gid_t gid);
/* As root: create a user namespace that `uid` owns. Returns its descriptor, or -1. */
int job_namespace_open(uid_t uid, gid_t gid, const struct id_maps *maps, struct os_error *error);
/* Like fork, but the child shares the descriptor table, so that it can hand back a namespace. It
 * may only make system calls. */
pid_t job_namespace_fork(void);
