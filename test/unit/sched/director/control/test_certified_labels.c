/* Certified labels in the director: only an invite grants them, and placement trusts nothing else. */
#include <sodium.h>

#include "core/proto/credentials.h"
#include "sched/director/control/access/certified_labels.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/auth/certified_record.h"
#include "test/unit/sched/director_trace.h"

#define PAYMENTS "certified:tier:payments"
#define FORGED   "tier=payments," PAYMENTS "=,certified:tier=payments,\"certified:tier\"=payments"

static const struct credentials secure_mode = {.trust.mode = TRUST_SECURE};

static void make_secure(struct world *w)
{
	assert_int_equal(kv_put(w->kv, state_key_prefix(STATE_TRUST), BYTES("bundle")), OK);
	for (int i = 0; i < DIRECTORS; i++)
		w->director[i]->config.credentials = &secure_mode;
}

static struct world *secure_world(void **state)
{
	struct world *w = empty_world(state);

	make_secure(w);
	return w;
}

/* Returns the error, or "". Each text of labels stands for one reusable invite. */
static const char *call_invite(struct world *w, uint8_t method, const char *labels, struct id node)
{
	struct invite_request request = {.roles = ROLE_WORKER, .node = node};
	struct buffer body;

	crypto_generichash(request.hash.b, sizeof(request.hash.b), (const uint8_t *)labels,
			   strlen(labels), NULL, 0);
	if (method == RPC_INVITE_CREATE)
		snprintf(request.labels, sizeof(request.labels), "%s", labels);
	else
		strcpy(request.labels, "tier=payments"); /* a redemption cannot choose them */
	buffer_init(&body, FRAME_MAX);
	const struct heard_answer *answer =
		answer_of(w, ask(w, method, 0, invite_request_encode(&request, &body), &body));

	assert_true(answer->came);
	return answer->why;
}

static const char *enrol(struct world *w, const char *name, const char *labels)
{
	assert_string_equal(call_invite(w, RPC_INVITE_CREATE, labels, id_none), "");
	return call_invite(w, RPC_INVITE_REDEEM, labels, w->worker[worker_index(name)].id);
}

/* Every worker uses the same name. */
static void start_worker(struct world *w, const char *name, const char *own_labels)
{
	struct node_info info = {
		.id = w->worker[worker_index(name)].id, .roles = ROLE_WORKER, .name = "vault"};
	const struct notification alive = {
		.kind = NOTIFY_MEMBER,
		.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &info}};

	snprintf(info.labels, sizeof(info.labels), "%s", own_labels);
	for (int i = 0; i < DIRECTORS; i++)
		if (w->director[i])
			world_tell(w, i, &alive);
	connect_worker(w, name);
}

static uint64_t request_job(struct world *w, const char *constraint, const char *group)
{
	struct submit_request request = {0};
	struct buffer command, constraints, body;

	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&constraints, JOB_TEXT_MAX);
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(string_array_encode((const char *[]){"true"}, 1, &command), OK);
	if (constraint)
		assert_int_equal(string_array_encode(&constraint, 1, &constraints), OK);
	request.spec.command = buffer_bytes(&command);
	request.spec.constraints = buffer_bytes(&constraints);
	snprintf(request.spec.group, sizeof(request.spec.group), "%s", group);
	const uint64_t number =
		ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body);

	buffer_fini(&command);
	buffer_fini(&constraints);
	return number;
}

static void submit_on(struct world *w, const char *constraint, const char *group)
{
	const struct id job = submitted_id(w, request_job(w, constraint, group));

	trace.job[trace.job_count++] = job;
	advance(w, SECOND);
}

static const char *set_safe_group(struct world *w, const char *constraint)
{
	struct group_set_request request = {.name = "safe", .fields = GROUP_FIELDS_ALL};
	struct buffer constraints, record, body;

	buffer_init(&constraints, JOB_TEXT_MAX);
	buffer_init(&record, JOB_TEXT_MAX);
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(string_array_encode(&constraint, 1, &constraints), OK);
	const struct group_record group = {.constraints = buffer_bytes(&constraints)};

	assert_int_equal(group_record_encode(&group, &record), OK);
	request.record = buffer_bytes(&record);
	const uint64_t number =
		ask(w, RPC_GROUP_SET, 0, group_set_request_encode(&request, &body), &body);

	buffer_fini(&constraints);
	buffer_fini(&record);
	return answer_of(w, number)->why;
}

static void forget_trace(struct world *w)
{
	trace_changes(w);
	trace.text[0] = '\0';
}

#define assert_contains(text, part) assert_non_null(strstr(text, part))

static void own_labels_attract_no_certified_job(void **state)
{
	struct world *w = secure_world(state);

	assert_string_equal(enrol(w, "w1", ""), "");
	assert_string_equal(enrol(w, "w2", "tier=payments2,old_tier=payments"), "");
	start_worker(w, "w1", FORGED);
	start_worker(w, "w2", FORGED);
	assert_string_equal(set_safe_group(w, PAYMENTS), "");
	forget_trace(w);
	submit_on(w, PAYMENTS, "");
	submit_on(w, NULL, "safe");
	expect_trace(w, "job 1 queued", "job 2 queued");

	assert_string_equal(enrol(w, "w3", "zone=eu,tier=payments"), "");
	start_worker(w, "w3", "tier=test,certified:tier=test");
	forget_trace(w);
	exit_job(w, 1, "w3", 0);
	exit_job(w, 2, "w3", 0);
	expect_trace(w, "job 1 done", "job 2 done");
}

