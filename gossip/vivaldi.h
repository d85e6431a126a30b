/* Where a node stands among the others, so that the time between any two can be told although they never measured it.
 *
 * Vivaldi (Dabek, Cox, Kaashoek, Morris, SIGCOMM 2004): each round trip pulls us nearer to the other or pushes us away, as a spring
 * between us would, and more so the surer the other is of where it stands. `height` is the way from a machine to the net, which
 * all its trips have in common; `adjust` is what no such space can say (Ledlie, Gardner, Seltzer, NSDI 2007; Serf has it, too).
 *
 * All are whole microseconds: the same seed gives the same life. What others say of themselves is bounded when it is read, and
 * no answer moves us farther than a few usual ones do: one that is late, or lies, counts little. */
#ifndef GOSSIP_VIVALDI_H
#define GOSSIP_VIVALDI_H

#include <stdint.h>

#include "core/base/id.h"
#include "core/base/pack.h"

#define VIVALDI_DIMENSIONS       3u
#define VIVALDI_MAX_US           10000000 /* nobody is farther from the middle, or higher */
#define VIVALDI_INITIAL_ERROR_US 1000000  /* who has met nobody may be anywhere */

struct vivaldi_coordinate {
	int32_t position_us[VIVALDI_DIMENSIONS];
	int32_t height_us;
	int32_t adjustment_us;
	int32_t error_us; /* how far its trips mostly are from what was expected */
};

/* Our own. */
struct vivaldi {
	struct vivaldi_coordinate coordinate;
	int8_t tie_direction
		[VIVALDI_DIMENSIONS]; /* who stands where we stand is left in this direction */
};

void vivaldi_init(struct vivaldi *vivaldi, struct id self_id);
/* A round trip to somebody who says that it stands there. */
void vivaldi_update(struct vivaldi *vivaldi, const struct vivaldi_coordinate *other,
		    uint64_t rtt_us);

/* Of a round trip between the two. */
uint32_t vivaldi_rtt_us(const struct vivaldi_coordinate *a, const struct vivaldi_coordinate *b);
/* How far off that may be. */
uint32_t vivaldi_error_us(const struct vivaldi_coordinate *a, const struct vivaldi_coordinate *b);

/* One element: [x, y, z, height, adjust, off]; more may follow and are skipped. */
void vivaldi_coordinate_encode(struct pack *p, const struct vivaldi_coordinate *coordinate);
void vivaldi_coordinate_decode(struct unpack *u, struct vivaldi_coordinate *out);

/* The body of an RPC_COORDINATE response: one coordinate. Trailing bytes are ignored. */
MUST_USE enum err coordinate_response_encode(const struct vivaldi_coordinate *coordinate,
					     struct buffer *out);
MUST_USE enum err coordinate_response_decode(struct bytes body, struct vivaldi_coordinate *out);

#endif
