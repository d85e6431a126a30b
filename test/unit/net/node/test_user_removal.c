/* What the removal of a user revokes, pauses, hands over and names. */
#include "test/unit/net/node/scheduler_fixture.h"

#include "sched/shared/api/calendar.h"
#include "sched/shared/api/user_removal.h"
#include "sched/shared/auth/records.h"

#define PASSWORD_HASH                                                                              \
	"$argon2id$v=19$m=19456,t=2,p=1$aAAAAAAAAAAAAAAAAAAAAA$"                                   \
	"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
#define ACCESS(caller, method, ...)                                                                \
	send_access(caller, method, (struct access_request){__VA_ARGS__})

static struct caller add_admin(const char *name)
{
	struct access_request request = {.role = ACCESS_ADMIN, .password_hash = PASSWORD_HASH};
	const struct caller session = new_caller(&request);

	snprintf(request.name, sizeof(request.name), "%s", name);
	assert_ok(await(send_access(&root, RPC_USER_ADD, request)));
	assert_ok(await(send_access(&helper, RPC_LOGIN_FINISH, request)));
	return session;
}

static struct caller send_token(const struct caller *creator, const char *name)
{
	struct access_request request = {.role = ACCESS_ADMIN};
	const struct caller token = new_caller(&request);

	snprintf(request.name, sizeof(request.name), "%s", name);
	send_access(creator, RPC_TOKEN_CREATE, request);
	return token;
}

static struct caller make_token(const struct caller *creator, const char *name)
{
	const struct caller token = send_token(creator, name);

	assert_ok(await(f.request_id));
	return token;
}

static uint64_t send_entry(const struct caller *owner, const char *name, size_t size)
{
	static char text[JOB_TEXT_MAX];
	struct calendar_put_request put = {.record = {.cron = "0 0 1 1 *", .zone_name = "UTC"}};
	size_t len = (size_t)sprintf(text, "[job]\nrun = true\n");

	while (len < size)
		len += (size_t)sprintf(text + len, "# %060d\n", 0);
	put.record.text = bytes_str(text);
	put.record.settings = BYTES("\x90"); /* an empty array */
	snprintf(put.name, sizeof(put.name), "%s", name);
	assert_int_equal(calendar_put_request_encode(&put, &f.arguments), OK);
	return send_request(owner, RPC_CALENDAR_PUT);
}

static uint32_t count_found(struct rpc_response response, enum removal_finding finding)
{
	struct user_removal removal;
	uint32_t count = 0;

	assert_ok(response);
	assert_int_equal(user_removal_decode(response.body, &removal), OK);
	for (struct removal_item item; removal_item_next(&removal.items, &item);)
		count += item.finding == finding;
	return count;
}

static struct rpc_response remove_ann(void)
{
	return await(ACCESS(&root, RPC_USER_REMOVE, .name = "ann"));
}

static void a_token_is_revoked_although_its_creator_was_replaced(void **state)
{
	(void)state;
	const struct caller ann = add_admin("ann");
	const struct caller first = make_token(&ann, "ci");
	const struct caller hidden = make_token(&first, "hidden");

	assert_ok(await(ACCESS(&ann, RPC_TOKEN_REVOKE, .name = "ci")));
	const struct caller second = make_token(&root, "ci");

	assert_int_equal(count_found(remove_ann(), REMOVAL_TOKEN_REVOKED), 1);
	assert_refused(call(&hidden, RPC_STATUS), UNAUTHENTICATED);
	assert_ok(call(&second, RPC_STATUS));
}

static void uncommitted_tokens_and_entries_are_found(void **state)
{
	(void)state;
	const struct caller ann = add_admin("ann");

	send_token(&ann, "late");
	send_entry(&ann, "late", 0);
	const struct rpc_response response = remove_ann();

	assert_int_equal(count_found(response, REMOVAL_TOKEN_REVOKED), 1);
	assert_int_equal(count_found(response, REMOVAL_ENTRY_PAUSED), 1);
}

static void a_user_makes_nothing_while_the_removal_commits(void **state)
{
	(void)state;
	const struct caller ann = add_admin("ann");
	const uint64_t removal = ACCESS(&root, RPC_USER_REMOVE, .name = "ann");
	const struct caller late = send_token(&ann, "late");
	const uint64_t entry = send_entry(&ann, "late", 0);

	assert_ok(await(removal));
	assert_int_not_equal(await(entry).code, EXIT_OK);
	assert_refused(call(&late, RPC_STATUS), UNAUTHENTICATED);
}

static void handed_over_tokens_end_with_the_heir(void **state)
{
	(void)state;
	const struct caller ann = add_admin("ann");
	const struct caller bob = add_admin("bob");
	const struct caller ci = make_token(&ann, "ci");

	assert_refused(await(ACCESS(&bob, RPC_USER_HAND_OVER, .name = "ann", .heir = "ci")),
		       CONFLICT);
	assert_refused(await(ACCESS(&bob, RPC_USER_HAND_OVER, .name = "ann", .heir = "root")),
		       CONFLICT);
	assert_refused(await(ACCESS(&bob, RPC_USER_HAND_OVER, .name = "ann", .heir = "bbo")),
		       CONFLICT);
	assert_ok(await(ACCESS(&bob, RPC_USER_HAND_OVER, .name = "ann", .heir = "bob")));
	add_admin("ann");
	assert_ok(remove_ann());
	assert_ok(call(&ci, RPC_STATUS));
	assert_ok(await(ACCESS(&ci, RPC_USER_REMOVE, .name = "bob")));
	assert_refused(call(&ci, RPC_STATUS), UNAUTHENTICATED);
}

