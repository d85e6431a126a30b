/* Slurm's maintenance reservations, which are witan's maintenance windows. */
#pragma once

#include "cli/slurm/listings/nodes.h"

struct slurm_reservation {
	const char *name, *comment;
	uint64_t start_us, end_us;
	bool is_active;
	struct words nodes; /* empty for all */
};

struct slurm_reservations {
	struct slurm_reservation *items; /* by start */
	uint32_t count;
};

struct slurm_reservations slurm_reservations_read(void);
/* Set the `reservation` of the nodes that are in an active one. */
void slurm_reservations_mark_nodes(const struct slurm_nodes *nodes);

/* These return the exit code. */

/* `scontrol show reservation`. `name` is NULL for all. */
int slurm_reservations_show(const char *name, bool one_line);
/* `sinfo -T` */
int slurm_reservations_list(bool with_header);
