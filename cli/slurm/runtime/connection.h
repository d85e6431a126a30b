/* Encrypted TCP connections between the processes of one job. Only the handshake does not block.
 *
 *     client                                       server
 *     X25519 public key                   -->
 *                                         <--      X25519 public key, greeting
 *     greeting                            -->
 *                                         <--      confirmation, under the final keys
 *
 * Messages are secret boxes with a counter as the nonce. A direction's key is a hash, under the key
 * that both sides were given, of the sender's role and both public keys. The greeting is an empty
 * message that proves this key and names a version. The X25519 secret is then mixed into the keys,
 * so that whoever only records the connection cannot decrypt it, even with the key. */
#pragma once

#include "cli/slurm/runtime/protocol.h"

#define SLURM_CHUNK_SIZE   16384u /* of input and output; a socket's buffer holds one */
#define SLURM_HANDSHAKE_MS 20000

struct slurm_connection {
	int fd; /* -1 once it is closed */
	uint8_t send_key[SLURM_KEY_SIZE], receive_key[SLURM_KEY_SIZE];
	uint64_t sent, received;
	struct buffer in;
};

enum slurm_handshake_stage {
	SLURM_AWAITS_PUBLIC_KEY,
	SLURM_AWAITS_GREETING,
	SLURM_AWAITS_CONFIRMATION,
	SLURM_ESTABLISHED,
};

struct slurm_handshake {
	struct slurm_connection connection;
	enum slurm_handshake_stage stage;
	bool is_client;
	uint8_t secret[SLURM_KEY_SIZE], ours[SLURM_KEY_SIZE], theirs[SLURM_KEY_SIZE];
	uint8_t in[SLURM_KEY_SIZE]; /* what has arrived for this stage */
	size_t in_len;
};

struct slurm_message {
	uint8_t type; /* enum slurm_message_type */
	uint32_t number;
	struct bytes body; /* valid until the next receive */
};

/* These return -1 or false with errno set. A connection that fails is closed. */

bool slurm_try_connect(struct slurm_connection *c, struct addr address, const uint8_t *key);
/* Tries again for a minute while the server drops the handshake, as it does when it has too many. */
bool slurm_connect(struct slurm_connection *c, struct addr address, const uint8_t *key);
/* Takes ownership of an accepted socket. */
void slurm_handshake_init(struct slurm_handshake *h, int fd);
/* Handle what has arrived. Once the stage is SLURM_ESTABLISHED, the caller takes the connection. */
bool slurm_handshake_advance(struct slurm_handshake *h, const uint8_t *key);
/* Limit each blocking read and write; 0 removes the limit. */
void slurm_set_timeout(const struct slurm_connection *c, int seconds);
bool slurm_send(struct slurm_connection *c, enum slurm_message_type type, uint32_t number,
		struct bytes body);
bool slurm_receive(struct slurm_connection *c, struct slurm_message *out);
void slurm_close(struct slurm_connection *c);
