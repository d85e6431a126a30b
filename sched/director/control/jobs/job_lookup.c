/* Resolves the job references that clients send: an id, a unique id prefix, nNUMBER, or ID.INDEX
 * for an array element. */
#include "sched/director/control/jobs/job_lookup.h"

#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/director/control/context.h"
#include "sched/job/state_key.h"

#define ERROR_INVALID_REFERENCE "not a valid job id or id prefix"

/* Parse the leading hex digits of a UUID, ignoring dashes after the first digit. The rest of
 * `prefix` is zero, so it is the lowest matching id. */
static bool parse_prefix(const char *text, struct id *prefix, uint32_t *digits)
{
	*prefix = id_none;
	*digits = 0;
	for (const char *p = text; *p; p++) {
		static const char hex[] = "0123456789abcdef";
		const char *digit = strchr(hex, *p | 0x20);

		if (*p == '-' && p != text)
			continue;
		if (!digit || *digits == 32)
			return false;
		prefix->b[*digits / 2] |=
			(uint8_t)((unsigned)(digit - hex) << (*digits % 2 ? 0 : 4));
		++*digits;
	}
	return *digits > 0;
}

static bool id_has_prefix(struct id id, struct id prefix, uint32_t digits)
{
	return memcmp(id.b, prefix.b, digits / 2) == 0 &&
	       (digits % 2 == 0 || (id.b[digits / 2] & 0xf0) == prefix.b[digits / 2]);
}

/* Find the first matching job after the key `after`. Array elements are skipped: there can be
 * many, and they are addressed by index or full id. */
static bool next_match(const struct director *d, struct bytes after, struct id prefix,
		       uint32_t digits, struct id *out)
{
	struct bytes value, name;
	const struct job_entry *entry;

	do {
		if (kv_next(d->map, after, &after, &value) != OK ||
		    state_key_kind(after, &name) != STATE_JOB)
			return false;
		memcpy(out->b, name.data, sizeof(out->b));
		if (!id_has_prefix(*out, prefix, digits))
			return false;
		entry = job_index_find(&d->jobs, *out);
	} while (entry && job_index_parent_array(&d->jobs, entry));
	return true;
}

/* Count the committed jobs that match: 0, 1, or 2 for several. `match` is the first. */
static uint32_t count_matches(const struct director *d, struct id prefix, uint32_t digits,
			      struct id *match)
{
	struct state_key key = state_key_job(prefix), match_key;
	struct bytes value;
	struct id other;

	/* kv_next() excludes its start key. With 31 or 32 digits that key has full length and
	 * may itself be a match; a shorter key sorts before all its matches. */
	if (digits >= 31 && state_find(d->map, key, &value)) {
		*match = prefix;
	} else {
		key.len -= sizeof(prefix) - (digits + 1) / 2;
		if (digits == 32 || !next_match(d, state_key_bytes(&key), prefix, digits, match))
			return 0;
	}
	match_key = state_key_job(*match);
	return digits < 32 && next_match(d, state_key_bytes(&match_key), prefix, digits, &other)
		       ? 2
		       : 1;
}

/* Resolve ID.INDEX. An element can be found only while it has a record. */
static struct job_entry *find_element(struct director *d, const char *name, const char *dot,
				      uint32_t *unstarted, const struct reply_target *reply)
{
	char array[JOB_REF_LEN + 1] = "", reason[REASON_TEXT_MAX] = "";
	struct job job;
	uint32_t index;
	bool may_start = false;

	memcpy(array, name, (size_t)(dot - name));
	struct job_entry *entry = job_lookup(d, array, reply);
	if (!entry)
		return NULL;
	const struct array_state *elements = job_index_as_array(&d->jobs, entry);
	if (!elements) {
		snprintf(reason, sizeof(reason), "job %.8s is not an array", array);
	} else if (text_to_u32(dot + 1, &index) != OK ||
		   !job_array_contains(&elements->range, index)) {
		snprintf(reason, sizeof(reason), "array %.8s has no element %.9s; its range is %s",
			 array, dot + 1, job_array_text(&elements->range).s);
	} else {
		entry = job_index_find(&d->jobs, job_array_element_id(elements->job, index));
		if (entry && (unstarted || txn_read_job(d, entry, &job) == OK))
			return entry;
		may_start = index >= elements->progress.next_index;
		if (may_start && unstarted) {
			*unstarted = index;
			return elements->entry;
		}
		snprintf(reason, sizeof(reason), "element %s of array %.8s %s", dot + 1, array,
			 may_start ? "has not started yet"
				   : "has ended and is no longer in the job history");
	}
	if (may_start) /* a successor cannot change the other answers */
		reply_not_found(d, reply, "%s", reason);
	else
		reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_NOT_FOUND, reason);
	return NULL;
}

static struct job_entry *find_by_number(struct director *d, const char *name, uint32_t number,
					uint32_t *unstarted, const struct reply_target *reply)
{
	const struct array_state *array = NULL;
	char element[JOB_REF_LEN + 2];
	struct job_numbering numbering;
	struct job_entry *entry = NULL;
	struct id match;
	uint32_t index;

	if (job_numbering_read(d->map, &numbering)) {
		if (count_matches(d, job_number_into_id(numbering.salt, number, id_none),
				  JOB_NUMBER_DIGITS, &match) == 1)
			entry = job_index_find(&d->jobs, match);
		else
			array = job_numbers_find_element(d, numbering.salt, number, &index);
	}
	if (array) {
		snprintf(element, sizeof(element), "%s.%u", id_text(array->job).s, index);
		return find_element(d, element, element + ID_TEXT_LEN, unstarted, reply);
	}
	if (!entry)
		reply_not_found(d, reply, "no job %.36s", name);
	return entry;
}

struct job_entry *job_lookup(struct director *d, const char *prefix,
			     const struct reply_target *reply)
{
	return job_lookup_or_array(d, prefix, NULL, reply);
}

struct job_entry *job_lookup_or_array(struct director *d, const char *prefix, uint32_t *unstarted,
				      const struct reply_target *reply)
{
	const char *dot = strchr(prefix, '.');
	char reason[REASON_TEXT_MAX];
	struct job_entry *entry = NULL;
	struct id lowest, match;
	uint32_t digits, count, number;

	/* A listing's filter can be longer than any job reference. */
	if (strlen(prefix) > JOB_REF_LEN) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_INVALID_REFERENCE);
		return NULL;
	}
	if (dot)
		return find_element(d, prefix, dot, unstarted, reply);
	if (job_number_parse(prefix, &number))
		return find_by_number(d, prefix, number, unstarted, reply);
	if (!parse_prefix(prefix, &lowest, &digits)) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_INVALID_REFERENCE);
		return NULL;
	}
	count = count_matches(d, lowest, digits, &match);
	if (count > 1) {
		snprintf(reason, sizeof(reason),
			 "more than one job id starts with %.36s; use a longer prefix", prefix);
		reply_refuse(d, reply, EXIT_USAGE, reason);
		return NULL;
	}
	if (count == 1)
		entry = job_index_find(&d->jobs, match);
	if (!entry)
		reply_not_found(d, reply, "no job %.36s", prefix);
	return entry;
}
