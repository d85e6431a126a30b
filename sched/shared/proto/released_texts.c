/* The texts of ended attempts, and the reasons that they stand for. */
#include "sched/shared/proto/released_texts.h"

#include <string.h>

#include "core/base/text.h"
#include "sched/shared/proto/messages/hook_order.h"

static bool is_known(enum end_reason stated)
{
	return stated != END_REASON_NONE && stated < END_REASON_COUNT;
}

static bool has_suffix(const char *text, const char *suffix)
{
	const size_t len = strlen(text), suffix_len = strlen(suffix);

	return len >= suffix_len && strcmp(text + len - suffix_len, suffix) == 0;
}

enum end_reason released_attempt_reason(enum end_reason stated, const char *text)
{
	if (end_reason_is_unmet_dependency(stated) || stated == END_REASON_MISSING_OUTPUT)
		return END_REASON_OTHER; /* only a job can have it */
	if (is_known(stated))
		return stated;
	for (enum end_reason reason = END_REASON_NONE; reason < END_REASON_COUNT; reason++) {
		const char *wire_text = end_reason_wire_text(reason);

		if (wire_text && (strcmp(text, wire_text) == 0 ||
				  strcmp(text, end_reason_display_text(reason, wire_text)) == 0))
			return reason;
	}
	/* Any suffix means "not started". */
	if (text_has_prefix(text, end_reason_wire_text(END_REASON_DRAINED)))
		return END_REASON_DRAINED_UNSTARTED;
	if (text_has_prefix(text, END_TEXT_OUT_OF_MEMORY))
		return END_REASON_OUT_OF_MEMORY;
	if (text_has_prefix(text, END_TEXT_LOST) ||
	    strcmp(text, "neither keeper nor spool knows its end") == 0) /* only in older records */
		return END_REASON_NO_RESULT;
	if (text_has_prefix(text, PROLOG_NAME ": "))
		return END_REASON_PROLOG_FAILED;
	return has_suffix(text, END_TEXT_UNSTARTED) ? END_REASON_UNSTARTED : END_REASON_OTHER;
}

bool released_text_needs_reason(enum end_reason reason, const char *text)
{
	if (reason != END_REASON_OTHER)
		return reason != END_REASON_NONE;
	return released_attempt_reason(END_REASON_NONE, text) != END_REASON_OTHER;
}
