/* The launcher's checks of tickets, accounts and replays. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdlib.h>

#include "core/proto/identity.h"
#include "sched/worker/launcher/check.h"
#include "sched/worker/launcher/used_tickets.h"

#define NOW_S 1000000u

static const uint8_t ca_secret[32] = {7};
static struct launch_policy policy = {
	.trust.node = {{1}}, .allows_accounts = true, .min_uid = 1000, .node_uid = 2000};

static struct buffer new_buffer(void)
{
	struct buffer buffer;

	buffer_init(&buffer, FRAME_MAX);
	return buffer;
}

static bool accepts(struct bytes ticket, struct bytes description)
{
	const struct launch_order order = {.ticket = ticket, .description = description};
	struct buffer encoded = new_buffer();
	struct checked_launch launch;

	assert_int_equal(launch_order_encode(&order, &encoded), OK);
	const bool accepted = !launch_check_order(&policy, buffer_bytes(&encoded), NOW_S, &launch);

	buffer_fini(&encoded);
	return accepted;
}

static void any_changed_byte_is_refused(void **state)
{
	const struct assignment assignment = {.attempt.number = 1,
					      .command = BYTES("\x91\xa1x"),
					      .env = BYTES("\x91\xa3X=1"),
					      .directory = "/tmp",
					      .options.secrets = BYTES("\x92\xa1X\xc4\x01x"),
					      .options.files.upload = {.size = 1}};
	struct launch_ticket ticket = {
		.node = {{1}}, .issued_s = NOW_S, .expires_s = NOW_S + 1, .account = "alice"};
	struct buffer parts[2] = {new_buffer(), new_buffer()};
	struct identity ca;

	(void)state;
	identity_from_seed(&ca, ca_secret);
	memcpy(policy.trust.ca_key, ca.public_key, sizeof(ca.public_key));
	assert_int_equal(launch_description_encode(&assignment, &parts[1]), OK);
	launch_digest(buffer_bytes(&parts[1]), ticket.digest);
	assert_int_equal(launch_ticket_sign(&ticket, ca_secret, ca.public_key, &parts[0]), OK);
	assert_true(accepts(buffer_bytes(&parts[0]), buffer_bytes(&parts[1])));
	for (struct buffer *part = parts; part < parts + 2; part++) {
		for (size_t i = 0; i < part->len; i++) {
			part->data[i] ^= 1;
			assert_false(accepts(buffer_bytes(&parts[0]), buffer_bytes(&parts[1])));
			part->data[i] ^= 1;
		}
	}
	buffer_fini(&parts[0]);
	buffer_fini(&parts[1]);
}

static void system_uids_are_refused(void **state)
{
	const struct launch_ticket ticket = {.account = "alice", .admin = true};
	const uint32_t refused[] = {0, 999, 2000, 65534, 65535, UINT32_MAX};

	(void)state;
	for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++)
		assert_non_null(launch_check_uid(&policy, &ticket, refused[i]));
	assert_null(launch_check_uid(&policy, &ticket, 1000));
	assert_null(launch_check_uid(&policy, &ticket, 1500000000));
}

static struct launch_ticket nth_ticket(uint32_t n)
{
	struct launch_ticket ticket = {.issued_s = NOW_S + n / 5000};

	launch_digest(bytes_of(&n, sizeof(n)), ticket.digest);
	return ticket;
}

static void full_table_takes_new_tickets_and_no_old_one(void **state)
{
	const uint32_t count = 3 * USED_TICKET_BUCKETS * USED_TICKET_WAYS;
	struct used_tickets *table = calloc(1, sizeof(*table));

	(void)state;
	for (uint32_t n = 0; n < 2 * count; n++) {
		const struct launch_ticket ticket = nth_ticket(n % count);

		assert_int_equal(used_tickets_add(table, &ticket) == NULL, n < count);
	}
	free(table);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_changed_byte_is_refused),
		cmocka_unit_test(system_uids_are_refused),
		cmocka_unit_test(full_table_takes_new_tickets_and_no_old_one),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
