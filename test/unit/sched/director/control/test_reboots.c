/* What a reboot waits for, and what it leaves of an admin's drain. */
#include "core/proto/credentials.h"
#include "sched/director/control/context.h"
#include "sched/shared/api/reboots.h"
#include "sched/shared/api/workers.h"
#include "test/unit/sched/director_talk.h"

#define ADMIN_UID       1234u
#define OTHER_ADMIN_UID 1235u

static const struct credentials secure_mode = {.trust.mode = TRUST_SECURE, .ca_secret = {1}};
static enum copy_state copy_outcome;

static struct copy_outcome copy(void *context, const struct copy_task *task)
{
	(void)context;
	return (struct copy_outcome){.state = copy_outcome,
				     .reads_worker = true,
				     .blob = {.size = 2000, .uid = task->uid}};
}

static void pass_seconds(struct world *w, uint32_t seconds)
{
	struct outbox *outbox = outbox_open();

	for (uint32_t i = 0; i < seconds; i++) {
		director_copy_results(w->director[w->leader], w->now_us, w->wall_us, copy, NULL,
				      outbox);
		w->now_us += SECOND;
		w->wall_us += SECOND;
		fake_ask(w, &w->worker[0]);
		world_pump(w);
	}
	outbox_close(outbox);
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);

	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	for (int i = 0; i < WORKERS; i++) {
		w->worker[i].can_hold = EXEC_CAP_FILES | EXEC_CAP_REBOOT;
		w->worker[i].machine_boot[0] = (uint8_t)(i + 1);
	}
	world_connect(w, 0);
	copy_outcome = COPY_REPLICATED;
	pass_seconds(w, 2);
	for (int i = 0; i < DIRECTORS; i++)
		w->director[i]->config.credentials = &secure_mode;
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static const struct worker_entry *first_worker(const struct world *w)
{
	return worker_table_find(&w->director[w->leader]->workers, w->worker[0].id);
}

static void expect_state(struct world *w, const char *state)
{
	pass_seconds(w, 3);
	assert_string_equal(reboot_state_names[first_worker(w)->reboot.state], state);
}

