/* Searches the job index for names. job_names.h has the rules. */
#include "sched/director/control/jobs/job_names.h"

#include <string.h>

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/job_reference.h"
#include "sched/shared/job/records/job_number.h"

struct search {
	const struct director *d;
	const struct owner *owner;
	struct job_numbering numbering;
	const char *name; /* NULL to search for `last` */
	uint32_t name_hash;
};

static struct job_match match_of(const struct search *search, const struct job_entry *entry)
{
	return (struct job_match){.id = entry->id,
				  .number = job_number_from_id(search->numbering.salt, entry->id),
				  .submitted_us = entry->submitted_us,
				  .state = entry->state,
				  .is_array = job_index_as_array(&search->d->jobs, entry) != NULL};
}

/* Unlike times of submission, numbers keep their order when a clock is corrected. A job from before
 * the numbering has an arbitrary one, which the counter has hardly ever reached. */
static bool is_newer(const struct search *search, struct job_match a, struct job_match b)
{
	const uint32_t rank_a = a.number < search->numbering.next ? a.number : 0;
	const uint32_t rank_b = b.number < search->numbering.next ? b.number : 0;

	return rank_a != rank_b ? rank_a > rank_b : a.submitted_us > b.submitted_us;
}

/* Returns false if the index alone shows that the job does not match. */
static bool may_match(const struct search *search, const struct job_entry *entry)
{
	if (!entry || (search->name && entry->name_hash != search->name_hash))
		return false;
	if (entry->pending_submit || job_index_parent_array(&search->d->jobs, entry))
		return false;
	return !entry->flow || strcmp(entry->flow->submitter->owner->key, search->owner->key) == 0;
}

static bool read_if_matching(const struct search *search, const struct job_entry *entry,
			     struct job *job)
{
	if (txn_read_job(search->d, entry, job) != OK || job->spec.is_exec)
		return false;
	if (strcmp(OWNER_OF(search->d->map, job).key, search->owner->key) != 0)
		return false;
	if (search->name)
		return strcmp(job->spec.name, search->name) == 0;
	return !job->spec.calendar[0] || job->origin.is_manual_run;
}

/* Going from the end, nearly every job is older than the first match, and need not be read. */
static const struct job_entry *find_newest(const struct search *search, struct job *out)
{
	const struct job_order *order = &search->d->jobs.order;
	const struct job_entry *newest = NULL;
	struct job_match best = {0};
	struct job job;

	for (uint32_t i = order->count; i-- > 0;) {
		const struct job_entry *entry = order->slots[i].entry;

		if (!may_match(search, entry))
			continue;
		const struct job_match match = match_of(search, entry);

		if ((newest && !is_newer(search, match, best)) ||
		    !read_if_matching(search, entry, &job))
			continue;
		newest = entry;
		best = match;
		*out = job;
	}
	return newest;
}

static bool succeeds(const struct job *newest, const struct job *earlier)
{
	const bool has_ended = job_state_is_ended(earlier->state);
	const struct id original = newest->origin.original;
	const bool is_same_entry = newest->spec.calendar[0] &&
				   strcmp(newest->spec.calendar, earlier->spec.calendar) == 0;

	if (is_same_entry || (newest->spec.always && earlier->spec.always))
		return has_ended || earlier->state == JOB_CANCELLING;
	return has_ended && !id_is_none(original) &&
	       (id_equal(original, earlier->id) || id_equal(original, earlier->origin.original));
}

static void add_match(const struct search *search, const struct job_entry *entry,
		      struct job_matches *matches)
{
	const struct job_match match = match_of(search, entry);
	uint32_t place = (uint32_t)min_u64(matches->count, JOB_MATCHES_LISTED);

	for (; place > 0 && is_newer(search, match, matches->newest[place - 1]); place--)
		if (place < JOB_MATCHES_LISTED)
			matches->newest[place] = matches->newest[place - 1];
	if (place < JOB_MATCHES_LISTED)
		matches->newest[place] = match;
	matches->count++;
	if (match.is_array || matches->count == JOB_MATCHES_COUNTED)
		matches->may_have_array = true;
}

/* `last` is the job that the word `last` means, which is among the matches already, or NULL. */
static void add_named(const struct search *search, const struct job_entry *last,
		      struct job_matches *matches)
{
	const struct job_order *order = &search->d->jobs.order;
	struct job newest, job;

	if (!find_newest(search, &newest))
		return;
	for (uint32_t i = order->count; i-- > 0 && matches->count < JOB_MATCHES_COUNTED;) {
		const struct job_entry *entry = order->slots[i].entry;

		if (entry == last || !may_match(search, entry) ||
		    !read_if_matching(search, entry, &job))
			continue;
		if (last && job_state_is_ended(job.state))
			continue;
		if (id_equal(job.id, newest.id) || !succeeds(&newest, &job))
			add_match(search, entry, matches);
	}
}

struct job_matches job_names_find(struct director *d, const struct owner *owner, const char *name)
{
	struct search search = {.d = d, .owner = owner, .name_hash = job_name_hash(name)};
	struct job_matches matches = {0};
	const struct job_entry *last = NULL;
	struct job job;

	if (!name[0]) /* it would match every job without a name */
		return matches;
	d->searched_count += d->jobs.order.count;
	(void)job_numbering_read(d->map, &search.numbering);
	if (strcmp(name, JOB_NAME_LAST) == 0)
		last = find_newest(&search, &job);
	if (last)
		add_match(&search, last, &matches);
	search.name = name;
	add_named(&search, last, &matches);
	return matches;
}
