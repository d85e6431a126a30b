/* Whose services and jobs count as an admin's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <sodium.h>

#include "core/proto/credentials.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/records.h"
#include "sched/shared/job/file/service.h"

#define PASSWORD_HASH                                                                              \
	"$argon2id$v=19$m=19456,t=2,p=1$aAAAAAAAAAAAAAAAAAAAAA$"                                   \
	"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

#define PUT(key, encode, record)                                                                   \
	do {                                                                                       \
		AUTO_BUFFER value = BUFFER_INIT(JOB_RECORD_MAX);                                   \
                                                                                                   \
		assert_int_equal(encode(record, &value), OK);                                      \
		put(key, buffer_bytes(&value));                                                    \
	} while (false)

static struct director d;
static struct kv *map;

static void put(struct state_key key, struct bytes value)
{
	assert_int_equal(kv_put(map, state_key_bytes(&key), value), OK);
}

static int start_with_admin_ann(void **state)
{
	static const struct credentials secure_mode = {.trust.mode = TRUST_SECURE,
						       .ca_secret = {1}};
	const struct user_record admin = {.role = ACCESS_ADMIN, .password_hash = PASSWORD_HASH};

	(void)state;
	d.map = map = kv_open(JOB_RECORD_MAX);
	d.config.credentials = &secure_mode;
	buffer_init(&d.scratch.body, FRAME_MAX);
	PUT(state_key_named(STATE_USER, "ann"), user_record_encode, &admin);
	return 0;
}

static int finish(void **state)
{
	(void)state;
	buffer_fini(&d.scratch.body);
	kv_close(map);
	return 0;
}

static void give_the_name_to_a_new_admin(void)
{
	const struct link_record retired = {.unlinks = 1};

	PUT(link_record_key("ann"), link_record_encode, &retired);
}

static void link_ann(void)
{
	const struct link_record link = {.account = "anna"};

	put(uid_record_key(principal_uid("ann"), "ann"), BYTES("anna"));
	PUT(link_record_key("ann"), link_record_encode, &link);
}

static void ann_stores_service(void)
{
	const struct service_record service = {.uid = login_principal(map, "ann").uid,
					       .owner = "ann",
					       .text = BYTES("[job]\nrun = true\n")};

	PUT(state_key_named(STATE_SERVICE, "report"), service_record_encode, &service);
}

static bool bob_may_run_service(void)
{
	return launch_tickets_trust_service(&d, "report", "account:bob");
}

static struct job root_job_of_ann(void)
{
	return (struct job){.uid = login_principal(map, "ann").uid,
			    .owner = "ann",
			    .spec = {.command = BYTES("\x91\xa4true"), .user = "root"}};
}

static bool gets_ticket(const struct job *job)
{
	const struct worker_entry worker = {.id = {{1}}, .capabilities = EXEC_CAP_ROOT};
	struct assignment assignment = {.attempt = {.job = {{2}}, .number = 1},
					.command = job->spec.command};
	uint8_t storage[LAUNCH_TICKET_MAX];

	launch_tickets_attach(&d, &worker, job, &assignment, storage);
	return assignment.ticket.len > 0;
}

static void removed_users_service_is_not_a_later_admins(void **state)
{
	(void)state;
	ann_stores_service();
	assert_true(bob_may_run_service());
	give_the_name_to_a_new_admin();
	assert_false(bob_may_run_service());
	ann_stores_service();
	assert_true(bob_may_run_service());
}

static void removed_users_job_is_not_a_later_admins(void **state)
{
	const struct job earlier = root_job_of_ann();

	(void)state;
	assert_true(gets_ticket(&earlier));
	give_the_name_to_a_new_admin();
	const struct job later = root_job_of_ann();

	assert_false(gets_ticket(&earlier));
	assert_true(gets_ticket(&later));
}

static void link_keeps_an_admins_rights(void **state)
{
	const struct job job = root_job_of_ann();

	(void)state;
	ann_stores_service();
	link_ann();
	assert_true(bob_may_run_service());
	assert_true(gets_ticket(&job));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start_with_admin_ann, finish)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(removed_users_service_is_not_a_later_admins),
		TEST(removed_users_job_is_not_a_later_admins),
		TEST(link_keeps_an_admins_rights),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
