/* Vivaldi network coordinates, which estimate the round-trip time between any two nodes (Dabek,
 * Cox, Kaashoek and Morris, SIGCOMM 2004).
 *
 * Each RTT sample moves this node as if a spring connected it to the peer, further if the peer's
 * error is low. The height models the host's access link. The adjustment absorbs non-Euclidean
 * effects (Ledlie, Gardner and Seltzer, NSDI 2007; also used by Serf).
 *
 * All values are integer microseconds, for determinism. Peer coordinates are bounded when decoded
 * and outliers are clamped, so a late or dishonest ack has little effect. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"
#include "core/base/pack.h"

#define VIVALDI_DIMENSIONS       3u
#define VIVALDI_MAX_US           10000000 /* bound on every field of a coordinate */
#define VIVALDI_INITIAL_ERROR_US 1000000  /* before the first sample */

struct vivaldi_coordinate {
	int32_t position_us[VIVALDI_DIMENSIONS];
	int32_t height_us;
	int32_t adjustment_us;
	int32_t error_us; /* smoothed absolute prediction error */
};

/* This node's coordinate state. */
struct vivaldi {
	struct vivaldi_coordinate coordinate;
	/* Direction to move in when a peer has the same position. Derived from the node id. */
	int8_t tie_direction[VIVALDI_DIMENSIONS];
};

void vivaldi_init(struct vivaldi *vivaldi, struct id self_id);
/* Apply an RTT sample for a peer at `other`. */
void vivaldi_update(struct vivaldi *vivaldi, const struct vivaldi_coordinate *other,
		    uint64_t rtt_us);

/* Estimated round-trip time between two nodes. */
uint32_t vivaldi_rtt_us(const struct vivaldi_coordinate *a, const struct vivaldi_coordinate *b);
/* Uncertainty of that estimate. */
uint32_t vivaldi_error_us(const struct vivaldi_coordinate *a, const struct vivaldi_coordinate *b);

/* One msgpack array: [x, y, z, height, adjustment, error]. Trailing fields are skipped. */
void vivaldi_coordinate_encode(struct pack *p, const struct vivaldi_coordinate *coordinate);
void vivaldi_coordinate_decode(struct unpack *u, struct vivaldi_coordinate *out);

/* The body of an RPC_COORDINATE response: one coordinate. Trailing bytes are ignored. */
MUST_USE enum err coordinate_response_encode(const struct vivaldi_coordinate *coordinate,
					     struct buffer *out);
MUST_USE enum err coordinate_response_decode(struct bytes body, struct vivaldi_coordinate *out);
