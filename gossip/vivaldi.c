/* The Vivaldi algorithm in integer arithmetic, and the coordinate codec. */
#include "gossip/vivaldi.h"

#include <stdlib.h>

#include "core/base/must.h"

#define HEIGHT_MIN_US      10 /* every host has some access latency */
#define ERROR_MIN_US       10
#define OUTLIER_MULT       2    /* clamp a sample's error to this multiple of our error estimate */
#define STEP_DIVISOR       4    /* correct at most a quarter of the error, as in the paper */
#define ADJUSTMENT_DIVISOR 16   /* smoothing of adjustment_us */
#define GRAVITY_DIVISOR    4096 /* a pull towards the origin stops the coordinates from drifting */

/* Round to nearest, with ties away from zero. Truncation would lose small forces. */
static int64_t divide_rounded(int64_t a, int64_t b)
{
	must(b > 0);

	return (a >= 0 ? a + b / 2 : a - b / 2) / b;
}

static int64_t clamp(int64_t value, int64_t low, int64_t high)
{
	return value < low ? low : value > high ? high : value;
}

static int64_t integer_sqrt(uint64_t square)
{
	uint64_t root = 0;

	for (uint64_t bit = UINT64_C(1) << 31; bit > 0; bit >>= 1)
		if ((root | bit) * (root | bit) <= square)
			root |= bit;
	return (int64_t)root;
}

static int64_t magnitude(const int64_t vector[VIVALDI_DIMENSIONS])
{
	uint64_t square = 0;

	for (uint32_t i = 0; i < VIVALDI_DIMENSIONS; i++)
		square += (uint64_t)(vector[i] * vector[i]);
	return integer_sqrt(square);
}

/* Set `vector` to a - b. */
static void difference(const struct vivaldi_coordinate *a, const struct vivaldi_coordinate *b,
		       int64_t vector[VIVALDI_DIMENSIONS])
{
	for (uint32_t i = 0; i < VIVALDI_DIMENSIONS; i++)
		vector[i] = (int64_t)a->position_us[i] - b->position_us[i];
}

/* Euclidean distance plus both heights, without the adjustments. */
static int64_t raw_distance_us(const struct vivaldi_coordinate *a,
			       const struct vivaldi_coordinate *b)
{
	int64_t vector[VIVALDI_DIMENSIONS];

	difference(a, b, vector);
	return magnitude(vector) + a->height_us + b->height_us;
}

uint32_t vivaldi_rtt_us(const struct vivaldi_coordinate *a, const struct vivaldi_coordinate *b)
{
	int64_t raw = raw_distance_us(a, b);
	int64_t adjusted = raw + a->adjustment_us + b->adjustment_us;

	return (uint32_t)(adjusted > 0 ? adjusted : raw);
}

uint32_t vivaldi_error_us(const struct vivaldi_coordinate *a, const struct vivaldi_coordinate *b)
{
	return (uint32_t)a->error_us + (uint32_t)b->error_us;
}

/* --- updating --- */

void vivaldi_init(struct vivaldi *vivaldi, struct id self_id)
{
	*vivaldi = (struct vivaldi){
		.coordinate = {.height_us = HEIGHT_MIN_US, .error_us = VIVALDI_INITIAL_ERROR_US}};
	for (uint32_t i = 0; i < VIVALDI_DIMENSIONS; i++)
		vivaldi->tie_direction[i] = (int8_t)(self_id.b[i] | 1); /* never 0 */
}

/* Move away from `other`, or towards it if `force` is negative. The force is divided between
 * position and height in proportion to their shares of the distance. */
