/* Long polls and listings of the members. */
#include "cli/watcher/member_feed.h"

#include <sys/param.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/watcher/wakeup.h"
#include "core/proto/node_rpc.h"

#define RECONNECT_INTERVAL_MS 250
#define RESPONSE_TIMEOUT_MS   10000
#define FAILURE_BATCH_MS      2000

static void sleep_until(int64_t deadline_ms)
{
	while (!wakeup_stop_requested && monotonic_ms() < deadline_ms)
		wakeup_wait(-1, deadline_ms);
}

/* Return on a change, at the deadline, or when the connection is lost. */
static void await_change(const struct member_feed *feed, int64_t deadline_ms)
{
	struct client *c = feed->client;
	const uint64_t sent_id = client_send(c, RPC_MEMBERS_WAIT, id_none,
					     ARGUMENTS(membership_status_encode, &feed->status));
	struct rpc_response response;
	uint64_t request_id;

	while (sent_id && !wakeup_stop_requested && monotonic_ms() < deadline_ms) {
		if (client_receive(c, 0, &request_id, &response)) {
			if (request_id == sent_id)
				return;
		} else if (c->fd < 0) {
			return;
		} else {
			wakeup_wait(c->fd, deadline_ms);
		}
	}
}

static int read_status(struct client *c, struct membership_status *status)
{
	struct bytes body;
	const int code =
		client_call(c, RPC_MEMBERS_WAIT, id_none,
			    ARGUMENTS(membership_status_encode, &(struct membership_status){0}),
			    RESPONSE_TIMEOUT_MS, &body);

	if (code == EXIT_OK && membership_status_decode(body, status) != OK)
		return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return code;
}

/* Paging reconnects by itself, so check that one agent sent the status and all pages. */
static int read_listing(struct client *c, struct membership_status *status, struct table *listing)
{
	struct membership_status after;
	struct bytes body;
	int code = read_status(c, status);
	struct pages pages = {.method = RPC_MEMBERS,
			      .query.states = UINT32_MAX, /* also removed members, as left */
			      .arguments = ARGUMENTS(members_request_encode,
						     &(struct members_request){.view = VIEW_ALL})};

	if (code == EXIT_OK)
		code = pages_read_all(&pages, c, &body);
	if (code == EXIT_OK)
		code = read_status(c, &after);
	if (code != EXIT_OK)
		return code;
	if (after.boot != status->boot || !id_equal(after.node, status->node))
		return client_fail(c, EXIT_UNAVAILABLE, "the agent restarted");
	return table_decode(body, listing) == OK ? EXIT_OK
						 : client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
}

/* Keep the members whose departure is not due yet as live, and then select by state. */
static void delay_departures(struct member_feed *feed, struct member_list *members)
{
	const uint32_t states = feed->filter->states ? feed->filter->states : 1u << MEMBER_ALIVE;
	const int64_t now_ms = monotonic_ms(), failures_due_ms = feed->next_failures_ms;

	for (uint32_t i = 0; i < members->count; i++) {
		struct watched_member *member = &members->items[i];
		const struct watched_member *before =
			member_list_find(&feed->snapshot.members, member->id);
		const bool was_live = before && watched_member_is_live(before);
		const bool has_failed = was_live && member->matches && member->state == MEMBER_DEAD;
		int64_t due_ms = has_failed ? failures_due_ms : now_ms;

		if (member->may_restart && (was_live || !before))
			due_ms = now_ms + feed->grace_ms - (int64_t)member->state_age_s * 1000;
		if (now_ms < due_ms) {
			member->state = before ? before->state : MEMBER_ALIVE;
			member->due_ms = due_ms;
		} else if (has_failed) {
			feed->next_failures_ms = now_ms + FAILURE_BATCH_MS;
		}
		member->matches_if_left = member->matches && (states & 1u << MEMBER_LEFT);
		member->matches = member->matches && (states & 1u << member->state);
	}
}

static void update_snapshot(struct member_feed *feed, const struct table *listing)
{
	const int64_t now_ms = monotonic_ms();
	const int64_t unsettled_ms = feed->settle_ms - (int64_t)feed->status.uptime_ms;
	struct member_snapshot next = {.self = feed->status.node,
				       .director = feed->status.director};

	feed->refresh_ms = unsettled_ms > 0 ? now_ms + unsettled_ms : NO_DEADLINE;
	if (unsettled_ms > 0 && feed->status.incomplete && !feed->has_snapshot)
		return;
	member_list_read(&next.members, listing, feed->filter,
			 feed->excludes_suspects || (feed->filter->states & 1u << MEMBER_SUSPECT));
	delay_departures(feed, &next.members);
	member_list_keep_missing(&next.members, &feed->snapshot.members,
				 unsettled_ms > 0 ? 0 : now_ms);
	if (unsettled_ms > 0 && id_is_none(next.director))
		next.director = feed->snapshot.director;
	for (uint32_t i = 0; i < next.members.count; i++)
		if (next.members.items[i].due_ms >= now_ms)
			feed->refresh_ms = MIN(feed->refresh_ms, next.members.items[i].due_ms);
	member_list_fini(&feed->snapshot.members);
	feed->snapshot = next;
	feed->has_snapshot = true;
}

static int refresh(struct member_feed *feed)
{
	struct client *c = feed->client;
	AUTO_TABLE listing = {0};
	int code = EXIT_OK;

	sleep_until(feed->next_listing_ms);
	const int64_t started_ms = monotonic_ms();

	if (c->fd < 0) {
		client_close(c);
		code = client_open(c, feed->config);
		c->interrupted = &wakeup_stop_requested;
	}
	if (code == EXIT_OK)
		code = read_listing(c, &feed->status, &listing);
	if (code != EXIT_OK) {
		feed->next_listing_ms = monotonic_ms() + RECONNECT_INTERVAL_MS;
		return code;
	}
	/* While a large cluster keeps changing, leave the agent at least half of its time. */
	feed->next_listing_ms = 2 * monotonic_ms() - started_ms;
	update_snapshot(feed, &listing);
	return EXIT_OK;
}

int member_feed_next(struct member_feed *feed, int64_t deadline_ms)
{
	if (feed->client->fd >= 0)
		await_change(feed, deadline_ms < feed->refresh_ms ? deadline_ms : feed->refresh_ms);
	for (;;) {
		const int code = wakeup_stop_requested ? EXIT_INTERRUPTED : refresh(feed);

		if (wakeup_stop_requested)
			return EXIT_INTERRUPTED;
		if (code == EXIT_OK)
			break;
		/* A starting agent creates its socket before it sets the permissions. */
		if (!client_is_retryable(code) && !(code == EXIT_DENIED && feed->was_connected))
			return fail(code, "%s", feed->client->error);
		if (!feed->outage_reported)
			wakeup_log("waiting for the agent: %s", feed->client->error);
		feed->outage_reported = true;
	}
	if (feed->outage_reported)
		wakeup_log("connected to the agent");
	if (!feed->was_connected && !feed->has_snapshot)
		wakeup_log("waiting for the agent to join its cluster");
	feed->was_connected = true;
	feed->outage_reported = false;
	return EXIT_OK;
}
