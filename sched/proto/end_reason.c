/* The frozen end reason strings. */
#include "sched/proto/end_reason.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

#define DRAINED          "its worker is drained"
#define UNSTARTED_SUFFIX " before it began"

/* Wire format: do not reword. */
static const char *const wire_texts[] = {
	[END_REASON_LEASE_EXPIRED] = "lease",
	[END_REASON_WORKER_STOPPED] = "the worker's machine or keeper was stopped",
	[END_REASON_NO_WORKDIR] = "the directory of its steps is not here any more",
	[END_REASON_DRAINED] = DRAINED,
	[END_REASON_DRAINED_UNSTARTED] = (DRAINED UNSTARTED_SUFFIX),
	[END_REASON_NO_ROOM] = "its worker had no room to unpack its files",
};

#define REASON_COUNT (sizeof(wire_texts) / sizeof(wire_texts[0]))

static bool begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool end_text_is_unmet_dependency(const char *text)
{
	return begins_with(text, END_TEXT_PREREQUISITE) ||
	       begins_with(text, END_TEXT_PREREQUISITE_GONE) ||
	       begins_with(text, END_TEXT_PREREQUISITE_ELEMENT);
}

bool end_text_is_out_of_memory(const char *text)
{
	return begins_with(text, END_TEXT_OUT_OF_MEMORY);
}

bool end_text_is_unstarted(const char *text)
{
	const size_t len = strlen(text), suffix_len = strlen(UNSTARTED_SUFFIX);

	return len >= suffix_len && strcmp(text + len - suffix_len, UNSTARTED_SUFFIX) == 0;
}

bool end_text_is_missing_result(const char *text)
{
	return begins_with(text, END_TEXT_LOST) || strcmp(text, END_TEXT_NO_STATUS) == 0 ||
	       strcmp(text, "neither keeper nor spool knows its end") == 0; /* from 0.1.0 */
}

bool end_text_is_loss(const char *text)
{
	return end_text_is_missing_result(text) ||
	       strcmp(text, end_reason_display_text(END_REASON_LEASE_EXPIRED, "")) == 0 ||
	       end_reason_is_lost(end_reason_decode(text));
}

bool end_text_interrupts_saving(const char *text)
{
	return strcmp(text, END_TEXT_CANCELLED) == 0 || strcmp(text, END_TEXT_ABORTED) == 0;
}

enum end_reason end_reason_decode(const char *text)
{
	if (text[0] == '\0') /* the common case */
		return END_REASON_OTHER;
	for (size_t i = END_REASON_OTHER + 1; i < REASON_COUNT; i++)
		if (strcmp(text, wire_texts[i]) == 0)
			return (enum end_reason)i;
	/* A 0.1.0 director takes any suffix to mean "not started", and all directors must agree. */
	if (strncmp(text, DRAINED, strlen(DRAINED)) == 0)
		return END_REASON_DRAINED_UNSTARTED;
	return END_REASON_OTHER;
}

const char *end_reason_wire_text(enum end_reason reason)
{
	must(reason != END_REASON_OTHER);
	must(reason < REASON_COUNT);
	return wire_texts[reason];
}

void end_reason_format_unstarted(char *out, size_t size, const char *kill_reason)
{
	snprintf(out, size, "%s" UNSTARTED_SUFFIX, kill_reason);
}

const char *end_reason_display_text(enum end_reason reason, const char *text)
{
	if (reason == END_REASON_LEASE_EXPIRED)
		return "killed: the lease from the director expired";
	if (reason == END_REASON_NO_WORKDIR)
		return "the working directory of the job's earlier steps no longer exists";
	return text;
}

bool end_reason_is_lost(enum end_reason reason)
{
	return reason == END_REASON_LEASE_EXPIRED || reason == END_REASON_WORKER_STOPPED;
}

bool end_reason_is_drained(enum end_reason reason)
{
	return reason == END_REASON_DRAINED || reason == END_REASON_DRAINED_UNSTARTED;
}
