/* The host: opens every door, and drives one node in this process until it exits.
 *
 * Each turn of the loop: what came in is told to the node event by event; then its turn ends; then its outbox is carried
 * out, in order; then the one deadline is set. While a deadline is past the loop does not sleep, but it looks at its
 * sockets once in every turn. */
#ifndef NET_UV_LOOP_H
#define NET_UV_LOOP_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/machine/log.h"
#include "net/node/node.h"

/* What is driven: the node, or in tests something that stands for it. The verbs are those of net/node/node.h. */
struct loop_ops {
	enum err (*open)(const struct node_options *options, void **context, char error[200]);
	void (*close)(void *context);
	void (*step)(void *context, const struct event *event, struct outbox *outbox);
	void (*turn)(void *context, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);
	uint64_t (*deadline)(const void *context);
};

extern const struct loop_ops loop_node_ops; /* net/uv/node_adapter.c */

struct loop_options {
	const struct loop_ops *ops;
	const struct config *config;
	const struct identity *identity;
	const struct keyring *keyring;
	const char
		*root; /* absolute data directory of this node and cluster; made and locked here */
	const char *socket;  /* path of the local socket; "": none */
	struct addr addr;    /* private address with port P */
	uint8_t roles;       /* enum role, or-ed */
	bool self_restarted; /* the life before ended with EXIT_RESTART */
	bool dev;            /* nodes of this machine alone: beacons go over loopback, too */
	void *log_context;
	/* One entry; `fields` is "NAME=value\n…" or "". */
	void (*log)(void *context, enum log_level level, uint64_t wall_us, const char *fields,
		    const char *text);
	/* SIGHUP, with log_self; NULL: nothing can change. Opens the log anew, changes `config` in place to what the
	 * settings are now, and says what came of it. True when the node must be told. */
	bool (*reload)(void *context, uint64_t wall_us);
};

/* Returns the exit code of the program, or EXIT_RESTART: it is to be run again, at once; what went wrong is logged in one sentence. When it ends while the
 * disk hangs, the process ends here, with that code. */
int loop_run(const struct loop_options *options);

#endif
