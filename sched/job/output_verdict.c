/* Combines the gaps of a job's archives, and names what is missing. */
#include "sched/job/output_verdict.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/job/records/result_sources.h"

#define REASON_PREFIX "it left no file for "
/* Leaves room for the number of the other paths. */
#define NAMES_END_MAX (JOB_REASON_MAX - sizeof("... and 9999 or more others"))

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
static bool append_name(char reason[JOB_REASON_MAX], struct bytes name, bool is_first)
{
	const size_t len = strlen(reason);

	if (is_first) {
		const struct bytes shown = text_prefix(name, NAMES_END_MAX - len);

		text_append(reason, JOB_REASON_MAX, "%.*s%s", BYTES_ARG(shown),
			    shown.len < name.len ? "..." : "");
		return true;
	}
	if (len + strlen(", ") + name.len > NAMES_END_MAX)
		return false;
	text_append(reason, JOB_REASON_MAX, ", %.*s", BYTES_ARG(name));
	return true;
}

static void name_missing(struct bytes patterns, uint64_t missing, char reason[JOB_REASON_MAX])
{
	const bool has_later = missing & output_gaps_bit(OUTPUT_GAPS_SHARED_INDEX);
	uint32_t named_count = 0, other_count = has_later;

	snprintf(reason, JOB_REASON_MAX, REASON_PREFIX);
	for (uint32_t i = 0; i < OUTPUT_GAPS_SHARED_INDEX && patterns.len > 0; i++) {
		const struct bytes pattern = bytes_split(patterns, '\n', &patterns);

		if (!(missing & output_gaps_bit(i)))
			continue;
		if (append_name(reason, pattern, named_count == 0))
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
		name_missing(patterns, gaps.missing, reason);
		return false;
	}
	if (gaps.is_incomplete) {
		snprintf(reason, JOB_REASON_MAX,
			 "its result files are incomplete; its stderr says why");
		return false;
	}
	return true;
}
