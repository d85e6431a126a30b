/* The node: a doorman. It owns the cores (two SWIM views, discovery, store, director, worker) and the wire's edge
 * (sealing, channels), hands one's effect to another as an event, and has no thought of its own. It makes no I/O: the
 * doors (net/uv/loop.c, or the simulator) tell it events and carry out the effects it leaves in the outbox. */
#ifndef NET_NODE_NODE_H
#define NET_NODE_NODE_H

#include "core/config/config.h"
#include "core/machine/disk.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/identity.h"

struct node;

struct node_options {
	const struct config *config;     /* outlives the node; after a change: SIGNAL_RELOAD */
	const struct identity *identity; /* outlives the node */
	const struct keyring *keyring;   /* outlives the node */
	const struct disk_reader *disk;  /* used during node_open only */
	uint64_t disk_size;              /* bytes it has room for in all; 0: not known */
	const char *(*environment)(const char *name); /* NULL: none */
	uint32_t (*cpu_count)(void);
	uint32_t uid;
	uint64_t seed;
	uint8_t random[32];         /* the kernel's: keys and nonces come of it */
	uint8_t machine_id[16];     /* of /etc/machine-id */
	uint8_t kernel_boot_id[16]; /* of the kernel's boot id */
	uint64_t now_us;
	uint64_t wall_us;
	struct metrics *metrics; /* the doors count into it, too; NULL: the node's own */
	const char *root; /* absolute data directory: what a child needs absolute paths for */
	struct node_info_cache
		*info_cache;     /* NULL: the node's own; a simulator's nodes share theirs */
	struct addr addr;        /* chosen private address with port P */
	uint32_t schema_version; /* of the state, that this program knows; 0: as it was built */
	bool self_restarted;     /* the life before ended with EXIT_RESTART */
};

/* Reads what earlier lives left on the disk. On error nothing is left and `why` (200 bytes) holds a sentence. */
MUST_USE enum err node_open(const struct node_options *options, struct node **out, char error[200]);
void node_close(struct node *n);
/* One thing happened. Raw events only: what the doors see. */
void node_step(struct node *n, const struct event *event, struct outbox *outbox);
/* End of the loop's turn: group what the steps gathered. */
void node_turn(struct node *n, uint64_t now_us, uint64_t wall_us, struct outbox *outbox);
uint64_t node_deadline_us(const struct node *n);

#endif