/* Released versions allow any label name, so a constraint with `=` keeps its meaning. */
static void ordinary_label_may_have_the_prefix(void **state)
{
	struct world *w = secure_world(state);

	assert_string_equal(enrol(w, "w1", "tier=payments"), "");
	start_worker(w, "w1", "");
	forget_trace(w);
	submit_on(w, "certified:tier=payments", "");
	expect_trace(w, "job 1 queued");

	start_worker(w, "w2", FORGED);
	forget_trace(w);
	exit_job(w, 1, "w2", 0);
	expect_trace(w, "job 1 done");
}

static void negative_constraint_ignores_own_labels(void **state)
{
	struct world *w = secure_world(state);

	assert_string_equal(enrol(w, "w1", "tier=payments"), "");
	start_worker(w, "w1", "certified:tier=test,not-certified:tier=payments");
	forget_trace(w);
	submit_on(w, "not-" PAYMENTS, "");
	expect_trace(w, "job 1 queued");

	start_worker(w, "w2", FORGED);
	forget_trace(w);
	exit_job(w, 1, "w2", 0);
	expect_trace(w, "job 1 done");
}

static void waiting_job_starts_when_its_worker_is_certified(void **state)
{
	struct world *w = secure_world(state);

	start_worker(w, "w1", "");
	submit_on(w, PAYMENTS, "");
	forget_trace(w);
	assert_string_equal(enrol(w, "w1", "tier=payments"), "");
	advance(w, SECOND);
	expect_trace(w, "job 1 executing on w1, attempt 1");
}

static void labels_outlast_rejoining_removal_and_failover(void **state)
{
	struct world *w = secure_world(state);

	assert_string_equal(enrol(w, "w1", "tier=payments"), "");
	start_worker(w, "w1", "");
	assert_contains(enrol(w, "w1", "tier=test"), "already has other certified labels");
	assert_string_equal(enrol(w, "w1", ""), "");
	disconnect(w, "w1");
	world_member(w, 0, MEMBER_LEFT);
	assert_string_equal(decide(w, "remove", "w0")->why, "");
	assert_null(worker_table_find(&w->director[w->leader]->workers, w->worker[0].id));
	world_fail_over(w);
	start_worker(w, "w1", "");
	submit_on(w, PAYMENTS, "");
	forget_trace(w);
	exit_job(w, 1, "w1", 0);
	expect_trace(w, "job 1 done");
}

static void expect_all_refused(struct world *w, const char *reason)
{
	assert_contains(call_invite(w, RPC_INVITE_CREATE, "tier=payments", id_none), reason);
	assert_contains(answer_of(w, request_job(w, PAYMENTS, ""))->why, reason);
	assert_contains(set_safe_group(w, "not-" PAYMENTS), reason);
}

static void shared_key_mode_refuses(void **state)
{
	expect_all_refused(empty_world(state), "need secure mode");
}

static void malformed_input_is_refused(void **state)
{
	static const char *const constraints[] = {" certified:tier:a", "certified:tier",
						  "certified:tier:", "certified::a",
						  "certified:a:b:c"};
	static const char *const labels[] = {"tier", "tier=", "=a", "a=b c", "a=b,,c=d", "a:b=c"};
	struct world *w = secure_world(state);

	for (size_t i = 0; i < sizeof(constraints) / sizeof(*constraints); i++) {
		assert_contains(answer_of(w, request_job(w, constraints[i], ""))->why,
				"write certified:KEY:VALUE");
		assert_contains(set_safe_group(w, constraints[i]), "write certified:KEY:VALUE");
	}
	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++)
		assert_contains(call_invite(w, RPC_INVITE_CREATE, labels[i], id_none), "KEY=VALUE");
	assert_contains(call_invite(w, RPC_INVITE_CREATE, "a=1,b=1,a=2", id_none), "same key");
}

static struct id absent_node(uint32_t number)
{
	struct id id = {{0xee}};

	put_u32(id.b + 1, number);
	return id;
}

static void limit_drops_oldest_absent_node(void **state)
{
	struct world *w = secure_world(state);
	struct certified_record record = {.labels = "tier=payments"};
	struct buffer value;

	start_worker(w, "w1", "");
	buffer_init(&value, FRAME_MAX);
	for (uint32_t i = 0; i < CERTIFIED_NODES_MAX; i++) {
		const struct state_key key =
			state_key_certified(i ? absent_node(i) : w->worker[0].id);

		record.certified_us = i;
		buffer_clear(&value);
		assert_int_equal(certified_record_encode(&record, &value), OK);
		assert_int_equal(kv_put(w->kv, state_key_bytes(&key), buffer_bytes(&value)), OK);
	}
	buffer_fini(&value);
	assert_string_equal(enrol(w, "w2", "tier=payments"), "");
	assert_true(certified_record_read(w->kv, w->worker[0].id, &record));
	assert_true(certified_record_read(w->kv, w->worker[1].id, &record));
	assert_false(certified_record_read(w->kv, absent_node(1), &record));
	assert_true(certified_record_read(w->kv, absent_node(2), &record));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(own_labels_attract_no_certified_job),
		trace_test(ordinary_label_may_have_the_prefix),
		trace_test(negative_constraint_ignores_own_labels),
		trace_test(waiting_job_starts_when_its_worker_is_certified),
		trace_test(labels_outlast_rejoining_removal_and_failover),
		trace_test(shared_key_mode_refuses),
		trace_test(malformed_input_is_refused),
		trace_test(limit_drops_oldest_absent_node),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
