/* A pattern leaves the list at its first match, so most entries are compared with none. */
#include "sched/files/archive/unmatched_patterns.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/files/path_pattern.h"

struct unmatched_pattern {
	const char *text;
	uint32_t index; /* in the job's list */
};

void unmatched_patterns_init(struct unmatched_patterns *unmatched, struct bytes patterns)
{
	const uint32_t count = job_files_count_patterns(patterns);

	*unmatched = (struct unmatched_patterns){0};
	if (count == 0)
		return;
	unmatched->text = must_strndup((const char *)patterns.data, patterns.len);
	unmatched->items = must_calloc(count, sizeof(*unmatched->items));
	char *rest = unmatched->text;

	for (uint32_t index = 0; index < count; index++) {
		const char *text = strsep(&rest, "\n");

		/* The job's directory exists even if it is empty. No client sends an empty pattern. */
		if (strcmp(text, ".") != 0 && index < 8 * PATTERN_SET_SIZE_MAX)
			unmatched->items[unmatched->count++] =
				(struct unmatched_pattern){text, index};
	}
}

void unmatched_patterns_fini(struct unmatched_patterns *unmatched)
{
	free(unmatched->text);
	free(unmatched->items);
}

bool unmatched_patterns_match(const struct unmatched_patterns *unmatched, const char *name)
{
	for (uint32_t i = 0; i < unmatched->count; i++)
		if (download_pattern_matches(unmatched->items[i].text, name))
			return true;
	return false;
}

void unmatched_patterns_remove(struct unmatched_patterns *unmatched, const char *name)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < unmatched->count; i++)
		if (!download_pattern_matches(unmatched->items[i].text, name))
			unmatched->items[kept++] = unmatched->items[i];
	unmatched->count = kept;
}

struct pattern_set unmatched_patterns_set(const struct unmatched_patterns *unmatched)
{
	struct pattern_set set = {0};

	for (uint32_t i = 0; i < unmatched->count; i++)
		pattern_set_add(&set, unmatched->items[i].index);
	return set;
}
