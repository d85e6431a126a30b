/* Client-generated idempotency keys. */
#include "cli/job/submit/idempotency_key.h"

#include <sodium.h>
#include <string.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/job/spec/idempotency.h"

void idempotency_key_random(char out[JOB_KEY_MAX + 1])
{
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	idempotency_key_generate(clock_wall_us(), random, out);
}

void idempotency_key_drop_time(char key[JOB_KEY_MAX + 1], struct buffer *encoded)
{
	char *encoded_key = encoded ? memmem(encoded->data, encoded->len, key, strlen(key)) : NULL;

	must(encoded == NULL || encoded_key != NULL);
	must(key[0] == 't');
	key[0] = 'k';
	if (encoded_key)
		encoded_key[0] = 'k';
}
