/* The secrets of a job that is being built. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/limits.h"

/* Starts zeroed. */
struct secret_list {
	char names[SECRETS_MAX][NAME_MAX_LEN + 1];
	struct buffer values[SECRETS_MAX];
	uint32_t count;
};

/* Add a secret, and return in `value` the empty buffer for the caller to fill with up to
 * `max_size` bytes. Fails with ERR_USAGE for an invalid name, ERR_EXISTS for one that is in the
 * list, and ERR_FULL at SECRETS_MAX. */
MUST_USE enum err secret_list_append(struct secret_list *secrets, struct bytes name,
				     size_t max_size, struct buffer **value);
/* Append the encoding for exec_options.secrets; nothing if the list is empty. */
MUST_USE enum err secret_list_encode(const struct secret_list *secrets, struct buffer *out);
/* Zero and free the values. */
void secret_list_wipe(struct secret_list *secrets);
