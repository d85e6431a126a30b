/* Resolves the job references that clients send. job_lookup.h has the rule. */
#include "sched/director/control/jobs/job_lookup.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/director/control/arrays/element_cost.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_names.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/job_reference.h"
#include "sched/shared/job/records/job_number.h"
#include "sched/shared/job/records/state_key.h"

#define ERROR_INVALID_REFERENCE "not a valid job id or id prefix; " ADVICE_NO_JOB_NAMES
#define ADVICE_LIST_JOBS        "`witan jobs --all` lists the ids"
/* Ids that are computed to resolve a short one, which takes a few milliseconds. */
#define DERIVED_SEARCH_MAX 100000u

/* The committed jobs that have a prefix. The search stops at the second. */
struct prefix_matches {
	uint32_t count;
	struct id ids[2];
};

/* What has a number: a job, the element `index` of `array`, or nothing. */
struct numbered_job {
	struct job_entry *entry;
	const struct array_state *array;
	uint32_t index;
};

static bool matches_elements(const struct id_prefix *prefix)
{
	return prefix->digits >= SHORT_ID_LEN;
}

static bool id_has_prefix(struct id id, const struct id_prefix *prefix)
{
	const uint32_t whole_bytes = prefix->digits / 2;

	return memcmp(id.b, prefix->lowest.b, whole_bytes) == 0 &&
	       (prefix->digits % 2 == 0 ||
		(id.b[whole_bytes] & 0xf0) == prefix->lowest.b[whole_bytes]);
}

static struct prefix_matches match_prefix(const struct director *d, const struct id_prefix *prefix,
					  bool with_elements)
{
	struct state_key start = state_key_job(prefix->lowest);
	struct prefix_matches matches = {0};
	struct bytes value, name;
	struct id id;

	/* kv_next() excludes its start key. With 31 or 32 digits that key has full length and
	 * may itself be a match; a shorter key sorts before all its matches. */
	if (prefix->digits >= 31 && state_find(d->map, start, &value))
		matches.ids[matches.count++] = prefix->lowest;
	if (prefix->digits == 32)
		return matches;
	start.len -= sizeof(id) - (prefix->digits + 1) / 2;
	struct bytes key = state_key_bytes(&start);

	while (matches.count < 2 && kv_next(d->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_JOB) {
		memcpy(id.b, name.data, sizeof(id.b));
		if (!id_has_prefix(id, prefix))
			break;
		const struct job_entry *entry = job_index_find(&d->jobs, id);

		if (with_elements || !entry || !job_index_parent_array(&d->jobs, entry))
			matches.ids[matches.count++] = id;
	}
	return matches;
}

static struct numbered_job match_number(const struct director *d, uint32_t number)
{
	struct numbered_job found = {0};
	struct job_numbering numbering;

	if (!job_numbering_read(d->map, &numbering))
		return found;
	const struct id_prefix prefix = {
		.lowest = job_number_into_id(numbering.salt, number, id_none),
		.digits = JOB_NUMBER_DIGITS};
	/* An element's id has no number, but may start like one by chance. */
	const struct prefix_matches matches = match_prefix(d, &prefix, false);

	if (matches.count == 1)
		found.entry = job_index_find(&d->jobs, matches.ids[0]);
	else
		found.array = job_numbers_find_element(d, numbering.salt, number, &found.index);
	return found;
}

bool job_lookup_first_job_is_gone(const struct director *d)
{
	const struct numbered_job first = match_number(d, 1);

	return job_numbers_is_used(d, 1) && !first.entry && !first.array;
}

/* Parses the INDEX of ID.INDEX. Returns false unless the array has that element. */
static bool parse_index(const struct array_state *array, const char *text, uint32_t *index)
{
	return text_to_u32(text, index) == OK && job_array_contains(&array->range, *index);
}

static bool may_start(const struct array_state *array, uint32_t index)
{
	return index >= array->progress.next_index;
}

/* Returns the element's entry, or NULL. For `unstarted`, see job_lookup_or_array(). */
static struct job_entry *match_element(const struct director *d, const struct array_state *array,
				       uint32_t index, uint32_t *unstarted)
{
	struct job_entry *entry = job_index_find(&d->jobs, job_array_element_id(array->job, index));
	struct job job;

	if (entry && (unstarted || txn_read_job(d, entry, &job) == OK))
		return entry;
	if (!unstarted || !may_start(array, index))
		return NULL;
	*unstarted = index;
	return array->entry;
}

static void refuse_missing_element(struct director *d, const struct array_state *array,
				   uint32_t index, const struct reply_target *reply)
{
	const struct id_text id = id_text(array->job);
	char reason[REASON_TEXT_MAX];

	if (may_start(array, index)) {
		reply_not_found(d, reply, "element %u of array %.8s %s", index, id.s,
				array->entry->ended ? "did not start before the array ended"
						    : "has not started yet");
		return;
	}
	/* A successor cannot change this answer. */
	snprintf(reason, sizeof(reason),
		 "element %u of array %.8s has ended and is no longer in the job history", index,
		 id.s);
	reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_NOT_FOUND, reason);
}

