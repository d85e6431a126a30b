/* Shows the entries of the problem list as the reasons and states of nodes. */
#pragma once

#include "cli/slurm/listings/nodes.h"

/* An admin's drain keeps its user and time, and its reason comes first. */
void slurm_nodes_add_problems(const struct slurm_nodes *nodes);
