/* A new login gets no uid that another owner has, because stored files belong to a uid. */
#include "test/unit/net/node/scheduler_fixture.h"

/* These have the same hash. */
#define FIRST  "user4274"
#define SECOND "user58888"

static struct rpc_response change(uint8_t method, const char *name)
{
	struct access_request request = {
		.role = ACCESS_OPERATOR,
		.password_hash = "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$"
				 "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"};

	(void)new_caller(&request);
	snprintf(request.name, sizeof(request.name), "%s", name);
	return await(send_access(&root, method, request));
}

static void expect_second_to_be_refused(void)
{
	assert_int_equal(principal_uid(FIRST), principal_uid(SECOND));
	assert_refused(change(RPC_USER_ADD, SECOND), CONFLICT);
	const struct rpc_response response = change(RPC_TOKEN_CREATE, SECOND);

	assert_refused(response, CONFLICT);
	assert_non_null(memmem(response.error.data, response.error.len, FIRST, strlen(FIRST)));
}

static void a_user_keeps_its_uid_to_itself(void **state)
{
	(void)state;
	assert_ok(change(RPC_USER_ADD, FIRST));
	expect_second_to_be_refused();
	assert_ok(change(RPC_USER_ADD, FIRST)); /* a retry */
}

static void a_token_keeps_its_uid_to_itself(void **state)
{
	(void)state;
	assert_ok(change(RPC_TOKEN_CREATE, FIRST));
	expect_second_to_be_refused();
	assert_ok(change(RPC_TOKEN_REVOKE, FIRST));
	assert_ok(change(RPC_TOKEN_CREATE, FIRST));
}

static void a_name_that_returns_with_another_uid_is_accepted(void **state)
{
	(void)state;
	assert_ok(change(RPC_USER_ADD, SECOND));
	assert_ok(change(RPC_USER_REMOVE, SECOND));
	assert_ok(change(RPC_USER_ADD, FIRST));
	assert_ok(change(RPC_USER_ADD, SECOND));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		SCHEDULER_TEST(a_user_keeps_its_uid_to_itself),
		SCHEDULER_TEST(a_token_keeps_its_uid_to_itself),
		SCHEDULER_TEST(a_name_that_returns_with_another_uid_is_accepted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