static void apply_force(struct vivaldi *vivaldi, const struct vivaldi_coordinate *other,
			int64_t force)
{
	struct vivaldi_coordinate *self = &vivaldi->coordinate;
	int64_t vector[VIVALDI_DIMENSIONS];
	int64_t heights = (int64_t)self->height_us + other->height_us;

	difference(self, other, vector);
	if (magnitude(vector) == 0)
		for (uint32_t i = 0; i < VIVALDI_DIMENSIONS; i++)
			vector[i] = (int64_t)vivaldi->tie_direction[i];
	int64_t distance = magnitude(vector) + heights;
	for (uint32_t i = 0; i < VIVALDI_DIMENSIONS; i++) {
		int64_t position =
			self->position_us[i] + divide_rounded(force * vector[i], distance);

		self->position_us[i] = (int32_t)clamp(position - position / GRAVITY_DIVISOR,
						      -VIVALDI_MAX_US, VIVALDI_MAX_US);
	}
	self->height_us =
		(int32_t)clamp(self->height_us + divide_rounded(force * heights, distance),
			       HEIGHT_MIN_US, VIVALDI_MAX_US);
}

/* Outliers are clamped. If they persist, the error estimate grows and the clamp widens. */
void vivaldi_update(struct vivaldi *vivaldi, const struct vivaldi_coordinate *other,
		    uint64_t rtt_us)
{
	struct vivaldi_coordinate *self = &vivaldi->coordinate;
	int64_t rtt = rtt_us < VIVALDI_MAX_US ? (int64_t)rtt_us : VIVALDI_MAX_US;
	int64_t max_error = OUTLIER_MULT * (int64_t)self->error_us;
	int64_t error = clamp(rtt - vivaldi_rtt_us(self, other), -max_error, max_error);
	/* The error relative to the distance without adjustments. */
	int64_t raw_error = error + self->adjustment_us + other->adjustment_us;

	must(self->error_us >= ERROR_MIN_US);
	apply_force(vivaldi, other,
		    divide_rounded(error * self->error_us,
				   STEP_DIVISOR * ((int64_t)self->error_us + other->error_us)));
	self->adjustment_us = (int32_t)clamp(
		self->adjustment_us +
			divide_rounded(raw_error / 2 - self->adjustment_us, ADJUSTMENT_DIVISOR),
		-VIVALDI_MAX_US, VIVALDI_MAX_US);
	self->error_us =
		(int32_t)clamp(self->error_us + divide_rounded(llabs(error) - self->error_us, 4),
			       ERROR_MIN_US, VIVALDI_MAX_US);
}

/* --- codec --- */

#define FIELDS (VIVALDI_DIMENSIONS + 3)

void vivaldi_coordinate_encode(struct pack *p, const struct vivaldi_coordinate *coordinate)
{
	pack_array(p, FIELDS);
	for (uint32_t i = 0; i < VIVALDI_DIMENSIONS; i++)
		pack_i64(p, coordinate->position_us[i]);
	pack_i64(p, coordinate->height_us);
	pack_i64(p, coordinate->adjustment_us);
	pack_i64(p, coordinate->error_us);
}

static int32_t decode_us(struct unpack *u, int32_t min)
{
	int64_t us = unpack_i64(u);

	if (us < min || us > VIVALDI_MAX_US)
		unpack_fail(u, ERR_MALFORMED);
	return (int32_t)clamp(us, min, VIVALDI_MAX_US);
}

void vivaldi_coordinate_decode(struct unpack *u, struct vivaldi_coordinate *out)
{
	uint32_t n = unpack_array(u, FIELDS);

	for (uint32_t i = 0; i < VIVALDI_DIMENSIONS; i++)
		out->position_us[i] = decode_us(u, -VIVALDI_MAX_US);
	out->height_us = decode_us(u, 0);
	out->adjustment_us = decode_us(u, -VIVALDI_MAX_US);
	out->error_us = decode_us(u, ERROR_MIN_US);
	unpack_skip(u, n < FIELDS ? 0 : n - FIELDS);
}

enum err coordinate_response_encode(const struct vivaldi_coordinate *coordinate, struct buffer *out)
{
	struct pack p = pack_to(out);

	vivaldi_coordinate_encode(&p, coordinate);
	return pack_end(&p);
}

enum err coordinate_response_decode(struct bytes body, struct vivaldi_coordinate *out)
{
	struct unpack u = unpack_of(body);

	vivaldi_coordinate_decode(&u, out);
	return unpack_err(&u);
}
