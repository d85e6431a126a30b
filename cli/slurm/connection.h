/* Blocking TCP connections between the processes of one job, encrypted under the job's key.
 *
 * Each side sends a random challenge. A direction's key is the keyed hash of both challenges, the
 * sender's first, and of its role. Messages are secret boxes with a counter as the nonce, and the
 * first in each direction is empty, to prove the key. */
#ifndef CLI_SLURM_CONNECTION_H
#define CLI_SLURM_CONNECTION_H

#include "cli/slurm/protocol.h"

#define SLURM_CHUNK_SIZE 16384u /* of input and output; a socket's buffer holds one */

struct slurm_connection {
	int fd; /* -1 once it is closed */
	uint8_t send_key[SLURM_KEY_SIZE], receive_key[SLURM_KEY_SIZE];
	uint64_t sent, received;
	struct buffer in;
};

struct slurm_message {
	uint8_t type; /* enum slurm_message_type */
	uint32_t number;
	struct bytes body; /* valid until the next receive */
};

/* These return -1 or false with errno set. A connection that fails is closed. */

/* Port 0 in `address` is replaced by the one chosen. */
int slurm_listen(struct addr *address);
bool slurm_connect(struct slurm_connection *c, struct addr address, const uint8_t *key);
/* Takes ownership of an accepted socket. */
bool slurm_accept(struct slurm_connection *c, int fd, const uint8_t *key);
bool slurm_send(struct slurm_connection *c, enum slurm_message_type type, uint32_t number,
		struct bytes body);
bool slurm_receive(struct slurm_connection *c, struct slurm_message *out);
void slurm_close(struct slurm_connection *c);

#endif
