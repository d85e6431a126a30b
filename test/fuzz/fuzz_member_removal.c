/* The payload of a member removal: an accepted one means the same when it is written again. */
#include <inttypes.h>
#include <stdio.h>

#include "core/base/must.h"
#include "net/node/member_removal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct member_removal first, second;
	char text[USER_EVENT_SIZE_MAX];

	if (member_removal_decode(bytes_of(data, size), &first) != OK)
		return 0;
	snprintf(text, sizeof(text), "%s %" PRIu64 " %" PRIu64, id_text(first.id).s, first.boot,
		 first.incarnation);
	must_ok(member_removal_decode(bytes_str(text), &second));
	must(id_equal(first.id, second.id));
	must(first.boot == second.boot);
	must(first.incarnation == second.incarnation);
	return 0;
}
