/* Waits until a node knows enough members, for `witan members --wait`. */
#ifndef CLI_CLIENT_MEMBER_COUNT_H
#define CLI_CLIENT_MEMBER_COUNT_H

#include "cli/client/pages.h"

/* Wait for the node, and then until `request` lists at least `count` rows. That listing is valid as
 * with pages_read_all(). `deadline_ms` is in monotonic_ms(), or INT64_MAX for none. Prints any error
 * and returns the exit code: EXIT_TIMEOUT at the deadline. */
int member_count_wait(struct client *c, const struct config *config, const struct pages *request,
		      uint32_t count, int64_t deadline_ms, struct bytes *listing);

#endif
