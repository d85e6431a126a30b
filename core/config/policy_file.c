/* One line has the cluster's policy, and one the settled values. A third marks a node that is no
 * scheduler, which leaves out both if it has no such values. */
#include "core/config/policy_file.h"

#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"

struct policy_file_text policy_file_format(const struct policy_file *file)
{
	struct policy_file_text text;

	snprintf(text.s, sizeof(text.s), "%s\n", policy_format(&file->cluster).s);
	if (file->was_scheduler || !policy_is_empty(&file->settled))
		text_append(text.s, sizeof(text.s), "%s\n%s", policy_format(&file->settled).s,
			    file->was_scheduler ? "" : "worker\n");
	return text;
}

enum err policy_file_parse(struct bytes text, struct policy_file *out)
{
	*out = (struct policy_file){0};
	if (policy_parse(bytes_split(text, '\n', &text), &out->cluster) != OK)
		return ERR_MALFORMED;
	if (text.len == 0)
		return OK;
	if (policy_parse(bytes_split(text, '\n', &text), &out->settled) != OK)
		return ERR_MALFORMED;
	out->was_scheduler = text.len == 0;
	return OK;
}

struct policy policy_file_settled(const struct policy_file *file, const struct policy *own,
				  bool is_scheduler)
{
	if (is_scheduler && file->was_scheduler)
		return file->settled;
	return policy_merge(&file->settled, own);
}
