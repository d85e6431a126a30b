/* The formatter and the parser of each structured listing cell. */
#include "sched/api/cells.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"

#define DRAINED         "drained"
#define DISABLED_SUFFIX ", disabled"
#define UNKNOWN_SUFFIX  " (unknown)"
#define SLOTS_SEPARATOR "/"
#define ARRAY_SEPARATOR ": "

/* Remove `suffix` from the end of `text`. Returns false if it is not there. */
static bool strip_suffix(struct bytes *text, const char *suffix)
{
	size_t len = strlen(suffix);

	if (text->len < len || memcmp(text->data + text->len - len, suffix, len) != 0)
		return false;
	text->len -= len;
	return true;
}

/* Copy the text before `separator` into `head` and return the text after it. Returns NULL if the
 * separator is missing or the head does not fit. */
static const char *split(const char *text, const char *separator, struct cell_string *head)
{
	const char *found = strstr(text, separator);

	if (!found || (size_t)(found - text) >= sizeof(head->s))
		return NULL;
	snprintf(head->s, sizeof(head->s), "%.*s", (int)(found - text), text);
	return found + strlen(separator);
}

struct cell_string worker_state_cell_format(struct worker_state_cell cell)
{
	bool drained = cell.status == WORKER_STATUS_DRAINING && cell.drained;
	struct cell_string text;

	snprintf(text.s, sizeof(text.s), "%s%s",
		 drained ? DRAINED : worker_status_name(cell.status),
		 cell.disabled ? DISABLED_SUFFIX : "");
	return text;
}

bool worker_state_cell_parse(const char *text, struct worker_state_cell *out)
{
	struct bytes name = bytes_str(text);
	bool disabled = strip_suffix(&name, DISABLED_SUFFIX);

	if (bytes_equal(name, BYTES(DRAINED))) {
		*out = (struct worker_state_cell){
			.status = WORKER_STATUS_DRAINING, .drained = true, .disabled = disabled};
		return true;
	}
	for (enum worker_status status = 0; status <= WORKER_STATUS_DRAINING; status++)
		if (bytes_equal(name, bytes_str(worker_status_name(status)))) {
			*out = (struct worker_state_cell){.status = status, .disabled = disabled};
			return true;
		}
	return false;
}

struct cell_string slots_cell_format(struct slots_cell cell)
{
	struct cell_string text;

	snprintf(text.s, sizeof(text.s), "%" PRIu32 SLOTS_SEPARATOR "%" PRIu32, cell.used,
		 cell.total);
	return text;
}

bool slots_cell_parse(const char *text, struct slots_cell *out)
{
	struct cell_string used;
	const char *total = split(text, SLOTS_SEPARATOR, &used);
	struct slots_cell cell;

	if (!total || text_to_u32(used.s, &cell.used) != OK ||
	    text_to_u32(total, &cell.total) != OK)
		return false;
	*out = cell;
	return true;
}

struct cell_string job_state_cell_format(struct job_state_cell cell)
{
	struct cell_string text;

	snprintf(text.s, sizeof(text.s), "%s%s", job_state_name(cell.state),
		 cell.unknown ? UNKNOWN_SUFFIX : "");
	return text;
}

bool job_state_cell_parse(const char *text, struct job_state_cell *out)
{
	struct bytes name = bytes_str(text);
	bool unknown = strip_suffix(&name, UNKNOWN_SUFFIX);

	for (enum job_state state = 0; state < JOB_STATE_COUNT; state++)
		if (bytes_equal(name, bytes_str(job_state_name(state)))) {
			*out = (struct job_state_cell){.state = state, .unknown = unknown};
			return true;
		}
	return false;
}

struct cell_string array_cell_format(const struct job_array *range, const char *summary)
{
	struct cell_string text;

	snprintf(text.s, sizeof(text.s), "%s" ARRAY_SEPARATOR "%.100s", job_array_text(range).s,
		 summary);
	return text;
}

bool array_cell_parse(const char *text, struct job_array *out)
{
	struct cell_string range;

	return job_array_parse(split(text, ARRAY_SEPARATOR, &range) ? range.s : text, out) == OK;
}
