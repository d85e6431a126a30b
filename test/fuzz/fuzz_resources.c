/* Named resources as text and on the wire. Whatever is accepted must survive a round trip. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/resources.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void round_trip(const struct resources *resources)
{
	struct resources copy;
	struct buffer encoded;
	struct unpack u;
	struct pack p;

	buffer_init(&encoded, 1024);
	pack_init(&p, &encoded);
	resources_encode(&p, resources);
	must(pack_err(&p) == OK);
	unpack_init(&u, buffer_bytes(&encoded));
	resources_decode(&u, &copy);
	must(unpack_done(&u) && resources_equal(resources, &copy));
	buffer_fini(&encoded);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char text[1024], request[RESOURCE_REQUEST_SIZE] = "", again[RESOURCE_REQUEST_SIZE] = "";
	struct resources resources = {0};
	struct unpack u;

	snprintf(text, sizeof(text), "%.*s", (int)size, (const char *)data);
	if (!resource_set_parse_offer(text, &resources.named))
		round_trip(&resources);
	if (!resource_request_add_list(request, text)) {
		const char *error = resource_request_add_list(again, request);

		must(!error && strcmp(request, again) == 0);
	}
	unpack_init(&u, bytes_of(data, size));
	resources_decode(&u, &resources);
	if (unpack_err(&u) == OK)
		round_trip(&resources);
	(void)device_masks_decode(&u);
	resource_request_decode(&u, request);
	SOMETIMES(unpack_err(&u) == OK);
	return 0;
}
