/* The node, which composes the cores (two SWIM views, discovery, store, director, worker) and the
 * encrypted transport.
 *
 * It routes events to the cores and turns one core's notifications into events for the others. It
 * does no I/O: the event loop (net/uv/loop.c) or the simulator supplies events and executes the
 * effects that the node adds to the outbox. */
#pragma once

#include "core/config/config.h"
#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/credentials.h"
#include "net/node/capacity.h"
#include "net/node/host_status.h"
#include "net/node/unfinished_jobs.h"
#include "sched/shared/proto/messages/output_protocol.h"

struct node;

/* All zero for a node with a fixed role. */
struct agent_role {
	/* Under `witan agent`; as in struct embedded_config. */
	bool is_automatic;
	bool declines;
	uint32_t expected_machines;
	/* An installed worker that may be called up. It is then a scheduler that runs jobs. Its `role`
	 * setting does not change, so it keeps its unit, socket and data directory. */
	bool is_spare, is_called_up;
	bool has_failed_promotion; /* this process could not start as a scheduler */
	bool is_finishing;         /* it takes no jobs, and stops once it has reported its own */
};

struct node_options {
	const struct config *config;     /* borrowed; send SIGNAL_RELOAD after a change */
	const struct identity *identity; /* borrowed */
	/* Borrowed, and updated in place. NULL for a private copy of `keyring`. */
	struct credentials *credentials;
	const struct keyring *keyring;  /* the node ignores it if `credentials` is set */
	const struct disk_reader *disk; /* used only during node_open() */
	uint64_t disk_size;             /* file system size in bytes; 0 if unknown */
	const char *(*environment)(const char *name); /* like getenv(); may be NULL */
	/* The number of online CPUs, at least 1. Called again on reload. NULL means one CPU. */
	uint32_t (*cpu_count)(void);
	machine_size_fn *machine_size; /* likewise; may be NULL */
	block_coder *compress;         /* for result files; may be NULL */
	const struct gpu_list *gpus;   /* borrowed; the detected ones, or NULL */
	uint32_t uid;                  /* effective uid; only root can run jobs as another user */
	const char *account;           /* the name of that uid; NULL or "" if it has none */
	const char *job_user;       /* that setting, or its default; NULL or "": the node's own */
	uint64_t seed;              /* for the cores' random number generators */
	uint8_t random[32];         /* secret entropy for ephemeral keys and nonces */
	uint8_t machine_id[16];     /* from /etc/machine-id */
	uint8_t kernel_boot_id[16]; /* changes when the machine reboots */
	uint64_t now_us;
	uint64_t wall_us;
	struct metrics *metrics; /* shared with the I/O drivers; NULL for a private set */
	const char *root;        /* absolute path of the data directory, for job paths */
	/* NULL for a private cache. Simulated nodes share one. */
	struct node_info_cache *info_cache;
	struct addr addr;                 /* private address, with the RPC port */
	const struct https_status *https; /* kept current by the driver; may be NULL */
	const struct host_status *host;   /* likewise */
	/* The node keeps this current for the driver. NULL if `https` is. */
	struct https_schedulers *https_schedulers;
	uint32_t schema_version; /* highest supported; 0 for SCHEMA_LATEST */
	bool self_restarted;     /* the previous boot ended with EXIT_RESTART */
	struct agent_role agent;
	bool is_dev;            /* under `witan dev` */
	bool is_container_main; /* the processes that the agent starts end with it */
};

/* Create a node and load its persistent state. On failure nothing stays allocated and `error` holds
 * a message. */
MUST_USE enum err node_open(const struct node_options *options, struct node **out, char error[200]);
void node_close(struct node *n);
/* Handle one raw event from the I/O drivers. */
void node_step(struct node *n, const struct event *event, struct outbox *outbox);
/* Call at the end of each loop iteration. Batches the work of the preceding steps (group
 * commit). */
void node_turn(struct node *n, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);
/* Free the buffers that a burst of work has grown. Call between turns. */
void node_trim(struct node *n);
/* Whether it has seen another member since it started. */
bool node_has_joined(const struct node *n);
/* The port on which this machine serves HTTPS when it is a scheduler, or 0. A turn may change it. */
uint16_t node_https_port(const struct node *n);
struct unfinished_jobs node_unfinished_jobs(const struct node *n);
/* When the node next needs an EVENT_WAKE; UINT64_MAX for never. */
uint64_t node_deadline_us(const struct node *n);
