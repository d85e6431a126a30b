/* The check before a start reads every member, and asks each scheduler for the level once. */
#include "cli/client/peer_check.h"

static enum connect_result fake_open(struct remote *remote, const struct keyring *keyring,
				     struct addr from, struct addr peer, int timeout_ms);
static int fake_call(struct remote *remote, enum rpc_method method, struct id node,
		     struct bytes arguments, int timeout_ms, struct buffer *body);

#define remote_open          fake_open
#define remote_call          fake_call
#define remote_close(remote) ((void)(remote))
#include "cli/client/peer_check.c"   /* NOLINT(bugprone-suspicious-include) */
#include "cli/setup/upgrade_check.c" /* NOLINT(bugprone-suspicious-include) */

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>

#include <cmocka.h>

#include "core/proto/listing_page.h"

#define SCHEDULER_PORT 7000u
#define TOO_OLD        "0.0.1"

/* Its first member is the only scheduler. Every peer lists the same members. */
struct fake_cluster {
	uint32_t member_count;
	const char *last_version; /* the others run RELEASE_OLDEST_PEER */
	uint64_t level;
	const char *second_version; /* NULL for that too */
	bool has_only_first_page;
};

static struct fake_cluster cluster;
static atomic_uint level_requests;

static enum connect_result fake_open(struct remote *remote, const struct keyring *keyring,
				     struct addr from, struct addr peer, int timeout_ms)
{
	(void)keyring;
	(void)from;
	(void)timeout_ms;
	remote->addr = peer;
	return CONNECT_OK;
}

static const char *member_text(uint32_t member, enum member_column column)
{
	const bool is_last = member + 1 == cluster.member_count;

	if (column == MEMBER_STATE)
		return MEMBER_TEXT_ALIVE;
	if (column == MEMBER_ROLES_TEXT)
		return member == 0 ? ROLE_TEXT_SCHEDULER : "worker";
	if (column == MEMBER_ADDRESS)
		return "127.0.0.1:9000";
	if (column == MEMBER_VERSION && member == 1 && cluster.second_version)
		return cluster.second_version;
	if (column == MEMBER_VERSION)
		return is_last ? cluster.last_version : RELEASE_OLDEST_PEER;
	return "some-text";
}

static enum err list_members(struct bytes arguments, struct buffer *body)
{
	const struct rpc_request request = {.method = RPC_MEMBERS, .arguments = arguments};
	struct listing_page page;

	must(!listing_page_init(&page, &request, &member_view));
	if (cluster.has_only_first_page && page.query.cursor[0]) {
		listing_fini(&page.listing);
		return ERR_TRUNCATED;
	}
	for (uint32_t member = 0; member < cluster.member_count; member++) {
		const uint8_t key[] = {(uint8_t)(member >> 8), (uint8_t)member};

		if (!listing_page_offer(&page, bytes_of(key, sizeof(key))))
			continue;
		for (uint32_t i = 0; i < page.listing.column_count; i++)
			listing_text(&page.listing,
				     member_text(member, page.listing.column_ids[i]));
	}
	const enum err err = listing_encode(&page.listing, body);

	listing_fini(&page.listing);
	return err;
}

static enum err describe_status(struct buffer *body)
{
	const char *const names[] = {status_columns[STATUS_DIRECTOR].name,
				     status_columns[STATUS_SCHEMA_VERSION].name, NULL};
	struct listing_builder listing;

	listing_init(&listing, names, FRAME_MAX);
	listing_text(&listing, "s1");
	listing_u64(&listing, cluster.level);
	const enum err err = listing_encode(&listing, body);

	listing_fini(&listing);
	return err;
}

/* Runs in the threads of the check, where cmocka's assertions do not work. */
static int fake_call(struct remote *remote, enum rpc_method method, struct id node,
		     struct bytes arguments, int timeout_ms, struct buffer *body)
{
	(void)node;
	(void)timeout_ms;
	if (method == RPC_MEMBERS)
		return list_members(arguments, body) == OK ? EXIT_OK : EXIT_ERROR;
	must(method == RPC_STATUS && remote->addr.port == SCHEDULER_PORT);
	level_requests++;
	return describe_status(body) == OK ? EXIT_OK : EXIT_ERROR;
}

static enum upgrade_verdict ask_three_peers(struct fake_cluster fake,
					    char reason[UPGRADE_REASON_MAX])
{
	const struct upgrade_query query = {0};
	const struct addr peers[3] = {0};

	cluster = fake;
	level_requests = 0;
	return check_peers(&query, peers, 3, reason);
}

static void last_member_of_a_large_cluster_counts(void **state)
{
	const struct fake_cluster large = {.member_count = MEMBERS_MAX,
					   .last_version = TOO_OLD,
					   .level = RELEASE_OLDEST_LEVEL};
	char reason[UPGRADE_REASON_MAX];

	(void)state;
	assert_int_equal(ask_three_peers(large, reason), UPGRADE_REFUSED);
	assert_non_null(strstr(reason, "1 running node(s) are older"));
}

/* The rest might show that the cluster has been upgraded, and that the old node is a straggler. */
static void part_of_the_members_is_no_answer(void **state)
{
	const struct fake_cluster failing = {.member_count = MEMBERS_MAX,
					     .second_version = TOO_OLD,
					     .last_version = RELEASE_OLDEST_PEER,
					     .level = RELEASE_OLDEST_LEVEL,
					     .has_only_first_page = true};
	char reason[UPGRADE_REASON_MAX];

	(void)state;
	assert_int_not_equal(ask_three_peers(failing, reason), UPGRADE_REFUSED);
	assert_int_equal(level_requests, 0);
}

static void scheduler_is_asked_for_the_level_once(void **state)
{
	struct fake_cluster small = {.member_count = 3,
				     .last_version = RELEASE_OLDEST_PEER,
				     .level = RELEASE_OLDEST_LEVEL};
	char reason[UPGRADE_REASON_MAX];

	(void)state;
	assert_int_equal(ask_three_peers(small, reason), UPGRADE_ALLOWED);
	assert_int_equal(level_requests, 1);

	small.level--;
	assert_int_equal(ask_three_peers(small, reason), UPGRADE_REFUSED);
	assert_int_equal(level_requests, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(last_member_of_a_large_cluster_counts),
		cmocka_unit_test(part_of_the_members_is_no_answer),
		cmocka_unit_test(scheduler_is_asked_for_the_level_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
