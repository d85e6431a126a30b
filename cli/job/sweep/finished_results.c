/* Compares the index with the files that are there. */
#include "cli/job/sweep/finished_results.h"

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/job/sweep/results_tree.h"
#include "cli/job/sweep/row_contents.h"
#include "sched/shared/proto/files/results_markers.h"

bool finished_results_include(const struct results_directory *d, const struct results_entry *entry)
{
	return results_entry_is_complete(entry) && row_contents_exist(d, entry) &&
	       results_tree_state(d, entry) == TREE_DELIVERED;
}

/* Returns false if there is none. Without --resume, a row gets its entry only when it is gathered. */
static bool describe_problem(const struct results_directory *d, char *out, size_t size)
{
	struct results_entry entry, first = {0};
	uint32_t total = 0, lacking = 0;

	for (struct bytes rest = d->entries; results_index_next(&rest, &entry); total++)
		if (!finished_results_include(d, &entry) && lacking++ == 0)
			first = entry;
	if (d->is_being_written)
		snprintf(out, size, "another command is still writing to it");
	else if (results_directory_is_outdated(d))
		snprintf(out, size, "its last command could not record which rows are outdated");
	else if (lacking > 0)
		snprintf(out, size,
			 "%u of its rows have failed, have not finished or lack files, such as %s",
			 lacking, first.name);
	else if (total == 0 || total < d->header.element_count)
		snprintf(out, size, "some of its rows have not been gathered");
	else
		return false;
	return true;
}

bool finished_results_are_waived(const struct results_directory *d)
{
	return !file_exists(results_path(d->label, RESULTS_IGNORE_FILE).s);
}

int finished_results_check(const struct results_directory *d)
{
	char problem[128 + ELEMENT_NAME_MAX];

	if (!describe_problem(d, problem, sizeof(problem))) {
		if (!d->header.is_resumed && d->header.element_count == 0)
			print_warning("an earlier witan did not record whether %s has all rows",
				      d->label);
		return EXIT_OK;
	}
	if (finished_results_are_waived(d)) {
		print_warning("%s is not finished: %s", d->label, problem);
		return EXIT_OK;
	}
	return fail(
		EXIT_USAGE,
		"%s is not finished: %s; repeat its command%s, or delete %s/" RESULTS_IGNORE_FILE
		" to use it as it is",
		d->label, problem, d->is_tree ? "" : " with --resume", d->label);
}
