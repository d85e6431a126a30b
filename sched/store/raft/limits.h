/* Limits that several modules of the embedded store share. */
#pragma once

/* Nodes in a bootstrap proposal. Only `witan agent` exceeds STORE_REPLICAS_MAX. */
#define PROPOSAL_NODES_MAX 128u
