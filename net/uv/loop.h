/* The event loop, which opens the I/O drivers and runs one node until it exits.
 *
 * One iteration is called a turn. It steps the node once per event, calls the node's turn function,
 * executes the outbox in order, and sets the timer to the node's next deadline. If that deadline
 * has passed, the loop polls its sockets without sleeping. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/machine/log.h"
#include "net/node/node.h"
#include "net/node/unfinished_jobs.h"

/* The state machine to run: the node, or a substitute in tests. See net/node/node.h for the
 * contracts. */
struct loop_ops {
	enum err (*open)(const struct node_options *options, void **context, char error[200]);
	void (*close)(void *context);
	void (*step)(void *context, const struct event *event, struct outbox *outbox);
	void (*turn)(void *context, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);
	uint64_t (*deadline)(const void *context);
	/* The rest may be NULL. */
	void (*trim)(void *context);
	bool (*has_joined)(const void *context);
	struct unfinished_jobs (*unfinished_jobs)(const void *context);
	uint16_t (*https_port)(const void *context);
};

extern const struct loop_ops loop_node_ops; /* the real node; see node_adapter.c */

struct held_ports;

struct loop_options {
	const struct loop_ops *ops;
	const struct config *config;
	const struct gpu_list *gpus; /* may be NULL */
	const struct identity *identity;
	struct credentials *credentials; /* the node updates them in place; may be NULL */
	const struct keyring *keyring;   /* in `credentials`, if there are any */
	/* absolute data directory; the loop creates and locks it */
	const char *root;
	const char *socket;  /* path of the local socket, or empty for none */
	struct addr addr;    /* private address, with the RPC port */
	uint8_t roles;       /* ROLE_* bits */
	bool self_restarted; /* the previous run, at this address, returned EXIT_RESTART */
	bool serve_https;    /* run witan-http while the node has a port for it */
	bool is_dev;         /* under `witan dev` */
	struct agent_role agent;
	void *log_context;
	/* Write one log entry. `fields` is "NAME=value\n..." or "". */
	void (*log)(void *context, enum log_level level, uint64_t wall_us, const char *fields,
		    const char *text);
	/* Called with `log_context` once the data directory is locked; may be NULL. */
	void (*on_locked)(void *context, const char *root);
	/* Called with `log_context` on SIGHUP; may be NULL. Reopens the log, updates `config` in
	 * place and logs the outcome. Returns true if the node must get SIGNAL_RELOAD. */
	bool (*reload)(void *context, uint64_t wall_us);
	/* Called with `log_context` each second; may be NULL. `missing_s` counts the calls since `addr`
	 * left the machine. Returns true if the node should restart at another address. */
	bool (*check_address)(void *context, uint32_t missing_s);
	/* Likewise, while the address is present. Returns true if the node should restart on another
	 * network. */
	bool (*search_networks)(void *context, bool has_joined);
	/* Called with `log_context` at the end of a run that only Ctrl-C has stopped, with the result of
	 * node_unfinished_jobs(); may be NULL. SIGINT is ignored from then until the next run. */
	void (*on_interrupted)(void *context, struct unfinished_jobs jobs);
	/* Called with `log_context` when the configuration file has changed; may be NULL. Returns false,
	 * with the reason in `error`, if a reload would be refused. */
	bool (*check_config)(void *context, char error[CONFIG_ERROR_MAX]);
	struct log_queue *log_queue; /* the queue behind `log`, or NULL */
	/* A run that returns EXIT_RESTART leaves its ports open here, until the next binds them. May be
	 * NULL. */
	struct held_ports *held_ports;
};

/* Ignore SIGHUP and SIGUSR1, which would kill the process while no loop runs. A loop does this
 * itself when it closes. */
void loop_ignore_signals(void);
/* Run the node and return the process exit code, or one for which exit_code_restarts() if the caller must run it again at
 * once. Startup errors are logged. If disk I/O hangs during shutdown, this exits the process with
 * that code instead of returning. */
int loop_run(const struct loop_options *options);
