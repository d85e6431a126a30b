/* Combines the gaps of a job's archives, and names what is missing. */
#include "sched/shared/job/output_verdict.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/shared/job/records/result_sources.h"

#define MISSING_PREFIX   "it left no file for "
#define UNWRITTEN_PREFIX "it did not write "
#define UNWRITTEN_ADVICE "; to accept an old file, use --download-optional"
/* Leaves room for the number of the other paths. */
#define NAMES_END_MAX (JOB_REASON_MAX - sizeof("... and 9999 more"))

/* Otherwise each attempt begins in a new directory, and only the last one counts. */
static bool combines_attempts(const struct job *job)
{
	return job->spec.directory[0] != '\0' || job_spec_step_count(&job->spec) > 1;
}

static bool has_other_succeeded_step(const struct job *job)
{
	struct step_result results[STEPS_MAX];

	for (uint32_t i = step_results_list(job->step_results, results); i-- > 0;)
		if (i != job->step && results[i].state == STEP_SUCCEEDED)
			return true;
	return false;
}

void output_verdict_add_attempt(struct job *job, struct output_gaps gaps, bool has_succeeded)
{
	const bool keeps_directory =
		job->spec.directory[0] != '\0' ||
		(job_has_shared_workdir(job) && !job_step_has_own_placement(job, job->step));
	struct job_writes *writes = &job->writes;

	job->gaps = gaps;
	if (!combines_attempts(job) || (!has_succeeded && !keeps_directory))
		return;
	/* A step that has succeeded without a measurement may have written anything. */
	if (!gaps.is_measured) {
		if (has_succeeded)
			writes->unwritten = (struct pattern_set){0};
	} else if (!writes->is_measured) {
		writes->is_measured = true;
		if (!has_other_succeeded_step(job))
			pattern_set_assign(&writes->unwritten, gaps.unwritten);
	} else {
		pattern_set_intersect(&writes->unwritten, gaps.unwritten);
	}
}

void output_verdict_start_over(struct job *job)
{
	if (job->spec.directory[0] == '\0')
		job->writes = (struct job_writes){0};
}

/* The result borrows from `missing`, which begins empty. */
static struct output_gaps combine_steps(const struct job *job, struct pattern_set *missing)
{
	struct result_source sources[STEPS_MAX];
	struct step_result results[STEPS_MAX];
	struct output_gaps gaps = {0};
	struct job succeeded = *job;
	uint32_t archive_count = 0;

	succeeded.state = JOB_EXECUTED;
	(void)step_results_list(job->step_results, results);
	for (uint32_t i = result_sources_list(&succeeded, sources); i-- > 0;) {
		const struct step_result *result = &results[sources[i].attempt.step];

		if (result->saved_nothing)
			continue;
		if (archive_count == 0)
			pattern_set_assign(missing, result->gaps.missing);
		else
			pattern_set_intersect(missing, result->gaps.missing);
		gaps.is_incomplete |= result->gaps.is_incomplete;
		archive_count++;
	}
	gaps.missing = pattern_set_bitmap(missing);
	return gaps;
}

/* Returns false if it does not fit. The first name is shortened instead. */
static bool append_name(char reason[JOB_REASON_MAX], size_t end_max, struct bytes name,
			bool is_first)
{
	const size_t len = strlen(reason);

	if (is_first) {
		const struct bytes shown = text_prefix(name, end_max - len);

		text_append(reason, JOB_REASON_MAX, "%.*s%s", BYTES_ARG(shown),
			    shown.len < name.len ? "..." : "");
		return true;
	}
	if (len + strlen(", ") + name.len > end_max)
		return false;
	text_append(reason, JOB_REASON_MAX, ", %.*s", BYTES_ARG(name));
	return true;
}

/* Returns false, and leaves `reason` alone, if the bitmap has none of the patterns. */
static bool name_paths(const char *prefix, struct bytes patterns, struct bytes bitmap,
		       const char *suffix, char reason[JOB_REASON_MAX])
{
	uint32_t named_count = 0, other_count = 0;

	for (uint32_t i = 0; patterns.len > 0; i++) {
		const struct bytes pattern = bytes_split(patterns, '\n', &patterns);

		if (!pattern_bitmap_has(bitmap, i))
			continue;
		if (named_count == 0)
			snprintf(reason, JOB_REASON_MAX, "%s", prefix);
		if (append_name(reason, NAMES_END_MAX - strlen(suffix), pattern, named_count == 0))
			named_count++;
		else
			other_count++;
	}
	if (named_count == 0)
		return false;
	if (other_count > 0)
		text_append(reason, JOB_REASON_MAX, " and %u more", other_count);
	text_append(reason, JOB_REASON_MAX, "%s", suffix);
	text_sanitize(reason, false);
	return true;
}

bool output_verdict_is_whole(const struct job *job, char reason[JOB_REASON_MAX])
{
	const struct bytes patterns = job->spec.exec_options.files.download;
	const uint32_t step_count = job_spec_step_count(&job->spec);

	/* Whoever skips every step has chosen to do without the results. */
	if (patterns.len == 0 || job_next_step(job, 0) == step_count)
		return true;
	struct pattern_set missing = {0};
	const struct output_gaps gaps = step_count > 1 ? combine_steps(job, &missing) : job->gaps;

	if (name_paths(MISSING_PREFIX, patterns, gaps.missing, "", reason))
		return false;
	if (gaps.is_incomplete) {
		snprintf(reason, JOB_REASON_MAX,
			 "its result files are incomplete; its stderr says why");
		return false;
	}
	const struct bytes unwritten = combines_attempts(job)
					       ? pattern_set_bitmap(&job->writes.unwritten)
					       : gaps.unwritten;

	return !name_paths(UNWRITTEN_PREFIX, patterns, unwritten, UNWRITTEN_ADVICE, reason);
}
