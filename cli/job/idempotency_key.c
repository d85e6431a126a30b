#include "cli/job/idempotency_key.h"

#include <sodium.h>
#include <string.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/job/codec.h"

void key_fresh(char out[JOB_KEY_MAX + 1])
{
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	job_key_make(clock_wall_us(), random, out);
}

void key_timeless(char key[JOB_KEY_MAX + 1], struct buffer *packed)
{
	char *stands = packed ? memmem(packed->at, packed->len, key, strlen(key)) : NULL;

	must(packed == NULL || stands != NULL);
	must(key[0] == 't');
	key[0] = 'k';
	if (stands)
		stands[0] = 'k';
}
