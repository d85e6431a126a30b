/* How the supervisors of a job find each other, and agree on the key that starts steps.
 *
 * Where the launcher runs jobs as their submitters, a node's agent must not be able to start a command.
 * It cannot change the payload, which the launch ticket covers. But it reads the payload, chooses its
 * node's address, and can stand in for that node's supervisor or relay its connections. So:
 *
 * 1. The payload's key only keeps strangers from joining. Steps need the step key, which the first
 *    supervisor draws at random. Each node stores it in the job's directory, which the agent cannot
 *    enter. With one node it goes nowhere else. srun outside a job uses no connection: its command
 *    is in the payload.
 * 2. With several nodes, each side of a join proves the account's key (account_key.h), by a hash
 *    of its sending key under it. That includes an X25519 secret, so the proof is worthless on
 *    another connection, and an agent in the middle can only pass on what it cannot read.
 * 3. A node looks for the key only if the launcher started it, or the job names the file. It then fails
 *    without the key, and is strict with it. That depends only on the payload and on the account's
 *    files, never on what a peer says. A strict node gives a usable step key only to proven peers, and
 *    takes one only from a proven peer.
 * 4. A supervisor that lacks the key has no proof, and an agent can claim to be one. A strict
 *    node therefore asks such a peer to run a step that hashes a nonce with a private file: the key,
 *    or a new one in the submit directory. If the answer is right, the account is open already to a
 *    supervisor that any agent of the job can use, so the job goes on, with a warning. Strict nodes
 *    run nothing until they are satisfied, so an agent cannot get the answer from them.
 * 5. A first node starts the script only after the verdict of each peer without a proof, so that a
 *    refusal does not interrupt it.
 *
 * A node that is not strict accepts any peer that has the payload's key. A stored payload may lack
 * `needs_key_file`. Its nodes go on without the key, and are strict only if they find it in a shared
 * directory. If a node that is not strict has the account's key, as the submitting machine may on its
 * own disk, the strict nodes that trust it are open too. */
#pragma once

#include "cli/slurm/runtime/listener.h"

struct slurm_join {
	const struct slurm_payload *payload;
	uint32_t rank, node_count;
	struct addr first_address;
	const char *directory; /* in which the script runs */
	struct slurm_listener *listener;
	struct slurm_connection *peers;      /* by rank; all closed at first */
	struct slurm_allocation *allocation; /* has only this node at first, and no key */
	/* A result: why an agent could have joined instead of a node, or NULL. */
	const char *exposure;
	/* Results on the first node. It must serve steps while it awaits the verdicts. */
	bool owes_verdict[STEPS_MAX]; /* by rank */
	const char *refusal;          /* the error, if a node was refused; otherwise NULL */
};

/* The first node listens on the first of these that is free. Choice 0 is `first` itself. */
#define SLURM_PORT_CHOICES 4u
struct addr slurm_join_address(struct addr first, uint32_t choice);
/* Returns 0 once the allocation is complete, or 1 after printing an error. Call it while the
 * environment is still the worker's. */
int slurm_join(struct slurm_join *join);
/* Call it once that peer's connection is readable. Returns 0, or 1 after printing an error. */
int slurm_join_receive_verdict(struct slurm_join *join, uint32_t rank);
