/* Label overrides: the changes that `witan label` makes to the configured labels.
 *
 * Labels and overrides are both lists with commas between the items. An override is NAME=VALUE,
 * which adds or replaces a label, or NAME, which removes a configured one. */
#pragma once

#include "core/proto/label_rpc.h"

/* Enough to remove a full list of configured labels, and to add another. */
#define LABEL_OVERRIDES_MAX_LEN (2 * LABELS_MAX_LEN)

/* Why `item` cannot be in a request with this action, or NULL if it can. */
const char *label_problem(enum label_action action, struct bytes item);
/* The first item of `list` with the name of `item`. It is empty if there is none. */
struct bytes label_find(const char *list, struct bytes item);

/* Parse the stored form: the list, and a newline. */
MUST_USE enum err label_overrides_parse(struct bytes file, char out[LABEL_OVERRIDES_MAX_LEN + 1]);
/* Apply a request whose items are valid. On ERR_TOO_BIG, `overrides` is partly changed. */
MUST_USE enum err label_overrides_apply(char overrides[LABEL_OVERRIDES_MAX_LEN + 1],
					const char *configured,
					const struct label_request *request);
/* The labels in effect. Returns ERR_TOO_BIG if they do not fit. */
MUST_USE enum err label_overrides_merge(const char *overrides, const char *configured,
					char out[LABELS_MAX_LEN + 1]);
