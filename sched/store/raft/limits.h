/* Limits that several modules of the embedded store share. */
#pragma once

/* Nodes in a bootstrap proposal. Releases before 0.5.0 read at most STORE_REPLICAS_MAX, which only
 * `witan agent` exceeds. */
#define PROPOSAL_NODES_MAX 128u
