/* Every string is classified as version 0.1.0 classifies it. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/proto/end_reason.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char drained[] = "its worker is drained";
	char *text = strndup(size > 0 ? (const char *)data : "", size);

	must(text != NULL);
	enum end_reason reason = end_reason_decode(text);
	must(end_reason_is_drained(reason) == (strncmp(text, drained, strlen(drained)) == 0));
	must((reason == END_REASON_DRAINED) == (strcmp(text, drained) == 0));
	must(end_reason_is_lost(reason) ==
	     (strcmp(text, "lease") == 0 ||
	      strcmp(text, "the worker's machine or keeper was stopped") == 0));
	must((reason == END_REASON_NO_WORKDIR) ==
	     (strcmp(text, "the directory of its steps is not here any more") == 0));
	free(text);
	return 0;
}
