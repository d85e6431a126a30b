/* Where an agent finds its keeper, and the options that it starts one with. */
#pragma once

#include "sched/shared/proto/messages/self_test.h"

/* The socket's name in the data directory. The keeper also writes keeper.lock, keeper.sock.pid and,
 * unless it has its own systemd unit, keeper.sock.log. */
#define KEEPER_SOCKET            "keeper.sock"

#define KEEPER_PRIVATE_PATHS_MAX 16u

/* All strings are borrowed. */
struct keeper_start_options {
	const char *data_dir;
	const char *program; /* path of the witan binary; NULL: /proc/self/exe */
	const char *node;    /* node id as text */
	const char *user;    /* default job user; NULL or "": the keeper chooses */
	const char *cgroup;  /* NULL: auto */
	/* The systemd socket that activates the keeper. If NULL, "" or unreachable, the agent
	 * starts it directly. */
	const char *service;
	/* What a sandbox must not show, wherever it is. Any may be NULL or "". */
	const char *private_paths[KEEPER_PRIVATE_PATHS_MAX];
	/* Requests to `service` since a keeper last answered; the caller resets it then. */
	unsigned unanswered;
	bool may_replace; /* as in KEEPER_LIST */
	/* Output: why an earlier keeper may still run jobs but cannot be asked; else "". */
	char problem[SELF_TEST_DETAIL_MAX];
};
