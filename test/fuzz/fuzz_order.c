/* The words between director and worker: refused whole, or packed again to the same bytes. */
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/proto/worker_protocol.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* What was read is packed, read and packed once more: both packings are the same. */
#define AGAIN(word, body)                                                                          \
	do {                                                                                       \
		static struct word first, second;                                                  \
		struct buffer one, two;                                                            \
		buffer_init(&one, FRAME_MAX);                                                      \
		buffer_init(&two, FRAME_MAX);                                                      \
		if (word##_decode(body, &first) == OK) {                                           \
			must(word##_encode(&first, &one) == OK);                                   \
			must(word##_decode(buffer_bytes(&one), &second) == OK);                    \
			must(word##_encode(&second, &two) == OK);                                  \
			must(bytes_equal(buffer_bytes(&one), buffer_bytes(&two)));                 \
		}                                                                                  \
		buffer_fini(&one);                                                                 \
		buffer_fini(&two);                                                                 \
	} while (0)

/* Settings are compared as another node wrote them. */
static void compare(const char *data, size_t size)
{
	char *worker = strndup(data, size / 2),
	     *director = strndup(data + size / 2, size - size / 2);
	char why[CONFIG_DIFF_MAX];

	must(worker && director);
	must(config_compat_differs(worker, director, why) == (why[0] != '\0'));
	free(worker);
	free(director);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size);

	if (size > FRAME_MAX / 4)
		return 0;
	AGAIN(attach_request, body);
	AGAIN(attach_response, body);
	AGAIN(assignment, body);
	AGAIN(attempt_report, body);
	AGAIN(report_ack, body);
	AGAIN(lease_request, body);
	AGAIN(lease_grant, body);
	AGAIN(timeout_change, body);
	AGAIN(timeout_answer, body);
	AGAIN(kill_request, body);
	AGAIN(director_announce, body);
	compare((const char *)data, size);
	return 0;
}
