/* Looks at a file only while a pattern that matches it is still unsatisfied. */
#include "sched/files/archive/output_check.h"

#include <stdio.h>

#include "sched/files/archive/rewrites.h"

void output_check_init(struct output_check *check, struct bytes required,
		       struct write_evidence evidence, const struct uploaded_files *uploaded)
{
	*check = (struct output_check){.evidence = evidence, .uploaded = uploaded};
	unmatched_patterns_init(&check->missing, required);
	unmatched_patterns_init(&check->unwritten, required);
}

void output_check_fini(struct output_check *check)
{
	unmatched_patterns_fini(&check->missing);
	unmatched_patterns_fini(&check->unwritten);
}

static enum file_age judge_entry(const struct output_check *check, const struct tar_entry *entry)
{
	const struct write_evidence *evidence = &check->evidence;
	const bool is_changed =
		entry->is_earlier || !uploaded_files_is_unwritten(check->uploaded, entry->name);

	if (evidence->counts_changed_files && entry->kind != TAR_DIRECTORY && is_changed)
		return FILE_WRITTEN;
	return evidence->missed_command ? FILE_OLD
					: rewrites_judge(evidence->rewrites, entry->name);
}

/* Whether it matches a pattern that nothing has satisfied yet. */
static bool has_undecided_file(const struct output_check *check)
{
	return check->undecided[0] != '\0' &&
	       unmatched_patterns_match(&check->unwritten, check->undecided);
}

void output_check_add(struct output_check *check, const struct tar_entry *entry)
{
	unmatched_patterns_remove(&check->missing, entry->name);
	if (!unmatched_patterns_match(&check->unwritten, entry->name))
		return;
	const enum file_age age = judge_entry(check, entry);

	if (age == FILE_WRITTEN)
		unmatched_patterns_remove(&check->unwritten, entry->name);
	if (age == FILE_UNDECIDED && !has_undecided_file(check))
		snprintf(check->undecided, sizeof(check->undecided), "%s", entry->name);
}

void output_check_report(const struct output_check *check)
{
	if (has_undecided_file(check))
		rewrites_report_undecided(check->undecided);
}
