/* A handler's JSON input: the matching members, and their changes since its last successful run. */
#pragma once

#include <stdio.h>

#include "cli/watcher/member_list.h"

struct json_input {
	bool with_director;
	bool has_delivered;
	struct member_snapshot delivered; /* the caller frees its members */
};

/* Whether `now` differs from what was delivered in anything that the handler gets. */
bool json_input_has_changes(const struct json_input *input, const struct member_snapshot *now);
void json_input_write(const struct json_input *input, const struct member_snapshot *now, FILE *out);
/* Record that the handler has succeeded with `now`. */
void json_input_delivered(struct json_input *input, const struct member_snapshot *now);
