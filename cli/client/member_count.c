/* Lists the members after each change, until there are enough. */
#include "cli/client/member_count.h"

#include <poll.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "core/proto/membership_status.h"

#define RETRY_INTERVAL_MS   250  /* without a node, or without a long poll */
#define LISTING_INTERVAL_MS 50   /* while the members keep changing */
#define RESPONSE_MIN_MS     1000 /* for the last listing, at the deadline */
#define RESPONSE_MAX_MS     10000
/* A starting agent creates its socket before it sets the permissions. */
#define DENIED_RETRIES_MAX 4u

static int time_left_ms(int64_t deadline_ms, int min_ms, int max_ms)
{
	const int64_t left_ms = deadline_ms - monotonic_ms();

	if (left_ms < min_ms)
		return min_ms;
	return left_ms < max_ms ? (int)left_ms : max_ms;
}

/* Return once the members may differ from `known`, and update it. */
static void await_change(struct client *c, struct membership_status *known, int64_t deadline_ms)
{
	struct bytes body;
	const bool changed = c->fd >= 0 && !c->remote &&
			     client_call(c, RPC_MEMBERS_WAIT, id_none,
					 ARGUMENTS(membership_status_encode, known),
					 time_left_ms(deadline_ms, 0, (int)LONG_POLL_MAX_MS),
					 &body) == EXIT_OK &&
			     membership_status_decode(body, known) == OK;

	poll(NULL, 0,
	     time_left_ms(deadline_ms, 0, changed ? LISTING_INTERVAL_MS : RETRY_INTERVAL_MS));
}

static int read_members(struct client *c, const struct config *config, struct pages *pages,
			struct bytes *listing)
{
	int code = EXIT_OK;

	if (c->fd < 0) {
		client_close(c);
		code = client_connect(c, config);
	}
	return code == EXIT_OK ? pages_read_all(pages, c, listing) : code;
}

int member_count_wait(struct client *c, const struct config *config, const struct pages *request,
		      uint32_t count, int64_t deadline_ms, struct bytes *listing)
{
	struct membership_status known = {0};
	uint32_t denials = 0;

	for (;;) {
		struct pages pages = *request;

		pages.timeout_ms = time_left_ms(deadline_ms, RESPONSE_MIN_MS, RESPONSE_MAX_MS);
		const int code = read_members(c, config, &pages, listing);
		const bool is_last = monotonic_ms() >= deadline_ms;

		if (code == EXIT_OK && pages.row_count >= count)
			return EXIT_OK;
		if (code == EXIT_OK && is_last)
			return fail(EXIT_TIMEOUT, "timed out waiting for members: found %u of %u",
				    pages.row_count, count);
		denials = code == EXIT_DENIED ? denials + 1 : 0;
		if (denials > 0 ? denials > DENIED_RETRIES_MAX || is_last
				: code != EXIT_OK && !client_is_retryable(code))
			return fail(code, "%s", c->error);
		if (is_last)
			return fail(EXIT_TIMEOUT, "timed out waiting for the node: %s", c->error);
		await_change(c, &known, deadline_ms);
	}
}
