/* Keys and jobs that 0.2.0 stored for a local user, whom it knew only by a uid. */
#include "core/proto/credentials.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/job/spec/idempotency.h"
#include "test/unit/sched/director_talk.h"

#define KEY "k1"

struct user {
	uint32_t uid;
	const char *account;
};

static const struct user uid_only = {1501, ""}, alice = {1501, "alice"}, bob = {1502, "bob"};

static uint64_t submit_as(struct world *w, struct user user, const char *key, const char *program)
{
	const struct peer peer = {.id = world_id(0xcc), .link = 900};
	AUTO_BUFFER command = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER arguments = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	struct rpc_request request = {.method = RPC_SUBMIT, .uid = user.uid};
	struct submit_request submission = {0};
	const uint64_t id = ++w->request;

	assert_int_equal(string_array_encode(&program, 1, &command), OK);
	submission.spec.command = buffer_bytes(&command);
	snprintf(submission.key, sizeof(submission.key), "%s", key);
	assert_int_equal(submit_request_encode(&submission, &arguments), OK);
	request.arguments = buffer_bytes(&arguments);
	snprintf(request.account, sizeof(request.account), "%s", user.account);
	assert_int_equal(rpc_request_encode(&request, &body), OK);
	*answer_of(w, id) = (struct heard_answer){0};
	world_frame(w, w->leader, &peer, FRAME_REQUEST, id, &body);
	world_pump(w);
	return id;
}

static struct id job_of(struct world *w, struct user user, const char *key, const char *program)
{
	return submitted_id(w, submit_as(w, user, key, program));
}

static void expect_conflict(struct world *w, const char *program)
{
	const struct heard_answer *answer = answer_of(w, submit_as(w, alice, KEY, program));

	assert_int_equal(answer->code, EXIT_USAGE);
	assert_non_null(strstr(answer->why, "another job"));
}

static struct idempotency_record stored_key(struct world *w, const char *key)
{
	struct idempotency_record record;
	struct bytes value;

	assert_true(state_find(w->kv, state_key_idempotency(key), &value));
	assert_int_equal(idempotency_record_decode(value, &record), OK);
	return record;
}

/* Store a key in its first format, which has three fields. */
static void store_old_key(struct world *w, const char *name, struct idempotency_record record)
{
	const struct state_key key = state_key_idempotency(name);
	AUTO_BUFFER row = BUFFER_INIT(64);
	struct pack p;

	pack_init(&p, &row);
	pack_array(&p, 3);
	pack_id(&p, record.job);
	pack_u64(&p, record.digest);
	pack_u64(&p, record.expires_us);
	assert_int_equal(pack_err(&p), OK);
	assert_int_equal(kv_put(w->kv, state_key_bytes(&key), buffer_bytes(&row)), OK);
}

/* A submission without an account still stores the plain key, and a job with only a uid. */
static struct id store_plain_key(struct world *w, const char *program)
{
	const struct id job = job_of(w, uid_only, KEY, program);

	store_old_key(w, KEY, stored_key(w, KEY));
	return job;
}

/* 0.3.0 added the scoped key if the request differed from that of the plain one. */
static struct id store_scoped_key(struct world *w, const char *program)
{
	const struct idempotency_record plain = stored_key(w, KEY);
	const struct state_key plain_key = state_key_idempotency(KEY);
	char scoped[JOB_KEY_MAX + 1] = KEY;

	kv_delete(w->kv, state_key_bytes(&plain_key));
	const struct id job = job_of(w, alice, KEY, program);

	idempotency_key_scope(scoped, "account:alice");
	store_old_key(w, scoped, stored_key(w, scoped));
	store_old_key(w, KEY, plain);
	return job;
}

static void plain_key_stays_with_its_user(void **state)
{
	struct world *w = *state;
	const struct id first = store_plain_key(w, "true");

	assert_true(id_equal(job_of(w, alice, KEY, "true"), first));
	expect_conflict(w, "date");
}

static void plain_key_does_not_bind_another_user(void **state)
{
	struct world *w = *state;
	const struct id first = store_plain_key(w, "true");

	assert_false(id_equal(job_of(w, bob, KEY, "true"), first));
}

static void plain_and_scoped_key_each_keep_their_job(void **state)
{
	struct world *w = *state;
	const struct id first = store_plain_key(w, "true");
	const struct id second = store_scoped_key(w, "false");

	assert_true(id_equal(job_of(w, alice, KEY, "true"), first));
	assert_true(id_equal(job_of(w, alice, KEY, "false"), second));
	expect_conflict(w, "date");
}

/* On a worker with job_account = submitter. Without a ticket, the keeper runs the job isolated. */
static bool gets_launch_ticket(struct world *w, struct id id)
{
	static const struct credentials secure_mode = {.trust.mode = TRUST_SECURE,
						       .ca_secret = {1}};
	const struct worker_entry worker = {.id = world_id(1), .capabilities = EXEC_CAP_ACCOUNTS};
	struct director *d = w->director[w->leader];
	uint8_t storage[LAUNCH_TICKET_MAX];
	struct job job;

	assert_true(job_record_read(w->kv, id, &job));
	struct assignment assignment = {.attempt = {.job = id, .number = 1},
					.command = job.spec.command};

	d->config.credentials = &secure_mode;
	launch_tickets_attach(d, &worker, &job, &assignment, storage);
	d->config.credentials = NULL;
	return assignment.ticket.len > 0;
}

static void job_with_only_a_uid_stays_isolated(void **state)
{
	struct world *w = *state;
	const struct id earlier = job_of(w, uid_only, "", "true");
	const struct id later = job_of(w, alice, "", "true");
	char account[NAME_MAX_LEN + 1];

	assert_true(uid_record_read(w->kv, uid_only.uid, "", account));
	assert_false(gets_launch_ticket(w, earlier));
	assert_true(gets_launch_ticket(w, later));
}

static int open_world(void **state)
{
	*state = world_open(100);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(plain_key_stays_with_its_user),
		TEST(plain_key_does_not_bind_another_user),
		TEST(plain_and_scoped_key_each_keep_their_job),
		TEST(job_with_only_a_uid_stays_isolated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
