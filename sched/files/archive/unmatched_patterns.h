/* Finds the download patterns that match no entry of an archive, while that is written. */
#pragma once

#include "core/base/bytes.h"
#include "sched/shared/proto/results/output_gaps.h"

struct unmatched_patterns {
	char *text; /* the patterns, each followed by a NUL */
	struct unmatched_pattern *items;
	uint32_t count;
};

/* `patterns` is a list as in struct job_files. */
void unmatched_patterns_init(struct unmatched_patterns *unmatched, struct bytes patterns);
void unmatched_patterns_fini(struct unmatched_patterns *unmatched);
bool unmatched_patterns_match(const struct unmatched_patterns *unmatched, const char *name);
/* Remove those that match an entry's name. */
void unmatched_patterns_remove(struct unmatched_patterns *unmatched, const char *name);
struct pattern_set unmatched_patterns_set(const struct unmatched_patterns *unmatched);
