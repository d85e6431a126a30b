#include "gossip/vivaldi.h"

#include <stdlib.h>

#include "core/base/must.h"

#define HEIGHT_MIN_US 10   /* no machine is in the middle of the net */
#define OFF_MIN_US    10   /* nobody is surer */
#define CREDIT        2    /* what is more than so many times the usual counts no more */
#define BOLD          4    /* a quarter of the way at most, as in the paper */
#define CALM          16   /* of `adjust` */
#define GRAVITY       4096 /* the whole cloud of points would drift away */

/* To the nearest, away from zero: rounded down, small forces would be none. */
static int64_t divide(int64_t a, int64_t b)
{
	must(b > 0);

	return (a >= 0 ? a + b / 2 : a - b / 2) / b;
}

static int64_t within(int64_t v, int64_t low, int64_t high)
{
	return v < low ? low : v > high ? high : v;
}

static int64_t root(uint64_t square)
{
	uint64_t root = 0;

	for (uint64_t bit = UINT64_C(1) << 31; bit > 0; bit >>= 1)
		if ((root | bit) * (root | bit) <= square)
			root |= bit;
	return (int64_t)root;
}

static int64_t length(const int64_t way[POINT_AXES])
{
	uint64_t square = 0;

	for (uint32_t i = 0; i < POINT_AXES; i++)
		square += (uint64_t)(way[i] * way[i]);
	return root(square);
}

/* From b to a. */
static void way_between(const struct point *a, const struct point *b, int64_t way[POINT_AXES])
{
	for (uint32_t i = 0; i < POINT_AXES; i++)
		way[i] = (int64_t)a->at_us[i] - b->at_us[i];
}

/* Without what no space can say. */
static int64_t plain_us(const struct point *a, const struct point *b)
{
	int64_t way[POINT_AXES];

	way_between(a, b, way);
	return length(way) + a->height_us + b->height_us;
}

uint32_t point_trip_us(const struct point *a, const struct point *b)
{
	int64_t plain = plain_us(a, b);
	int64_t adjusted = plain + a->adjust_us + b->adjust_us;

	return (uint32_t)(adjusted > 0 ? adjusted : plain);
}

uint32_t point_off_us(const struct point *a, const struct point *b)
{
	return (uint32_t)a->off_us + (uint32_t)b->off_us;
}

/* --- learning --- */

void stand_init(struct stand *s, struct id us)
{
	*s = (struct stand){.point = {.height_us = HEIGHT_MIN_US, .off_us = POINT_UNSURE_US}};
	for (uint32_t i = 0; i < POINT_AXES; i++)
		s->lean[i] = (int8_t)(us.b[i] | 1); /* not 0 */
}

/* The force works along the way between the two, and on the heights at both ends of it. */
static void move(struct stand *s, const struct point *other, int64_t force)
{
	struct point *me = &s->point;
	int64_t way[POINT_AXES];
	int64_t heights = (int64_t)me->height_us + other->height_us;

	way_between(me, other, way);
	if (length(way) == 0)
		for (uint32_t i = 0; i < POINT_AXES; i++)
			way[i] = (int64_t)s->lean[i];
	int64_t whole = length(way) + heights;
	for (uint32_t i = 0; i < POINT_AXES; i++) {
		int64_t at = me->at_us[i] + divide(force * way[i], whole);

		me->at_us[i] = (int32_t)within(at - at / GRAVITY, -POINT_FAR_US, POINT_FAR_US);
	}
	me->height_us = (int32_t)within(me->height_us + divide(force * heights, whole),
					HEIGHT_MIN_US, POINT_FAR_US);
}

/* What is far beyond the usual counts as a few times the usual; it will be the usual when it goes on. */
void stand_learn(struct stand *s, const struct point *other, uint64_t trip_us)
{
	struct point *me = &s->point;
	int64_t trip = trip_us < POINT_FAR_US ? (int64_t)trip_us : POINT_FAR_US;
	int64_t most = CREDIT * (int64_t)me->off_us;
	int64_t off = within(trip - point_trip_us(me, other), -most, most);
	int64_t apart = off + me->adjust_us + other->adjust_us; /* from what it was without them */

	must(me->off_us >= OFF_MIN_US);
	move(s, other, divide(off * me->off_us, BOLD * ((int64_t)me->off_us + other->off_us)));
	me->adjust_us = (int32_t)within(me->adjust_us + divide(apart / 2 - me->adjust_us, CALM),
					-POINT_FAR_US, POINT_FAR_US);
	me->off_us = (int32_t)within(me->off_us + divide(llabs(off) - me->off_us, 4), OFF_MIN_US,
				     POINT_FAR_US);
}

/* --- on the wire --- */

#define FIELDS (POINT_AXES + 3)

void point_put(struct pack *p, const struct point *point)
{
	pack_array(p, FIELDS);
	for (uint32_t i = 0; i < POINT_AXES; i++)
		pack_i64(p, point->at_us[i]);
	pack_i64(p, point->height_us);
	pack_i64(p, point->adjust_us);
	pack_i64(p, point->off_us);
}

static int32_t get_us(struct unpack *u, int32_t least)
{
	int64_t us = unpack_i64(u);

	if (us < least || us > POINT_FAR_US)
		unpack_refuse(u, ERR_MALFORMED);
	return (int32_t)within(us, least, POINT_FAR_US);
}

void point_get(struct unpack *u, struct point *out)
{
	uint32_t n = unpack_array(u, FIELDS);

	for (uint32_t i = 0; i < POINT_AXES; i++)
		out->at_us[i] = get_us(u, -POINT_FAR_US);
	out->height_us = get_us(u, 0);
	out->adjust_us = get_us(u, -POINT_FAR_US);
	out->off_us = get_us(u, OFF_MIN_US);
	unpack_rest(u, n < FIELDS ? 0 : n - FIELDS);
}
