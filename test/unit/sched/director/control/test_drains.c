/* An admin's drain stays with the machine's name until `node enable`. */
#include "core/base/rng.h"
#include "sched/director/control/workers/drains.h"
#include "sched/shared/api/workers.h"
#include "test/unit/sched/director_trace.h"

#define EXPIRY_S  30u
#define ADMIN_UID 1234u
#define NAME      "node7"

static void tell_named_member(struct world *w, int i, enum member_state state, const char *name)
{
	struct node_info info = {.id = w->worker[i].id, .roles = ROLE_WORKER};
	const struct notification change = {
		.kind = NOTIFY_MEMBER, .member = {.view = VIEW_ALL, .state = state, .info = &info}};

	snprintf(info.name, sizeof(info.name), "%s", name);
	for (int k = 0; k < DIRECTORS; k++)
		world_tell(w, k, &change);
	world_pump(w);
}

static void tell_member(struct world *w, int i, enum member_state state)
{
	tell_named_member(w, i, state, NAME);
}

static void power_on(struct world *w, int i)
{
	tell_member(w, i, MEMBER_ALIVE);
	world_connect(w, i);
}

static void power_off(struct world *w, int i)
{
	world_cut(w, i);
	tell_member(w, i, MEMBER_DEAD);
}

/* The machine, which is off, gets a new identity. */
static void reinstall(struct world *w)
{
	const uint8_t previous = w->worker[0].id.b[0];

	w->worker[0] = (struct fake){.id = world_id((uint8_t)(previous + WORKERS)),
				     .boot = 1,
				     .slots = 2,
				     .whole = true};
}

static uint8_t administer(struct world *w, enum worker_action action, const char *node,
			  const char *reason)
{
	struct worker_admin_request request = {.action = action};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	snprintf(request.node, sizeof(request.node), "%s", node);
	snprintf(request.reason, sizeof(request.reason), "%s", reason);
	const struct heard_answer *answer =
		answer_of(w, ask(w, RPC_WORKER_ADMIN, ADMIN_UID,
				 worker_admin_request_encode(&request, &body), &body));

	assert_true(answer->came);
	return answer->code;
}

static const struct worker_entry *entry_of(const struct world *w, int i)
{
	return worker_table_find(&w->director[w->leader]->workers, w->worker[i].id);
}

static bool takes_jobs(const struct world *w, int i)
{
	return worker_entry_is_schedulable(&w->director[w->leader]->workers, entry_of(w, i));
}

static bool is_registered(const struct world *w)
{
	return state_find(w->kv, state_key_worker(w->worker[0].id), &(struct bytes){0});
}

static struct world *world_with_machine(void **state)
{
	struct world *w = *state = world_open(100);

	memset(&trace, 0, sizeof(trace));
	for (int i = 0; i < DIRECTORS; i++)
		w->director[i]->config.worker_expiry_s = EXPIRY_S;
	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	power_on(w, 0);
	advance(w, 5 * SECOND);
	return w;
}

static void wait_for_expiry(struct world *w)
{
	advance(w, LEASE_OVER_US + (EXPIRY_S + 11) * SECOND);
}

static void drain_outlasts_expiry_and_reinstallation(void **state)
{
	struct world *w = world_with_machine(state);
	const uint64_t drained_us = w->wall_us;

	assert_int_equal(administer(w, WORKER_ACTION_DRAIN, NAME, "bad DIMM"), EXIT_OK);
	power_off(w, 0);
	wait_for_expiry(w);
	assert_false(is_registered(w));
	reinstall(w);
	power_on(w, 0);
	assert_false(takes_jobs(w, 0));
	assert_string_equal(entry_of(w, 0)->admin.reason, "bad DIMM");
	assert_int_equal(entry_of(w, 0)->admin.author.uid, ADMIN_UID);
	assert_int_equal(entry_of(w, 0)->admin.author.time_us, drained_us);
}

static void node_without_a_known_name_waits_while_a_name_is_drained(void **state)
{
	struct world *w = world_with_machine(state);

	assert_int_equal(administer(w, WORKER_ACTION_DISABLE, NAME, ""), EXIT_OK);
	power_off(w, 0);
	reinstall(w);
	world_connect(w, 0);
	assert_false(is_registered(w));
	tell_member(w, 0, MEMBER_ALIVE);
	assert_true(is_registered(w));
	assert_false(takes_jobs(w, 0));
}

static void replaced_worker_expires_although_it_is_disabled(void **state)
{
	struct world *w = world_with_machine(state);
	const struct id replaced = w->worker[0].id;

	assert_int_equal(administer(w, WORKER_ACTION_DISABLE, NAME, ""), EXIT_OK);
	power_off(w, 0);
	wait_for_expiry(w);
	assert_true(is_registered(w));
	reinstall(w);
	power_on(w, 0);
	advance(w, SECOND);
	assert_false(state_find(w->kv, state_key_worker(replaced), &(struct bytes){0}));
	assert_false(takes_jobs(w, 0));
}

