/* Reads workers and their groups from the director, and describes them as nodes and partitions. */
#pragma once

#include "cli/slurm/strings.h"

/* In the order in which sinfo lists them. */
enum slurm_node_state {
	SLURM_NODE_DOWN,
	SLURM_NODE_DRAINED_DOWN, /* drained or disabled, and it does not respond */
	SLURM_NODE_DRAINING,
	SLURM_NODE_DRAINED,
	SLURM_NODE_MIXED, /* this and the following take jobs */
	SLURM_NODE_ALLOCATED,
	SLURM_NODE_IDLE,
};

/* Who drained or disabled a node, and when. Without a drain, the time is that of a problem. */
struct slurm_drain {
	const char *user, *user_with_uid, *time; /* NULL if they are not known */
	bool exists;
	bool is_disable; /* and no drain */
};

struct slurm_node_info {
	const char *id, *name, *address;
	const char *reason; /* why it takes no jobs; NULL if there is none */
	enum slurm_node_state state;
	struct slurm_drain drain; /* from slurm_nodes_read_drains() */
	const char *reservation;  /* an active one, or NULL; from slurm_reservations_mark_nodes() */
	const char *features;     /* NULL if it has none; from slurm_nodes_add_features() */
	bool is_responding, is_full;
	bool has_problem; /* from slurm_nodes_read_drains() */
	uint64_t cpus, cpus_used, memory_mib, memory_used_mib;
	uint32_t gpus, gpus_used;
};

struct slurm_nodes {
	struct slurm_node_info *items; /* sorted by name */
	uint32_t count;
};

/* A reinstalled machine is listed once. */
struct slurm_nodes slurm_nodes_read(void);
/* The same with their drains and problems, and optionally with the removed machines that are still drained. */
struct slurm_nodes slurm_nodes_read_drains(bool with_removed);
/* A node has the feature `a` if it has the label `a=yes`. */
void slurm_nodes_add_features(const struct slurm_nodes *nodes);
/* NULL if there is none of that name. */
const struct slurm_node_info *slurm_nodes_find(const struct slurm_nodes *nodes, const char *name);
struct words slurm_nodes_names(const struct slurm_nodes *nodes);
/* As sinfo and scontrol print it. */
const char *slurm_node_gres(const struct slurm_node_info *node);

/* The default one comes first. */
struct words slurm_partitions_read(void);
/* The nodes of each partition, in the order of `names`. One that does not exist has none. */
struct slurm_nodes *slurm_partitions_read_nodes(const struct words *names,
						const struct slurm_nodes *all);
