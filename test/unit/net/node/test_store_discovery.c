/* Store discovery on a database of one record: cost, bounds and damaged data. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/proto/node_info.h"
#include "net/node/contact_list.h"
#include "net/node/store_discovery.h"

#define SECOND_US UINT64_C(1000000)
enum { SCHEDULERS = 3, NODES = SCHEDULERS + 1000 };

static const struct keyring keyring = {.cluster = "test", .store_key = {1}};
static const struct config settings = {.discovery_every_s = 60};
static struct buffer record;
static uint32_t reads, writes;

static struct test_node {
	struct database database;
	struct discovery_extension *discovery;
	bool pending;
	enum database_status status;
} nodes[NODES];

static void submit(struct database *database, const struct database_request *request,
		   uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	struct test_node *node = (struct test_node *)database;

	(void)now_us, (void)wall_us, (void)outbox;
	assert_false(node->pending);
	node->pending = true;
	node->status = DATABASE_OK;
	if (request->operation == DATABASE_GET) {
		reads++;
		return;
	}
	writes++;
	if (!bytes_equal(request->expected, buffer_bytes(&record))) {
		node->status = DATABASE_CONFLICT;
		return;
	}
	buffer_clear(&record);
	assert_int_equal(buffer_append(&record, request->value), OK);
}

static void turn(struct database *database, uint64_t now_us, uint64_t wall_us,
		 struct outbox *outbox)
{
	struct test_node *node = (struct test_node *)database;
	const struct database_record found = {.value = buffer_bytes(&record)};
	const struct database_result result = {.status = node->status,
					       .message = "",
					       .records = &found,
					       .record_count = record.len > 0};

	(void)now_us, (void)wall_us;
	if (!node->pending)
		return;
	node->pending = false;
	database->on_result(database->context, &result, outbox);
}

static uint64_t deadline_us(const struct database *database)
{
	return ((const struct test_node *)database)->pending ? 0 : UINT64_MAX;
}

static void close_database(struct database *database)
{
	(void)database;
}

static struct contact contact_of(uint32_t i, uint8_t roles)
{
	const uint8_t high = (uint8_t)(i >> 8), low = (uint8_t)i;

	return (struct contact){
		.node.b = {1, high, low}, .addr = addr_v4(10, high, low, 1, 8081), .roles = roles};
}

static void start_node(uint32_t i, struct outbox *outbox)
{
	static const struct database_ops ops = {.close = close_database,
						.submit = submit,
						.turn = turn,
						.deadline_us = deadline_us};
	const struct contact self = contact_of(i, i < SCHEDULERS ? ROLE_SCHEDULER : ROLE_WORKER);
	const struct discovery_config config = {
		.id = self.node, .self = self.addr, .roles = self.roles, .rng_seed = i};
	const struct node_info peer = {.id.b = {2}, .roles = ROLE_SCHEDULER};
	const struct event joined = {
		.kind = EVENT_NOTIFICATION,
		.notification = {
			.kind = NOTIFY_MEMBER,
			.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &peer}}};

	nodes[i].database = (struct database){.ops = &ops, .name = "test"};
	nodes[i].discovery = store_discovery_open(&config, &settings, &keyring, &nodes[i].database,
						  STORE_DISCOVERY_REGISTER);
	nodes[i].discovery->step(nodes[i].discovery, &joined, outbox);
}

static void run_hour(uint64_t hour, uint32_t first_node, struct outbox *outbox)
{
	reads = writes = 0;
	for (uint64_t s = hour * 3600; s < (hour + 1) * 3600; s++) {
		const struct event wake = {
			.kind = EVENT_WAKE, .now_us = s * SECOND_US, .wall_us = s * SECOND_US};

		for (uint32_t i = first_node; i < NODES; i++) {
			if (nodes[i].discovery->deadline_us(nodes[i].discovery) > wake.now_us)
				continue;
			nodes[i].discovery->step(nodes[i].discovery, &wake, outbox);
			outbox_clear(outbox);
		}
	}
}

static void large_cluster_repairs_and_expires_the_list_cheaply(void **state)
{
	struct outbox *outbox = outbox_open();
	struct contact_list list;

	(void)state;
	buffer_init(&record, 1024);
	assert_int_equal(buffer_append(&record, BYTES("damaged")), OK);
	for (uint32_t i = 0; i < NODES; i++)
		start_node(i, outbox);
	run_hour(1, 0, outbox);
	run_hour(2, 0, outbox);
	print_message("per hour: %u reads, %u writes\n", reads, writes);
	assert_in_range(reads, 1000, 2300);
	assert_in_range(writes, 40, 60);
	assert_int_equal(contact_list_open(buffer_bytes(&record), &keyring, &list), OK);
	assert_int_equal(list.count, SCHEDULERS + CONTACT_WORKERS_MAX);

	run_hour(3, 1, outbox);
	assert_int_equal(contact_list_open(buffer_bytes(&record), &keyring, &list), OK);
	assert_null(contact_list_find(&list, contact_of(0, ROLE_SCHEDULER).node));
	record.data[record.len / 2] ^= 1;
	assert_int_equal(contact_list_open(buffer_bytes(&record), &keyring, &list), ERR_AUTH);
	for (uint32_t i = 0; i < NODES; i++)
		nodes[i].discovery->close(nodes[i].discovery);
	buffer_fini(&record);
	outbox_close(outbox);
}

static void new_scheduler_enters_a_full_list(void **state)
{
	struct contact_list list = {0};

	(void)state;
	for (uint32_t i = 0; i < 100; i++) {
		const struct contact scheduler = contact_of(i, ROLE_SCHEDULER);
		const struct contact worker = contact_of(100 + i, ROLE_WORKER);

		assert_true(contact_list_register(&list, &scheduler));
		assert_false(contact_list_register(&list, &scheduler));
		assert_int_equal(contact_list_register(&list, &worker), i < CONTACT_WORKERS_MAX);
	}
	assert_int_equal(list.count, CONTACTS_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(large_cluster_repairs_and_expires_the_list_cheaply),
		cmocka_unit_test(new_scheduler_enters_a_full_list),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
