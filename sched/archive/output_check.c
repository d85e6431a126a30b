/* Looks at a file only while a pattern that matches it is still unsatisfied. */
#include "sched/archive/output_check.h"

#include "sched/archive/rewrites.h"
#include "sched/archive/uploaded.h"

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

static bool is_written(const struct output_check *check, const struct tar_entry *entry)
{
	const struct write_evidence *evidence = &check->evidence;
	const bool is_changed_file = entry->kind != TAR_DIRECTORY && !check->is_at_unchanged;
	const struct uploaded_file *uploaded = uploaded_files_find(check->uploaded, entry->name);

	if (uploaded && uploaded->differs_only_in_content)
		return true;
	if (evidence->counts_changed_files && is_changed_file)
		return true;
	return !evidence->missed_command && !rewrites_is_old(evidence->rewrites, entry->name);
}

void output_check_add(struct output_check *check, const struct tar_entry *entry)
{
	unmatched_patterns_remove(&check->missing, entry->name);
	if (unmatched_patterns_match(&check->unwritten, entry->name) && is_written(check, entry))
		unmatched_patterns_remove(&check->unwritten, entry->name);
}