static void an_expired_token_inherits_nothing(void **state)
{
	(void)state;
	struct access_request token = {.name = "brief", .role = ACCESS_ADMIN, .ttl_s = 1};

	add_admin("ann");
	new_caller(&token);
	assert_ok(await(send_access(&root, RPC_TOKEN_CREATE, token)));
	run_for(2 * SECOND_US);
	assert_refused(await(ACCESS(&root, RPC_USER_HAND_OVER, .name = "ann", .heir = "brief")),
		       CONFLICT);
	assert_refused(
		await(ACCESS(&root, RPC_USER_HAND_OVER, .name = "ann", .heir = "login:brief")),
		CONFLICT);
}

static uint64_t send_change(uint8_t method, bool paused)
{
	const struct calendar_request request = {.name = "nightly", .paused = paused};

	assert_int_equal(calendar_request_encode(&request, &f.arguments), OK);
	return send_request(&root, method);
}

static uint64_t send_hand_over(void)
{
	return ACCESS(&root, RPC_USER_HAND_OVER, .name = "ann", .heir = "bob");
}

static void store_entry_of_ann(void)
{
	const struct caller ann = add_admin("ann");

	add_admin("bob");
	assert_ok(await(send_entry(&ann, "nightly", 0)));
}

static void expect_paused_entry_of_bob(void)
{
	const struct rpc_response listing = call(&root, RPC_CALENDARS);

	assert_int_equal(occurrences(listing, "bob"), 1);
	assert_int_equal(occurrences(listing, "paused"), 1);
}

static void a_pause_keeps_an_uncommitted_hand_over(void **state)
{
	(void)state;
	store_entry_of_ann();
	const uint64_t hand_over = send_hand_over();

	assert_ok(await(send_change(RPC_CALENDAR_PAUSE, true)));
	assert_ok(await(hand_over));
	expect_paused_entry_of_bob();
}

static void a_hand_over_keeps_an_uncommitted_pause(void **state)
{
	(void)state;
	store_entry_of_ann();
	const uint64_t pause = send_change(RPC_CALENDAR_PAUSE, true);

	assert_ok(await(send_hand_over()));
	assert_ok(await(pause));
	expect_paused_entry_of_bob();
}

static void storing_an_entry_keeps_an_uncommitted_pause(void **state)
{
	(void)state;
	const struct caller bob = add_admin("bob");

	assert_ok(await(send_entry(&bob, "nightly", 0)));
	const uint64_t pause = send_change(RPC_CALENDAR_PAUSE, true);

	assert_ok(await(send_entry(&bob, "nightly", 0)));
	assert_ok(await(pause));
	expect_paused_entry_of_bob();
}

static void a_pause_does_not_bring_back_a_removed_entry(void **state)
{
	(void)state;
	store_entry_of_ann();
	const uint64_t removal = send_change(RPC_CALENDAR_REMOVE, false);

	assert_refused(await(send_change(RPC_CALENDAR_PAUSE, true)), NOT_FOUND);
	assert_ok(await(removal));
	assert_int_equal(occurrences(call(&root, RPC_CALENDARS), "nightly"), 0);
}

static void all_tokens_are_revoked_and_all_entries_named(void **state)
{
	const uint32_t entry_count = 20;
	char name[NAME_MAX_LEN + 1];

	(void)state;
	const struct caller ann = add_admin("ann");

	for (uint32_t i = 0; i < NAMED_TOKENS_MAX; i++) {
		snprintf(name, sizeof(name), "t%063u", i);
		make_token(&ann, name);
	}
	for (uint32_t i = 0; i < entry_count; i++) {
		snprintf(name, sizeof(name), "e%u", i);
		assert_ok(await(send_entry(&ann, name, JOB_TEXT_MAX - 1000)));
	}
	const struct rpc_response response = remove_ann();
	const uint32_t unfinished = count_found(response, REMOVAL_ENTRY_UNFINISHED);

	assert_int_equal(count_found(response, REMOVAL_TOKEN_REVOKED), NAMED_TOKENS_MAX);
	assert_int_not_equal(unfinished, 0);
	assert_int_equal(count_found(response, REMOVAL_ENTRY_PAUSED) + unfinished, entry_count);
	assert_int_equal(occurrences(call(&root, RPC_TOKENS), "admin"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCHEDULER_TEST(a_token_is_revoked_although_its_creator_was_replaced),
		SCHEDULER_TEST(uncommitted_tokens_and_entries_are_found),
		SCHEDULER_TEST(a_user_makes_nothing_while_the_removal_commits),
		SCHEDULER_TEST(handed_over_tokens_end_with_the_heir),
		SCHEDULER_TEST(an_expired_token_inherits_nothing),
		SCHEDULER_TEST(a_pause_keeps_an_uncommitted_hand_over),
		SCHEDULER_TEST(a_hand_over_keeps_an_uncommitted_pause),
		SCHEDULER_TEST(storing_an_entry_keeps_an_uncommitted_pause),
		SCHEDULER_TEST(a_pause_does_not_bring_back_a_removed_entry),
		SCHEDULER_TEST(all_tokens_are_revoked_and_all_entries_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
