/* A director and groups of workers: where jobs go, who waits for what, over a change of director too. */
#include "sched/director/model/worker_group.h"
#include "sched/shared/state/schema_version.h"
#include "test/unit/sched/director_talk.h"

/* What gossip says of worker `i`, called w`i`. */
static void tell_labels(struct world *w, int i, const char *labels)
{
	struct node_info facts = {.id = w->worker[i].id, .roles = ROLE_WORKER};
	struct notification t = {
		.kind = NOTIFY_MEMBER,
		.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &facts}};

	snprintf(facts.name, sizeof(facts.name), "w%d", i);
	snprintf(facts.labels, sizeof(facts.labels), "%s", labels);
	for (int d = 0; d < DIRECTORS; d++)
		world_tell(w, d, &t);
	world_pump(w);
}

/* Three workers, one slot each unless said otherwise: w0 and w1 with disk=ssd, w2 with disk=hdd. */
static struct world *world_of(uint32_t slots)
{
	struct world *w = world_open(1000);

	for (int i = 0; i < WORKERS; i++) {
		w->worker[i].slots = slots;
		tell_labels(w, i, i < 2 ? "disk=ssd" : "disk=hdd");
		world_connect(w, i);
	}
	return w;
}

struct asked {
	const char *on, *group, *affinity;
	uint32_t uid, priority;
};

static uint64_t ask_for(struct world *w, uint8_t verb, struct asked a)
{
	const char *argv[] = {"true"};
	struct buffer command, on, b;
	struct submit_request s = {.spec = {.priority = a.priority}};
	uint64_t request;
	enum err err;

	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&on, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	assert_int_equal(string_array_encode(&a.on, a.on != NULL, &on), OK);
	s.spec.command = buffer_bytes(&command);
	s.spec.constraints = a.on ? buffer_bytes(&on) : (struct bytes){0};
	snprintf(s.spec.group, sizeof(s.spec.group), "%s", a.group ? a.group : "");
	snprintf(s.spec.affinity, sizeof(s.spec.affinity), "%s", a.affinity ? a.affinity : "");
	err = submit_request_encode(&s, &b);
	request = ask(w, verb, a.uid, err, &b);
	buffer_fini(&command);
	buffer_fini(&on);
	return request;
}

static struct id submit_for(struct world *w, struct asked a)
{
	return submitted_id(w, ask_for(w, RPC_SUBMIT, a));
}

static int runs_on(struct world *w, struct id job)
{
	struct job_status n = look(w, job);

	for (int i = 0; i < WORKERS; i++)
		if (n.state == JOB_EXECUTING && id_equal(n.worker, w->worker[i].id))
			return i;
	return -1;
}

/* Each ends before the next is handed in; who ran them, in a row. */
static const char *one_by_one(struct world *w, struct asked a, uint32_t count)
{
	static char text[32];

	text[0] = '\0';
	for (uint32_t i = 0; i < count; i++) {
		struct id job = submit_for(w, a);
		int who = runs_on(w, job);

		snprintf(text + i, sizeof(text) - i, "%c", who < 0 ? '-' : 'A' + who);
		if (who >= 0)
			end_job(w, who, job, 0);
	}
	return text;
}

static void what_is_not_said_of_a_group_stays_as_it_is(void **state)
{
	struct asked build = {.group = "build"};
	struct world *w = world_of(2);
	struct heard_answer *a;

	(void)state;
	set_group(w, "build", POLICY_ROUND_ROBIN, "w2,w0", 0);
	change_group(w, "build", POLICY_ROUND_ROBIN, "", 1, GROUP_FIELD_MAX_ACTIVE);
	assert_string_equal(one_by_one(w, build, 4), "CACA");
	submit_for(w, build);
	assert_int_equal(runs_on(w, submit_for(w, build)), -1);
	change_group(w, "build", POLICY_ROUND_ROBIN, "w1", 0, GROUP_FIELD_MEMBERS);
	assert_int_equal(runs_on(w, submit_for(w, build)), -1); /* one at a time, as before */
	a = change_group(w, "build", POLICY_FIXED_PRIORITY, "", 0, GROUP_FIELD_POLICY);
	assert_int_equal(a->code, EXIT_USAGE);
	set_group(w, "build", POLICY_FIXED_PRIORITY, "w1,w0", 0);
	a = change_group(w, "build", POLICY_ROUND_ROBIN, "w0,w1", 0, GROUP_FIELD_MEMBERS);
	assert_int_equal(a->code, EXIT_USAGE);
	a = change_group(w, "build", POLICY_ROUND_ROBIN, "", 9, GROUP_FIELD_MAX_ACTIVE);
	assert_int_equal(a->code, EXIT_OK);
	world_close(w);
}

static void a_job_of_a_group_that_there_is_not_is_refused(void **state)
{
	struct world *w = world_of(1);
	struct heard_answer *a;

	(void)state;
	a = answer_of(w, ask_for(w, RPC_SUBMIT, (struct asked){.group = "build"}));
	assert_int_equal(a->code, EXIT_USAGE);
	assert_string_equal(a->why, "there is no group build: see `witan group list`");
	assert_int_equal(answer_of(w, ask_for(w, RPC_PLAN, (struct asked){.group = "g"}))->code,
			 EXIT_USAGE);
	world_close(w);
}