static struct job_entry *find_by_index(struct director *d, const struct array_state *array,
				       uint32_t index, uint32_t *unstarted,
				       const struct reply_target *reply)
{
	struct job_entry *entry = match_element(d, array, index, unstarted);

	if (!entry)
		refuse_missing_element(d, array, index, reply);
	return entry;
}

static struct job_entry *find_reference(struct director *d, const char *text, uint32_t *unstarted,
					const struct reply_target *reply);

/* Resolve ID.INDEX. */
static struct job_entry *find_element(struct director *d, const char *name, const char *dot,
				      uint32_t *unstarted, const struct reply_target *reply)
{
	char base[JOB_REF_LEN + 1] = "", reason[REASON_TEXT_MAX];
	uint32_t index;

	memcpy(base, name, (size_t)(dot - name));
	const struct job_entry *entry = find_reference(d, base, NULL, reply);

	if (!entry)
		return NULL;
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (array && parse_index(array, dot + 1, &index))
		return find_by_index(d, array, index, unstarted, reply);
	const struct id_text id = id_text(entry->id); /* part of a number would name another job */

	if (array)
		snprintf(reason, sizeof(reason), "array %.8s has no element %.9s; its range is %s",
			 id.s, dot + 1, job_array_text(&array->range).s);
	else
		snprintf(reason, sizeof(reason), "job %.8s is not an array; leave out .%.9s", id.s,
			 dot + 1);
	reply_refuse_as(d, reply, EXIT_ERROR, RPC_ERROR_NOT_FOUND, reason);
	return NULL;
}

/* An element without a record. Part of an id does not reveal its index, so that takes a search. */
static const struct array_state *match_derived(struct director *d, const struct id_prefix *prefix,
					       uint32_t *index)
{
	uint32_t left = matches_elements(prefix) ? DERIVED_SEARCH_MAX : 0;

	if (prefix->digits == 32)
		return elements_find(d, prefix->lowest, index);
	for (uint32_t slot = 1; slot < d->jobs.arrays.capacity && left > 0; slot++) {
		const struct array_state *array = d->jobs.arrays.slots[slot];

		if (!array || !array->entry)
			continue;
		*index = array->next_index;
		for (uint32_t tried = 0;
		     *index <= array->range.last && tried < HISTORY_MAX && left > 0;
		     tried++, left--) {
			d->searched_count++;
			if (id_has_prefix(job_array_element_id(array->job, *index), prefix))
				return array;
			*index = job_array_next(&array->range, *index);
		}
	}
	return NULL;
}

static void refuse_missing(struct director *d, const char *text, bool has_used_number,
			   const struct reply_target *reply)
{
	if (has_used_number && d->fence.epoch.generation > 1) /* see JOB_NUMBERS_PER_GENERATION */
		reply_not_found(
			d, reply,
			"no job %.36s: it has left the job history, or the loss of state or "
			"a restore has dropped it or skipped its number",
			text);
	else if (has_used_number)
		reply_not_found(d, reply,
				"no job %.36s: it has left the job history, so its result is "
				"unknown; a larger history_jobs or history_keep_s keeps more",
				text);
	else if (job_lookup_first_job_is_gone(d))
		reply_not_found(d, reply,
				"no job %.36s, or it has left the job history; " ADVICE_LIST_JOBS,
				text);
	else
		reply_not_found(d, reply, "no job %.36s; " ADVICE_LIST_JOBS, text);
}