static void name_that_is_in_service_passes_no_drain_on(void **state)
{
	struct world *w = world_with_machine(state);

	power_on(w, 1);
	assert_int_equal(administer(w, WORKER_ACTION_DRAIN, id_text(w->worker[0].id).s, ""),
			 EXIT_OK);
	power_on(w, 2);
	assert_true(takes_jobs(w, 2));
	power_off(w, 0);
	wait_for_expiry(w);
	assert_false(state_find(w->kv, state_key_named(STATE_DRAIN, NAME), &(struct bytes){0}));
}

static void start_spare_beside_absent_drained_machine(struct world *w)
{
	tell_named_member(w, 1, MEMBER_ALIVE, "spare");
	world_connect(w, 1);
	assert_true(takes_jobs(w, 1));
	assert_int_equal(administer(w, WORKER_ACTION_DRAIN, NAME, "bad DIMM"), EXIT_OK);
	power_off(w, 0);
}

static void worker_cannot_end_a_drain_by_taking_its_name(void **state)
{
	struct world *w = world_with_machine(state);

	start_spare_beside_absent_drained_machine(w);
	tell_member(w, 1, MEMBER_ALIVE);
	assert_false(takes_jobs(w, 1));
	wait_for_expiry(w);
	assert_false(is_registered(w));
	tell_named_member(w, 1, MEMBER_ALIVE, "spare");
	power_on(w, 0);
	assert_string_equal(entry_of(w, 0)->admin.reason, "bad DIMM");
}

static void new_director_notices_a_name_that_changed_before_it_served(void **state)
{
	struct world *w = world_with_machine(state);
	const int standby = 1 - w->leader;

	start_spare_beside_absent_drained_machine(w);
	const struct node_info info = {.id = w->worker[1].id, .roles = ROLE_WORKER, .name = NAME};

	world_tell(w, standby,
		   &(struct notification){
			   .kind = NOTIFY_MEMBER,
			   .member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &info}});
	world_lead(w, standby);
	advance(w, SECOND);
	assert_string_equal(entry_of(w, 1)->admin.reason, "bad DIMM");
	assert_int_equal(administer(w, WORKER_ACTION_ENABLE, NAME, ""), EXIT_OK);
	assert_true(takes_jobs(w, 1));
}

/* As on a worker of a secure cluster. */
static void drain_itself(struct world *w)
{
	const struct worker_admin_request drain = {.action = WORKER_ACTION_DRAIN, .node = NAME};
	AUTO_BUFFER arguments = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(worker_admin_request_encode(&drain, &arguments), OK);
	const struct rpc_request request = {.method = RPC_WORKER_ADMIN,
					    .local_role = ACCESS_VIEWER,
					    .arguments = buffer_bytes(&arguments)};

	assert_int_equal(rpc_request_encode(&request, &body), OK);
	world_frame(w, w->leader, &(struct peer){.id = w->worker[0].id, .link = 900}, FRAME_REQUEST,
		    ++w->request, &body);
	world_pump(w);
	assert_true(worker_entry_is_draining(entry_of(w, 0)));
}

static void own_drain_does_not_bind_the_name(void **state)
{
	struct world *w = world_with_machine(state);

	drain_itself(w);
	power_off(w, 0);
	reinstall(w);
	power_on(w, 0);
	assert_true(takes_jobs(w, 0));
}

static void worker_cannot_take_over_a_drain_from_before_the_upgrade(void **state)
{
	struct world *w = world_with_machine(state);

	worker_admin_disable(
		&worker_table_find(&w->director[w->leader]->workers, w->worker[0].id)->admin);
	drain_itself(w);
	power_off(w, 0);
	reinstall(w);
	power_on(w, 0);
	assert_false(takes_jobs(w, 0));
}

static void node_that_registers_during_an_enable_is_not_drained(void **state)
{
	struct world *w = world_with_machine(state);
	const struct worker_admin_request enable = {.action = WORKER_ACTION_ENABLE, .node = NAME};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	assert_int_equal(administer(w, WORKER_ACTION_DRAIN, NAME, ""), EXIT_OK);
	power_off(w, 0);
	wait_for_expiry(w);
	w->store = STORE_SLOW;
	(void)ask(w, RPC_WORKER_ADMIN, 0, worker_admin_request_encode(&enable, &body), &body);
	reinstall(w);
	power_on(w, 0);
	world_release(w, STORE_GOOD);
	world_connect(w, 0);
	advance(w, SECOND);
	assert_true(takes_jobs(w, 0));
}