static void turns_go_on_where_they_were_under_another_director(void **state)
{
	struct asked any = {0}, build = {.group = "build"};
	struct world *w = world_of(2);

	(void)state;
	set_group(w, "build", POLICY_ROUND_ROBIN, "w2,w0,w1", 0);
	assert_string_equal(one_by_one(w, any, 5), "ABCAB");
	assert_string_equal(one_by_one(w, build, 4), "CABC");
	world_fail_over(w);
	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i);
	assert_string_equal(one_by_one(w, any, 4), "CABC");
	assert_string_equal(one_by_one(w, build, 4), "ABCA");
	world_close(w);
}

/* Its own older batches, still on their way back, do not turn it back. */
static void turns_hold_while_the_store_is_slow(void **state)
{
	struct world *w = world_of(8);
	uint64_t request[6];
	char order[7] = "";

	(void)state;
	w->store = STORE_SLOW;
	for (int i = 0; i < 3; i++)
		request[i] = ask_for(w, RPC_SUBMIT, (struct asked){0});
	world_release(w, STORE_GOOD);
	for (int i = 3; i < 6; i++)
		request[i] = ask_for(w, RPC_SUBMIT, (struct asked){0});
	for (int i = 0; i < 6; i++)
		order[i] = (char)('A' + runs_on(w, submitted_id(w, request[i])));
	assert_string_equal(order, "ABCABC");
	world_close(w);
}

static void the_next_one_takes_over_and_gives_back(void **state)
{
	struct world *w = world_of(1);
	struct asked a = {.group = "g"};

	(void)state;
	set_group(w, "g", POLICY_FIXED_PRIORITY, "w1,w2", 0);
	assert_string_equal(one_by_one(w, a, 2), "BB");
	world_cut(w, 1);
	assert_string_equal(one_by_one(w, a, 2), "CC");
	world_connect(w, 1);
	assert_string_equal(one_by_one(w, a, 2), "BB");
	world_close(w);
}

static void who_waits_for_what_nobody_has_holds_up_nobody_and_runs_when_it_comes(void **state)
{
	struct world *w = world_of(1);
	struct id stuck, job;

	(void)state;
	stuck = submit_for(w, (struct asked){.on = "disk=nvme", .priority = 9});
	assert_string_equal(look(w, stuck).reason, "no worker has disk=nvme; seen: ssd, hdd");
	assert_string_equal(one_by_one(w, (struct asked){0}, 4), "ABCA");
	job = submit_for(w, (struct asked){.on = "disk!=ssd"});
	assert_int_equal(runs_on(w, job), 2);
	tell_labels(w, 1, "disk=nvme");
	assert_int_equal(runs_on(w, stuck), 1);
	world_close(w);
}

/* A worker that was busy, then free: whoever was passed over for it comes to it. */
static void who_found_all_full_gets_the_first_that_is_free(void **state)
{
	struct world *w = world_of(1);
	struct id ssd[3], hdd;

	(void)state;
	for (int i = 0; i < 3; i++)
		ssd[i] = submit_for(w, (struct asked){.on = "disk=ssd"});
	assert_string_equal(look(w, ssd[2]).reason,
			    "every eligible worker is full: 2 of 2 slots used");
	hdd = submit_for(w, (struct asked){0}); /* the third is still free for others */
	assert_int_equal(runs_on(w, hdd), 2);
	end_job(w, 2, hdd, 0);
	assert_int_equal(runs_on(w, ssd[2]), -1);
	end_job(w, runs_on(w, ssd[1]), ssd[1], 0);
	assert_true(runs_on(w, ssd[2]) >= 0);
	world_close(w);
}

static void beyond_its_limit_a_groups_jobs_wait_and_others_do_not(void **state)
{
	struct world *w = world_of(4);
	struct id job[3], other;

	(void)state;
	set_group(w, "g", POLICY_ROUND_ROBIN, "w0,w1,w2", 2);
	for (int i = 0; i < 3; i++)
		job[i] = submit_for(w, (struct asked){.group = "g"});
	assert_string_equal(look(w, job[2]).reason, "group g is at its limit of active jobs: 2");
	other = submit_for(w, (struct asked){0});
	assert_true(runs_on(w, other) >= 0);
	end_job(w, runs_on(w, job[0]), job[0], 0);
	assert_true(runs_on(w, job[2]) >= 0);

	set_group(w, "all", POLICY_ROUND_ROBIN, "", 3);
	job[0] = submit_for(w, (struct asked){0});
	assert_string_equal(look(w, job[0]).reason,
			    "the cluster is at its limit of active jobs: 3");
	set_group(w, "all", POLICY_ROUND_ROBIN, "", 4);
	assert_true(runs_on(w, job[0]) >= 0);
	world_close(w);
}