/* Whether the id starts with a number that was used, and that no job has now. An element's id has none. */
static bool id_has_vacant_number(const struct director *d, const struct id_prefix *prefix)
{
	struct job_numbering numbering;

	if (prefix->digits < JOB_NUMBER_DIGITS || !job_numbering_read(d->map, &numbering))
		return false;
	const uint32_t number = job_number_from_id(numbering.salt, prefix->lowest);
	const struct numbered_job found = match_number(d, number);

	return job_numbers_is_used(d, number) && !found.entry && !found.array;
}

static struct job_entry *find_by_number(struct director *d, const char *text, uint32_t number,
					uint32_t *unstarted, const struct reply_target *reply)
{
	const struct numbered_job found = match_number(d, number);

	if (found.array)
		return find_by_index(d, found.array, found.index, unstarted, reply);
	if (!found.entry)
		refuse_missing(d, text, job_numbers_is_used(d, number), reply);
	return found.entry;
}

/* The caller may have meant a job with a name such as `cafe`. */
static void refuse_unknown_prefix(struct director *d, const char *text,
				  const struct reply_target *reply)
{
	const struct owner owner = owner_of_caller(d->map, &reply->caller);
	struct job_matches named = {0};
	struct id_prefix prefix;

	if (strlen(text) < ID_TEXT_LEN) /* programs ask for full ids, and often */
		named = job_names_find(d, &owner, text);
	if (named.count == 0)
		refuse_missing(d, text,
			       id_prefix_parse(text, &prefix) && id_has_vacant_number(d, &prefix),
			       reply);
	else
		reply_not_found(d, reply,
				"no job's id starts with %.36s, and a word of hex digits is never "
				"read as a name; your latest job of that name is %.8s",
				text, id_text(named.newest[0].id).s);
}

/* A name such as `db` starts some job's id by chance. A short id may be the name of another job on purpose. */
static bool refuse_if_also_name(struct director *d, const char *text, const struct job_entry *entry,
				const struct reply_target *reply)
{
	char reason[REASON_TEXT_MAX];

	if (strlen(text) >= SHORT_ID_LEN)
		return false;
	const struct owner owner = owner_of_caller(d->map, &reply->caller);
	const struct job_matches named = job_names_find(d, &owner, text);

	if (named.count == 0 || (named.count == 1 && id_equal(named.newest[0].id, entry->id)))
		return false;
	snprintf(reason, sizeof(reason),
		 "%.7s is ambiguous: write %.8s for your latest job of that name, or %.8s for the "
		 "job whose id starts with it",
		 text, id_text(named.newest[0].id).s, id_text(entry->id).s);
	reply_refuse(d, reply, EXIT_USAGE, reason);
	return true;
}

static struct job_entry *find_by_prefix(struct director *d, const char *text,
					const struct prefix_matches *matches,
					const struct reply_target *reply)
{
	char reason[REASON_TEXT_MAX];

	if (matches->count > 1) {
		snprintf(reason, sizeof(reason),
			 "more than one job id starts with %.36s; use a longer prefix", text);
		reply_refuse(d, reply, EXIT_USAGE, reason);
		return NULL;
	}
	struct job_entry *entry = matches->count ? job_index_find(&d->jobs, matches->ids[0]) : NULL;

	if (!entry)
		refuse_unknown_prefix(d, text, reply);
	return entry && !refuse_if_also_name(d, text, entry, reply) ? entry : NULL;
}

static void refuse_ambiguous(struct director *d, const char *text, uint32_t number,
			     const struct numbered_job *found, const struct prefix_matches *matches,
			     const struct reply_target *reply)
{
	const struct id id = found->array ? found->array->job : found->entry->id;
	const bool is_first = found->entry && id_equal(matches->ids[0], id);
	const struct id_text other = id_text(matches->ids[is_first ? 1 : 0]);
	char index[16] = "", reason[REASON_TEXT_MAX];

	if (found->array)
		snprintf(index, sizeof(index), ".%u", found->index);
	snprintf(reason, sizeof(reason),
		 "%.7s is ambiguous: write n%u for job number %u (%.8s%s), or %s for a job whose "
		 "id starts with %.7s",
		 text, number, number, id_text(id).s, index, other.s, text);
	reply_refuse(d, reply, EXIT_USAGE, reason);
}

