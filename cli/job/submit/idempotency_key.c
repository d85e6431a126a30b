/* Client-generated idempotency keys. */
#include "cli/job/submit/idempotency_key.h"

#include <sodium.h>

#include "core/os/clock.h"

void idempotency_key_random(char out[JOB_KEY_MAX + 1])
{
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	idempotency_key_generate(clock_wall_us(), random, out);
}
