/* Every string is classified as version 0.1.0 classifies it. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/old_data/job_reasons.h"
#include "sched/shared/proto/released_texts.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char drained[] = "its worker is drained";
	char *text = strndup(size > 0 ? (const char *)data : "", size);

	must(text != NULL);
	enum end_reason reason = released_attempt_reason(END_REASON_NONE, text);
	must(end_reason_is_drained(reason) == (strncmp(text, drained, strlen(drained)) == 0));
	must((reason == END_REASON_DRAINED) == (strcmp(text, drained) == 0));
	must((reason == END_REASON_WORKER_STOPPED) ==
	     (strcmp(text, "the worker's machine or keeper was stopped") == 0));
	must(strcmp(text, "lease") != 0 || reason == END_REASON_LEASE_EXPIRED);
	must(strcmp(text, "the directory of its steps is not here any more") != 0 ||
	     reason == END_REASON_NO_WORKDIR);
	must((reason == END_REASON_NONE) == (text[0] == '\0'));
	must(released_attempt_reason(END_REASON_OTHER, text) == END_REASON_OTHER);
	must((old_job_reason_from_text(text) == END_REASON_NONE) == (text[0] == '\0'));
	free(text);
	return 0;
}