static void full_table_forgets_the_oldest_drain(void **state)
{
	struct world *w = world_with_machine(state);
	struct worker_admin_state admin;
	char name[16];

	for (uint32_t i = 0; i < DRAIN_RECORDS_MAX; i++) {
		const struct drain_record record = {.admin = {.mode = WORKER_ADMIN_DRAINING,
							      .author.time_us = i == 77 ? 1 : 2}};
		AUTO_BUFFER value = BUFFER_INIT(256);

		snprintf(name, sizeof(name), "old%u", i);
		const struct state_key key = state_key_named(STATE_DRAIN, name);

		assert_int_equal(drain_record_encode(&record, &value), OK);
		assert_int_equal(kv_put(w->kv, state_key_bytes(&key), buffer_bytes(&value)), OK);
	}
	assert_int_equal(administer(w, WORKER_ACTION_DRAIN, NAME, ""), EXIT_OK);
	power_off(w, 0);
	wait_for_expiry(w);
	assert_true(drains_read(w->director[w->leader], NAME, &admin));
	assert_false(drains_read(w->director[w->leader], "old77", &admin));
	assert_true(drains_read(w->director[w->leader], "old0", &admin));
}

/* --- The rule on random histories --- */

struct model {
	bool is_on, is_draining, is_disabled;
	char reason[16];
};

static void change_admin_state(struct world *w, struct rng *rng, struct model *model)
{
	static const enum worker_action actions[] = {WORKER_ACTION_DRAIN, WORKER_ACTION_DISABLE,
						     WORKER_ACTION_ENABLE};
	const enum worker_action action = actions[rng_below(rng, 3)];
	char reason[sizeof(model->reason)];

	snprintf(reason, sizeof(reason), "reason %u", (unsigned)rng_below(rng, 1000));
	if (administer(w, action, NAME, reason) != EXIT_OK) { /* nothing knows the name any more */
		assert_false(model->is_on || model->is_draining || model->is_disabled);
		return;
	}
	if (action == WORKER_ACTION_ENABLE) {
		*model = (struct model){.is_on = model->is_on};
		return;
	}
	model->is_draining |= action == WORKER_ACTION_DRAIN;
	model->is_disabled |= action == WORKER_ACTION_DISABLE;
	memcpy(model->reason, reason, sizeof(reason));
}

static void take_random_step(struct world *w, struct rng *rng, struct model *model)
{
	switch (rng_below(rng, 7)) {
	case 0:
	case 1:
		change_admin_state(w, rng, model);
		break;
	case 2:
		(model->is_on ? power_off : power_on)(w, 0);
		model->is_on = !model->is_on;
		break;
	case 3:
		if (model->is_on)
			power_off(w, 0);
		reinstall(w);
		power_on(w, 0);
		model->is_on = true;
		break;
	case 4:
		wait_for_expiry(w);
		break;
	case 5:
		advance(w, 4 * SECOND); /* a new director removes no worker at once */
		(void)administer(w, WORKER_ACTION_REMOVE, NAME, "");
		break;
	default:
		world_lead(w, 1 - w->leader);
		break;
	}
	advance(w, SECOND);
}

static void machine_has_the_admin_state_that_its_name_was_last_given(void **state)
{
	for (uint64_t seed = 1; seed <= 150; seed++) {
		struct world *w = world_with_machine(state);
		struct model model = {.is_on = true};
		struct rng rng;

		rng_init(&rng, seed);
		for (int step = 0; step < 40; step++) {
			take_random_step(w, &rng, &model);
			trace.text[0] = '\0';
			if (!model.is_on)
				continue;
			const struct worker_entry *worker = entry_of(w, 0);

			if (worker_entry_is_draining(worker) != model.is_draining ||
			    worker_entry_is_disabled(worker) != model.is_disabled ||
			    strcmp(worker->admin.reason, model.reason) != 0 ||
			    takes_jobs(w, 0) != (model.reason[0] == '\0'))
				fail_msg("seed %u, step %d: it has `%s`, but should have `%s`",
					 (unsigned)seed, step, worker->admin.reason, model.reason);
		}
		world_close(w);
	}
	(void)world_with_machine(state); /* for the teardown */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(drain_outlasts_expiry_and_reinstallation),
		trace_test(node_without_a_known_name_waits_while_a_name_is_drained),
		trace_test(replaced_worker_expires_although_it_is_disabled),
		trace_test(name_that_is_in_service_passes_no_drain_on),
		trace_test(worker_cannot_end_a_drain_by_taking_its_name),
		trace_test(new_director_notices_a_name_that_changed_before_it_served),
		trace_test(own_drain_does_not_bind_the_name),
		trace_test(worker_cannot_take_over_a_drain_from_before_the_upgrade),
		trace_test(node_that_registers_during_an_enable_is_not_drained),
		trace_test(full_table_forgets_the_oldest_drain),
		trace_test(machine_has_the_admin_state_that_its_name_was_last_given),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