static void two_submitters_take_turns(void **state)
{
	struct world *w = world_of(1);
	struct id job[8];
	uint32_t next = 0;

	(void)state;
	set_group(w, "all", POLICY_ROUND_ROBIN, "", 1);
	for (uint32_t i = 0; i < 8; i++)
		job[i] = submit_for(w, (struct asked){.uid = i < 6 ? 1 : 2});
	/* 0 runs; then by turns, each one's oldest first. */
	static const uint32_t order[] = {0, 1, 6, 2, 7, 3, 4, 5};
	for (; next < 8; next++) {
		int who = runs_on(w, job[order[next]]);

		assert_true(who >= 0);
		end_job(w, who, job[order[next]], 0);
	}
	world_close(w);
}

static bool says(const struct heard_answer *a, const char *text)
{
	return memmem(a->body, a->len, text, strlen(text)) != NULL;
}

static void plan_and_why_say_what_then_happens(void **state)
{
	struct world *w = world_of(1);
	struct heard_answer *a;
	struct id job;

	(void)state;
	a = answer_of(w, ask_for(w, RPC_PLAN, (struct asked){.on = "disk=hdd"}));
	assert_int_equal(a->code, EXIT_OK);
	assert_true(says(a, "it would run on w2"));
	assert_true(says(a, "disk is ssd"));
	job = submit_for(w, (struct asked){.on = "disk=hdd"});
	assert_int_equal(runs_on(w, job), 2);
	a = answer_of(w, by_prefix(w, RPC_JOB_EXPLAIN, id_text(job).s));
	assert_true(says(a, "it is executing on w2, attempt 1"));
	job = submit_for(w, (struct asked){.on = "disk=hdd"});
	a = answer_of(w, by_prefix(w, RPC_JOB_EXPLAIN, id_text(job).s));
	assert_true(says(a, "it is queued: every eligible worker is full: 1 of 1 slots used"));
	assert_true(says(a, "disk is ssd"));
	world_close(w);
}

static void each_question_has_its_own_reason(void **state)
{
	struct world *w = world_of(1);
	char on[32], why[64];

	(void)state;
	for (int i = 0; i < 50; i++) {
		snprintf(on, sizeof(on), "disk=%d", i);
		snprintf(why, sizeof(why), "it would wait: no worker has %s", on);
		assert_true(
			says(answer_of(w, ask_for(w, RPC_PLAN, (struct asked){.on = on})), why));
	}
	world_close(w);
}

static uint8_t update_group(struct world *w, const struct group_record *record, uint32_t fields)
{
	struct group_set_request args = {.name = "big", .fields = fields};
	struct buffer encoded, body;
	uint64_t request;

	buffer_init(&encoded, JOB_TEXT_MAX);
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(group_record_encode(record, &encoded), OK);
	args.record = buffer_bytes(&encoded);
	request = ask(w, RPC_GROUP_SET, 0, group_set_request_encode(&args, &body), &body);
	buffer_fini(&encoded);
	assert_true(answer_of(w, request)->came);
	return answer_of(w, request)->code;
}

static void partial_update_beyond_the_record_limit_is_refused(void **state)
{
	/* With 8 bytes of framing, this constraint makes the record exactly JOB_TEXT_MAX long. */
	static char text[JOB_TEXT_MAX - 8 + 1];
	const char *constraint = text;
	struct world *w = world_of(1);
	struct group_record record = {0};
	struct buffer constraints;

	(void)state;
	memset(text, 'a', sizeof(text) - 1);
	text[1] = '=';
	buffer_init(&constraints, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(&constraint, 1, &constraints), OK);
	record.constraints = buffer_bytes(&constraints);
	assert_int_equal(update_group(w, &record, GROUP_FIELDS_ALL), EXIT_OK);

	record = (struct group_record){.max_active = 128}; /* one byte longer than 0 */
	assert_int_equal(update_group(w, &record, GROUP_FIELD_MAX_ACTIVE), EXIT_USAGE);
	record.max_active = 127;
	assert_int_equal(update_group(w, &record, GROUP_FIELD_MAX_ACTIVE), EXIT_OK);
	buffer_fini(&constraints);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_not_said_of_a_group_stays_as_it_is),
		cmocka_unit_test(a_job_of_a_group_that_there_is_not_is_refused),
		cmocka_unit_test(turns_go_on_where_they_were_under_another_director),
		cmocka_unit_test(turns_hold_while_the_store_is_slow),
		cmocka_unit_test(the_next_one_takes_over_and_gives_back),
		cmocka_unit_test(
			who_waits_for_what_nobody_has_holds_up_nobody_and_runs_when_it_comes),
		cmocka_unit_test(who_found_all_full_gets_the_first_that_is_free),
		cmocka_unit_test(beyond_its_limit_a_groups_jobs_wait_and_others_do_not),
		cmocka_unit_test(two_submitters_take_turns),
		cmocka_unit_test(each_question_has_its_own_reason),
		cmocka_unit_test(plan_and_why_say_what_then_happens),
		cmocka_unit_test(partial_update_beyond_the_record_limit_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
