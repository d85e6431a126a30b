/* Which orders to reboot the launcher accepts. */
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/proto/identity.h"
#include "sched/shared/proto/messages/reboot_protocol.h"
#include "sched/worker/launcher/check.h"
#include "sched/worker/launcher/used_tickets.h"

#define NOW_S  UINT64_C(1800000000)
#define SERIAL 42u

static const uint8_t ca_secret[32] = {7}, other_secret[32] = {8};
static struct launch_policy policy;
static struct launch_ticket ticket;

static int reset(void **state)
{
	struct identity ca;

	(void)state;
	identity_from_seed(&ca, ca_secret);
	policy = (struct launch_policy){
		.trust.node = {{1}}, .machine_boot = {2}, .allows_reboot = true};
	memcpy(policy.trust.ca_key, ca.public_key, sizeof(ca.public_key));
	ticket = (struct launch_ticket){
		.node = {{1}}, .machine_boot = {2}, .issued_s = NOW_S, .expires_s = NOW_S + 1};
	reboot_digest(SERIAL, ticket.digest);
	return 0;
}

static const char *check(const uint8_t secret[32], uint64_t now_s)
{
	AUTO_BUFFER signature = BUFFER_INIT(LAUNCH_TICKET_MAX);
	AUTO_BUFFER order = BUFFER_INIT(KEEPER_FRAME_MAX);
	struct reboot_message message = {.type = KEEPER_REBOOT, .serial = SERIAL};
	struct launch_ticket opened;
	struct identity signer;

	identity_from_seed(&signer, secret);
	assert_int_equal(launch_ticket_sign(&ticket, secret, signer.public_key, &signature), OK);
	message.ticket = buffer_bytes(&signature);
	assert_int_equal(reboot_message_encode(&message, &order), OK);
	return launch_check_reboot(&policy, buffer_bytes(&order), now_s, &opened);
}

static void expect_refusal(const char *reason, const char *part)
{
	assert_non_null(reason);
	assert_non_null(strstr(reason, part));
}

static void ticket_needs_roots_setting(void **state)
{
	(void)state;
	assert_null(check(ca_secret, NOW_S));
	policy.allows_reboot = false;
	policy.allows_root = true;
	expect_refusal(check(ca_secret, NOW_S), "no reboot_command");
}

static void ticket_is_for_one_cluster_node_boot_and_time(void **state)
{
	(void)state;
	expect_refusal(check(other_secret, NOW_S), "not signed");
	expect_refusal(check(ca_secret, NOW_S + 1), "expired");
	policy.machine_boot[0]++;
	expect_refusal(check(ca_secret, NOW_S), "before this machine's reboot");
	policy.trust.node.b[0]++;
	expect_refusal(check(ca_secret, NOW_S), "another node");
}

static void container_with_hidden_boot_id_is_not_rebooted(void **state)
{
	(void)state;
	policy.machine_boot[0]++;
	policy.container_started_s = NOW_S - 1;
	expect_refusal(check(ca_secret, NOW_S), "container's boot id");
}

static void other_tickets_reboot_nothing(void **state)
{
	(void)state;
	reboot_digest(SERIAL + 1, ticket.digest);
	expect_refusal(check(ca_secret, NOW_S), "not for this reboot");
	strcpy(ticket.account, ROOT_ACCOUNT);
	ticket.admin = true;
	launch_digest(BYTES("\x91\x2a"), ticket.digest);
	expect_refusal(check(ca_secret, NOW_S), "not for this reboot");
}

static void repeated_order_is_used_once(void **state)
{
	static struct used_tickets used;

	(void)state;
	assert_null(used_tickets_add(&used, &ticket));
	ticket.issued_s++;
	assert_ptr_equal(used_tickets_add(&used, &ticket), ticket_was_used);
	reboot_digest(SERIAL + 1, ticket.digest);
	assert_null(used_tickets_add(&used, &ticket));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(ticket_needs_roots_setting, reset),
		cmocka_unit_test_setup(ticket_is_for_one_cluster_node_boot_and_time, reset),
		cmocka_unit_test_setup(container_with_hidden_boot_id_is_not_rebooted, reset),
		cmocka_unit_test_setup(other_tickets_reboot_nothing, reset),
		cmocka_unit_test_setup(repeated_order_is_used_once, reset),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
