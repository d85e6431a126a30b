/* One authenticated, encrypted connection. Converts between a byte stream and frames; does no I/O.
 *
 * The stream consists of records, `length 2 | bytes`. The initiator's first record is
 *
 *     version 1 | cluster tag 4 | key id 4 | first Noise message
 *
 * The next two are the remaining Noise handshake messages, which carry each side's hello. Every
 * later record is a Noise transport message, and their concatenated plaintexts form the stream of
 * frames. The Noise prologue is "witan stream", the nine cleartext bytes and the cluster id.
 *
 * The Noise static key identifies the peer: the Ed25519 key in its hello must convert to that key,
 * and its node id is derived from the Ed25519 key. A first record that fails to decrypt gets no
 * response.
 *
 * Each hello lists a range of protocol versions, and the highest common one is used. If there is
 * none, the initiator still sends its hello before closing, so that both sides can log the
 * mismatch.
 *
 * A channel for PURPOSE_ENROL uses trust_enrolment_key() in place of a cluster key. The initiator fails with ERR_DENIED, before it sends its own hello, unless
 * the responder has a scheduler's certificate. Other channels leave certificates to the caller.
 *
 * Invariants:
 *  1. No frame is returned before the peer's hello has been checked.
 *  2. During the handshake, a channel buffers one record of at most CHANNEL_HANDSHAKE_MAX bytes.
 *     Afterwards it buffers at most one record and one frame.
 *  3. After an error, a channel neither consumes input nor returns frames. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/proto/frame_types.h"
#include "core/proto/identity.h"
#include "core/proto/trust.h"
#include "net/transport/frame.h"
#include "net/transport/hello.h"
#include "net/transport/noise.h"

#define CHANNEL_VERSION_MIN 1u
#define CHANNEL_VERSION_MAX 1u

/* The local node's credentials, shared by all its channels. */
struct channel_self {
	const struct identity *identity;
	const struct keyring *keyring;
	const struct trust *trust; /* NULL after channel_self_init(); borrowed */
	/* Also open enrolment channels to workers. The caller must then check the roles in the
	 * peer's certificate before it sends a secret. */
	bool enrol_with_workers;
	struct noise_keys keys; /* the identity's key pair, converted to X25519 */
	uint8_t version_min, version_max;
};

/* The numbers are handshake messages. A channel_receive() error leads from any state to FAILED.
 *
 *                  send 1                      receive 2, send 3
 *   channel_dial ---------> AWAIT_RESPONSE ------------------------------------------+
 *                                           receive 1, send 2             receive 3  v
 *   channel_accept -------> AWAIT_INITIATION ---------------> AWAIT_FINAL --------> OPEN
 *                                                                                    ^
 *   channel_init_local --------------------------------------------------------------+ */
enum channel_state {
	CHANNEL_AWAIT_RESPONSE,
	CHANNEL_AWAIT_INITIATION,
	CHANNEL_AWAIT_FINAL,
	CHANNEL_OPEN,
	CHANNEL_FAILED,
};

struct handshake; /* allocated only during the handshake */

struct channel {
	enum channel_state state;
	bool unencrypted;        /* the local socket, which carries bare frames */
	bool used_secondary_key; /* the initiator's cluster key is not our primary key */
	bool enrolment;          /* uses the enrolment key */
	uint8_t version;
	enum err err; /* set in state FAILED */
	const struct channel_self *self;
	struct handshake *handshake;
	struct noise_cipher send_cipher;
	struct noise_cipher recv_cipher;
	struct buffer record;   /* a partial record, or the plaintext of the last */
	bool record_decrypted;  /* discard `record` before reading the next */
	struct bytes plaintext; /* unread part of the decrypted record */
	struct frame_reader reader;
	struct hello peer_hello; /* valid once OPEN, unless `unencrypted` */
};

enum channel_result {
	CHANNEL_NEED_MORE,      /* all input was consumed */
	CHANNEL_HANDSHAKE_DONE, /* `peer_hello` is now valid; call again */
	CHANNEL_GOT_FRAME,      /* call again */
	/* The reason is in `err`. After ERR_VERSION from the version negotiation, `peer_hello` is
	 * valid and `out` may hold our hello, which the caller should still send. */
	CHANNEL_GOT_ERROR,
};

/* Convert the identity's keys once for all channels. Borrows `identity` and `keyring`. Returns
 * ERR_WRONG_KEY if the key is not a valid Ed25519 key. */
MUST_USE enum err channel_self_init(struct channel_self *s, const struct identity *identity,
				    const struct keyring *keyring);
void channel_self_fini(struct channel_self *s);

/* Start a handshake as initiator (dial) or responder (accept). The key, certificate, cluster and versions of
 * `local_hello` are taken from `self`. `ephemeral` is 32 fresh secret bytes. channel_dial() appends
 * the first record to `out`. It returns ERR_WRONG_KEY if the node has no key for this purpose. */
MUST_USE enum err channel_dial(struct channel *c, const struct channel_self *self,
			       const struct hello *local_hello, const uint8_t ephemeral[32],
			       struct buffer *out);
void channel_accept(struct channel *c, const struct channel_self *self,
		    const struct hello *local_hello, const uint8_t ephemeral[32]);
/* Initialize an unencrypted channel, which is open at once. */
void channel_init_local(struct channel *c);
void channel_fini(struct channel *c);

/* Consume bytes from the front of `in`. Handshake messages to send are appended to `out`. A
 * returned frame is valid until the next call. */
enum channel_result channel_receive(struct channel *c, struct bytes *in, struct buffer *out,
				    struct frame *frame);

/* Append the wire bytes of `frame` to `out`. The channel must be OPEN. Returns ERR_TOO_BIG if the
 * body exceeds FRAME_MAX, or ERR_FULL if `out` is full; the channel is then unchanged. */
MUST_USE enum err channel_send(struct channel *c, const struct frame *frame, struct buffer *out);
/* Like channel_send(), for output of frame_encode() that was queued during the handshake. */
MUST_USE enum err channel_send_encoded(struct channel *c, struct bytes frames, struct buffer *out);
