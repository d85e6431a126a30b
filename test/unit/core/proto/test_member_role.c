/* The member-only role in node info, certificates and invites. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "core/proto/invite.h"
#include "core/proto/node_info.h"
#include "core/proto/trust.h"

static enum err sign(struct node_info *info, uint8_t roles, const char *version)
{
	struct identity identity;

	identity_from_seed(&identity, (const uint8_t[32]){1});
	*info = (struct node_info){
		.id = identity.id, .addr = addr_v4(10, 0, 0, 1, 8081), .roles = roles};
	memcpy(info->public_key, identity.public_key, sizeof(info->public_key));
	snprintf(info->version, sizeof(info->version), "%s", version);
	return node_info_sign(info, identity.secret_key, BYTES("blue"));
}

static void member_is_encoded_as_a_worker_with_a_version_suffix(void **state)
{
	struct node_info member, worker, decoded;
	struct buffer encoded;

	(void)state;
	assert_int_equal(sign(&member, ROLE_MEMBER, "0.3.0+deb1"), OK);
	assert_int_equal(sign(&worker, ROLE_WORKER, "0.3.0+deb1+member"), OK);
	assert_memory_equal(member.signature, worker.signature, sizeof(member.signature));
	buffer_init(&encoded, NODE_INFO_MAX);
	assert_int_equal(node_info_encode(&member, &encoded), OK);
	assert_int_equal(node_info_decode(buffer_bytes(&encoded), &decoded), OK);
	assert_int_equal(decoded.roles, ROLE_MEMBER);
	assert_string_equal(decoded.version, "0.3.0+deb1");
	assert_int_equal(node_info_digest(&decoded), node_info_digest(&member));
	buffer_fini(&encoded);
}

static void member_has_no_other_role_and_room_for_the_suffix(void **state)
{
	struct node_info info;

	(void)state;
	assert_int_equal(sign(&info, ROLE_MEMBER | ROLE_WORKER, "0.3.0"), ERR_MALFORMED);
	assert_int_equal(sign(&info, ROLE_MEMBER, "0123456789012345678901234"), OK);
	assert_int_equal(sign(&info, ROLE_MEMBER, "01234567890123456789012345"), ERR_MALFORMED);
}

static void member_credentials_grant_no_other_role(void **state)
{
	const struct certificate member = {.roles = ROLE_WORKER | ROLE_MEMBER};
	const struct certificate worker = {.roles = ROLE_WORKER};

	(void)state;
	assert_true(trust_grants_roles(&member, ROLE_MEMBER));
	assert_false(trust_grants_roles(&member, ROLE_WORKER));
	assert_false(trust_grants_roles(&member, ROLE_SCHEDULER));
	assert_true(trust_grants_roles(&worker, ROLE_MEMBER));
	assert_null(invite_check_role(ROLE_MEMBER, ROLE_MEMBER));
	assert_non_null(invite_check_role(ROLE_MEMBER, ROLE_WORKER));
	assert_non_null(invite_check_role(ROLE_MEMBER, ROLE_SCHEDULER));
	assert_null(invite_check_role(ROLE_WORKER, ROLE_MEMBER));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(member_is_encoded_as_a_worker_with_a_version_suffix),
		cmocka_unit_test(member_has_no_other_role_and_room_for_the_suffix),
		cmocka_unit_test(member_credentials_grant_no_other_role),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