/* Returns the error, or "". */
static const char *request_reboot(struct world *w, enum reboot_then then)
{
	const struct reboot_request request = {
		.nodes = BYTES("\x90"),
		.options = {.parallel = 1, .timeout_s = 900, .then = then, .reason = "kernel"}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	return answer_of(w, ask(w, RPC_REBOOT, ADMIN_UID, reboot_request_encode(&request, &body),
				&body))
		->why;
}

static void drain(struct world *w)
{
	struct worker_admin_request request = {.action = WORKER_ACTION_DRAIN, .reason = "fan"};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	id_format(w->worker[0].id, request.node);
	(void)ask(w, RPC_WORKER_ADMIN, OTHER_ADMIN_UID,
		  worker_admin_request_encode(&request, &body), &body);
	assert_true(worker_entry_is_draining(first_worker(w)));
}

static void boot(struct world *w)
{
	world_cut(w, 0);
	w->worker[0].boot++;
	w->worker[0].machine_boot[1]++;
	world_connect(w, 0);
}

static struct id submit_job(struct world *w, struct job_spec spec)
{
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	spec.command = BYTES("\x91\xa4true");
	const struct id job = submitted_id(
		w,
		ask(w, RPC_SUBMIT, 1000,
		    submit_request_encode(&(struct submit_request){.spec = spec}, &body), &body));

	pass_seconds(w, 1);
	return job;
}

/* The worker drains, and then its last job ends with a result that a waiting job needs. */
static void drain_with_needed_result(struct world *w)
{
	const struct id job =
		submit_job(w, (struct job_spec){.exec_options.files.download = BYTES("f\n")});
	char input[ID_TEXT_LEN + 2];

	snprintf(input, sizeof(input), "%s\n", id_text(job).s);
	(void)submit_job(w, (struct job_spec){.constraints = BYTES("\x91\xa3k=v"),
					      .exec_options.files.inputs.text = bytes_str(input)});
	assert_string_equal(request_reboot(w, REBOOT_THEN_KEEP), "");
	expect_state(w, "draining");
	end_job(w, 0, job, 0);
}

static void reboot_waits_for_the_copy_of_a_result(void **state)
{
	struct world *w = *state;

	copy_outcome = COPY_PENDING;
	drain_with_needed_result(w);
	expect_state(w, "draining");
	copy_outcome = COPY_REPLICATED;
	expect_state(w, "restarting");
}

static void worker_with_the_only_copy_of_an_input_stays_in_service(void **state)
{
	struct world *w = *state;

	copy_outcome = COPY_NO_QUOTA;
	drain_with_needed_result(w);
	for (int i = 0; i < 100; i++)
		expect_state(w, "queued");
	copy_outcome = COPY_REPLICATED;
	pass_seconds(w, 180);
	expect_state(w, "restarting");
}

static void then_enable_ends_only_an_earlier_drain(void **state)
{
	struct world *w = *state;

	assert_string_equal(request_reboot(w, REBOOT_THEN_ENABLE), "");
	expect_state(w, "restarting");
	drain(w);
	boot(w);
	expect_state(w, "done");
	assert_true(worker_entry_is_draining(first_worker(w)));

	assert_string_equal(request_reboot(w, REBOOT_THEN_ENABLE), "");
	expect_state(w, "restarting");
	boot(w);
	expect_state(w, "done");
	assert_false(worker_entry_is_draining(first_worker(w)));
}

static void then_disable_names_the_admin_who_asked(void **state)
{
	struct world *w = *state;

	assert_string_equal(request_reboot(w, REBOOT_THEN_DISABLE), "");
	expect_state(w, "restarting");
	world_lead(w, 1);
	boot(w);
	expect_state(w, "done");
	assert_true(worker_entry_is_disabled(first_worker(w)));
	assert_int_equal(first_worker(w)->admin.author.uid, ADMIN_UID);
	assert_string_equal(first_worker(w)->admin.reason, "kernel");
}

static void request_after_the_boot_needs_another_boot(void **state)
{
	struct world *w = *state;

	assert_string_equal(request_reboot(w, REBOOT_THEN_KEEP), "");
	expect_state(w, "restarting");
	const uint64_t serial = first_worker(w)->reboot.since_us;

	assert_string_equal(request_reboot(w, REBOOT_THEN_KEEP), "");
	assert_int_equal(first_worker(w)->reboot.since_us, serial);
	boot(w); /* the director has not looked yet whether it is healthy */
	assert_string_equal(request_reboot(w, REBOOT_THEN_KEEP), "");
	assert_int_not_equal(first_worker(w)->reboot.since_us, serial);
	expect_state(w, "restarting");
	boot(w);
	expect_state(w, "done");
}

static void machine_with_two_nodes_is_refused(void **state)
{
	struct world *w = *state;

	w->worker[1].machine_boot[0] = w->worker[0].machine_boot[0];
	world_connect(w, 1);
	assert_non_null(strstr(request_reboot(w, REBOOT_THEN_KEEP), "shares its machine"));
	expect_state(w, "none");
}

static void tell_name(struct world *w, int i, enum member_state state)
{
	const struct node_info info = {.id = w->worker[i].id, .roles = ROLE_WORKER, .name = "w"};
	const struct notification change = {
		.kind = NOTIFY_MEMBER, .member = {.view = VIEW_ALL, .state = state, .info = &info}};

	world_tell(w, w->leader, &change);
	world_pump(w);
}

static void all_leaves_out_the_previous_node_of_a_reinstalled_machine(void **state)
{
	struct world *w = *state;

	world_connect(w, 1);
	world_cut(w, 1);
	tell_name(w, 1, MEMBER_DEAD);
	assert_non_null(strstr(request_reboot(w, REBOOT_THEN_KEEP), "w is not connected"));
	tell_name(w, 0, MEMBER_ALIVE);
	assert_string_equal(request_reboot(w, REBOOT_THEN_KEEP), "");
	expect_state(w, "restarting");
}

#define world_test(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		world_test(reboot_waits_for_the_copy_of_a_result),
		world_test(worker_with_the_only_copy_of_an_input_stays_in_service),
		world_test(then_enable_ends_only_an_earlier_drain),
		world_test(then_disable_names_the_admin_who_asked),
		world_test(request_after_the_boot_needs_another_boot),
		world_test(machine_with_two_nodes_is_refused),
		world_test(all_leaves_out_the_previous_node_of_a_reinstalled_machine),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
