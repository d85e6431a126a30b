/* Combines the gaps of a job's archives, and names what is missing. */
#include "sched/job/output_verdict.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/job/records/result_sources.h"

#define MISSING_PREFIX   "it left no file for "
#define UNWRITTEN_PREFIX "it did not write "
#define UNWRITTEN_ADVICE "; to accept an old file, use --download-optional"
/* Leaves room for the number of the other paths. */
#define NAMES_END_MAX (JOB_REASON_MAX - sizeof("... and 9999 or more others"))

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
	struct output_gaps *writes = &job->writes;

	job->gaps = gaps;
	if (!combines_attempts(job) || (!has_succeeded && !keeps_directory))
		return;
	/* A step that has succeeded without a measurement may have written anything. */
	if (!gaps.is_measured) {
		if (has_succeeded)
			writes->unwritten = 0;
	} else if (!writes->is_measured) {
		writes->is_measured = true;
		writes->unwritten = has_other_succeeded_step(job) ? 0 : gaps.unwritten;
	} else {
		/* Each attempt may have written another of the patterns that share the last bit. */
		writes->unwritten &= gaps.unwritten & ~output_gaps_bit(OUTPUT_GAPS_SHARED_INDEX);
	}
}

void output_verdict_start_over(struct job *job)
{
	if (job->spec.directory[0] == '\0')
		job->writes = (struct output_gaps){0};
}

static struct output_gaps combine_steps(const struct job *job)
{
	struct result_source sources[STEPS_MAX];
	struct step_result results[STEPS_MAX];
	struct output_gaps gaps = {.missing = UINT64_MAX};
	struct job succeeded = *job;
	uint32_t archive_count = 0;

	succeeded.state = JOB_EXECUTED;
	(void)step_results_list(job->step_results, results);
	for (uint32_t i = result_sources_list(&succeeded, sources); i-- > 0;) {
		const struct step_result *result = &results[sources[i].attempt.step];

		if (result->saved_nothing)
			continue;
		gaps.missing &= result->gaps.missing;
		gaps.is_incomplete |= result->gaps.is_incomplete;
		archive_count++;
	}
	if (archive_count == 0)
		return (struct output_gaps){0};
	/* Each archive may lack another of the patterns that share this bit. Readers check those. */
	if (archive_count > 1)
		gaps.missing &= ~output_gaps_bit(OUTPUT_GAPS_SHARED_INDEX);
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

static void name_paths(const char *prefix, struct bytes patterns, uint64_t missing,
		       const char *suffix, char reason[JOB_REASON_MAX])
{
	const bool has_later = missing & output_gaps_bit(OUTPUT_GAPS_SHARED_INDEX);
	uint32_t named_count = 0, other_count = has_later;

	snprintf(reason, JOB_REASON_MAX, "%s", prefix);
	for (uint32_t i = 0; i < OUTPUT_GAPS_SHARED_INDEX && patterns.len > 0; i++) {
		const struct bytes pattern = bytes_split(patterns, '\n', &patterns);

		if (!(missing & output_gaps_bit(i)))
			continue;
		if (append_name(reason, NAMES_END_MAX - strlen(suffix), pattern, named_count == 0))
			named_count++;
		else
			other_count++;
	}
	if (named_count == 0)
		text_append(reason, JOB_REASON_MAX, "a download path after the first %u",
			    OUTPUT_GAPS_SHARED_INDEX);
	else if (has_later)
		text_append(reason, JOB_REASON_MAX, " and %u or more others", other_count);
	else if (other_count > 0)
		text_append(reason, JOB_REASON_MAX, " and %u more", other_count);
	text_append(reason, JOB_REASON_MAX, "%s", suffix);
	text_sanitize(reason, false);
}

bool output_verdict_is_whole(const struct job *job, char reason[JOB_REASON_MAX])
{
	const struct bytes patterns = job->spec.exec_options.files.download;
	const uint32_t step_count = job_spec_step_count(&job->spec);

	/* Whoever skips every step has chosen to do without the results. */
	if (patterns.len == 0 || job_next_step(job, 0) == step_count)
		return true;
	const struct output_gaps gaps = step_count > 1 ? combine_steps(job) : job->gaps;

	if (gaps.missing != 0) {
		name_paths(MISSING_PREFIX, patterns, gaps.missing, "", reason);
		return false;
	}
	if (gaps.is_incomplete) {
		snprintf(reason, JOB_REASON_MAX,
			 "its result files are incomplete; its stderr says why");
		return false;
	}
	const uint64_t unwritten = combines_attempts(job) ? job->writes.unwritten : gaps.unwritten;

	if (unwritten != 0) {
		name_paths(UNWRITTEN_PREFIX, patterns, unwritten, UNWRITTEN_ADVICE, reason);
		return false;
	}
	return true;
}
