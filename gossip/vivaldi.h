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

#define POINT_AXES      3u
#define POINT_FAR_US    10000000 /* nobody is farther from the middle, or higher */
#define POINT_UNSURE_US 1000000  /* who has met nobody may be anywhere */

struct point {
	int32_t at_us[POINT_AXES];
	int32_t height_us;
	int32_t adjust_us;
	int32_t off_us; /* how far its trips mostly are from what was expected */
};

/* Our own. */
struct stand {
	struct point point;
	int8_t lean[POINT_AXES]; /* who stands where we stand is left in this direction */
};

void stand_init(struct stand *s, struct id us);
/* A round trip to somebody who says that it stands there. */
void stand_learn(struct stand *s, const struct point *other, uint64_t trip_us);

/* Of a round trip between the two. */
uint32_t point_trip_us(const struct point *a, const struct point *b);
/* How far off that may be. */
uint32_t point_off_us(const struct point *a, const struct point *b);

/* One element: [x, y, z, height, adjust, off]; more may follow and are skipped. */
void point_put(struct pack *p, const struct point *point);
void point_get(struct unpack *u, struct point *out);

#endif