/* For digits that are shorter than a short id, and start at least one id. */
static struct job_entry *find_by_digits(struct director *d, const char *text, uint32_t number,
					const struct prefix_matches *matches,
					const struct reply_target *reply)
{
	const struct numbered_job found = match_number(d, number);

	if (found.entry && matches->count == 1 && id_equal(found.entry->id, matches->ids[0]))
		return found.entry;
	if (found.entry || found.array) {
		refuse_ambiguous(d, text, number, &found, matches, reply);
		return NULL;
	}
	if (job_numbers_is_used(d, number)) {
		reply_not_found(d, reply,
				"job number %u is not in the job history; for a job whose id "
				"starts with %.7s, write %s",
				number, text, id_text(matches->ids[0]).s);
		return NULL;
	}
	return find_by_prefix(d, text, matches, reply);
}

static struct job_entry *find_reference(struct director *d, const char *text, uint32_t *unstarted,
					const struct reply_target *reply)
{
	const char *dot = strchr(text, '.');
	struct id_prefix prefix;
	uint32_t number;

	/* A listing's filter can be longer than any job reference. */
	if (strlen(text) > JOB_REF_LEN) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_INVALID_REFERENCE);
		return NULL;
	}
	if (dot)
		return find_element(d, text, dot, unstarted, reply);
	if (job_number_parse(text, &number))
		return find_by_number(d, text, number, unstarted, reply);
	if (!id_prefix_parse(text, &prefix)) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_INVALID_REFERENCE);
		return NULL;
	}
	const struct prefix_matches matches = match_prefix(d, &prefix, matches_elements(&prefix));
	/* File names such as slurm-%4j.out pad numbers with zeros. */
	const bool is_number = text_to_u32(text + strspn(text, "0"), &number) == OK;
	uint32_t index;
	const struct array_state *array =
		matches.count == 0 ? match_derived(d, &prefix, &index) : NULL;

	if (array)
		return find_by_index(d, array, index, unstarted, reply);
	if (is_number && matches.count == 0)
		return find_by_number(d, text, number, unstarted, reply);
	if (is_number && prefix.digits < SHORT_ID_LEN)
		return find_by_digits(d, text, number, &matches, reply);
	return find_by_prefix(d, text, &matches, reply);
}

struct job_entry *job_lookup(struct director *d, const char *text, const struct reply_target *reply)
{
	return job_lookup_or_array(d, text, NULL, reply);
}

struct job_entry *job_lookup_or_array(struct director *d, const char *text, uint32_t *unstarted,
				      const struct reply_target *reply)
{
	uint32_t index = NO_ELEMENT;
	struct job_entry *entry = find_reference(d, text, unstarted ? &index : NULL, reply);

	if (unstarted && index != NO_ELEMENT)
		*unstarted = index;
	else if (entry)
		element_cost_add(d, entry, ELEMENT_COST_WALK);
	return entry;
}

static bool read_view(struct director *d, const struct job_entry *entry, uint32_t index,
		      struct job_view *view, const struct reply_target *reply)
{
	if (entry && job_view_read(d, entry, index, view))
		return true;
	if (entry)
		reply_job_gone(d, reply);
	return false;
}

bool job_lookup_view(struct director *d, const char *text, struct job_view *view,
		     const struct reply_target *reply)
{
	uint32_t index = NO_ELEMENT;
	const struct job_entry *entry = job_lookup_or_array(d, text, &index, reply);

	return read_view(d, entry, index, view, reply);
}

enum job_presence job_lookup_number(const struct director *d, const char *text,
				    struct job_view *view)
{
	const char *dot = strchr(text, '.');
	char base[JOB_REF_LEN + 1];
	uint32_t number, unstarted = NO_ELEMENT;

	if (!bytes_to_string(bytes_before(bytes_str(text), '.'), base, sizeof(base)) ||
	    !job_number_parse(base, &number))
		return JOB_IS_UNKNOWN;
	struct numbered_job found = match_number(d, number);

	if (dot) {
		found.array = found.entry ? job_index_as_array(&d->jobs, found.entry) : NULL;
		if (!found.array || !parse_index(found.array, dot + 1, &found.index))
			return JOB_IS_UNKNOWN;
	}
	if (found.array)
		found.entry = match_element(d, found.array, found.index, &unstarted);
	if (!found.entry)
		return found.array ? JOB_IS_FORGOTTEN_ELEMENT : JOB_IS_UNKNOWN;
	return job_view_read(d, found.entry, unstarted, view) ? JOB_IS_FOUND : JOB_IS_UNKNOWN;
}
