/* The file in which a node remembers the cluster's policy. net/node/node_policy.h has its rules. */
#pragma once

#include "core/config/policy.h"

#define POLICY_FILE     "node/policy" /* in the data directory */
#define POLICY_FILE_MAX (2 * POLICY_TEXT_MAX + 16)

struct policy_file {
	struct policy cluster; /* the last that the node knew */
	struct policy settled; /* the last value of each own setting that is no edit */
	bool was_scheduler;
};

struct policy_file_text {
	char s[POLICY_FILE_MAX];
};

struct policy_file_text policy_file_format(const struct policy_file *file);
/* Fails with ERR_MALFORMED. `out` then has only the lines before the damage. */
MUST_USE enum err policy_file_parse(struct bytes text, struct policy_file *out);
/* What counts as no edit for a node that starts with this file and the settings `own`. */
struct policy policy_file_settled(const struct policy_file *file, const struct policy *own,
				  bool is_scheduler);
