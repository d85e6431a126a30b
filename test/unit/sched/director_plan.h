/* Jobs of several steps, and what a person says of them, in director_world.h. */
#pragma once

#include "sched/shared/api/jobs.h"
#include "test/unit/sched/director_talk.h"

/* Where every node knows what a job may be. */
static struct world *upgraded(void)
{
	struct world *w = world_open(100);

	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	return w;
}

struct plan {
	const struct job_step *step;
	uint32_t steps;
	enum on_lost on_lost;
	uint64_t not_before_us;
	bool keep;
};

static uint64_t hand_in(struct world *w, struct plan plan)
{
	const char *argv[] = {"true"};
	struct job_step step[8];
	struct buffer command, steps, b;
	struct submit_request s = {.spec = {.on_lost = plan.on_lost,
					    .not_before_us = plan.not_before_us,
					    .keep = plan.keep}};
	enum err err;
	uint64_t request;

	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&steps, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	for (uint32_t i = 0; i < plan.steps; i++) {
		step[i] = plan.step[i];
		step[i].command = buffer_bytes(&command);
	}
	assert_int_equal(job_steps_encode(step, plan.steps, &steps), OK);
	s.spec.steps = buffer_bytes(&steps);
	err = submit_request_encode(&s, &b);
	request = ask(w, RPC_SUBMIT, 1000, err, &b);
	buffer_fini(&command);
	buffer_fini(&steps);
	return request;
}

static const struct job_step three[3] = {{.name = "build"}, {.name = "test"}, {.name = "deploy"}};

static struct id three_steps(struct world *w, enum on_lost on_lost)
{
	return submitted_id(w, hand_in(w, (struct plan){three, 3, on_lost, 0, false}));
}

static struct heard_answer *act(struct world *w, struct id job, enum job_action act,
				const char *step)
{
	struct job_action_request question = {.action = act};
	struct buffer b;
	enum err err;

	id_format(job, question.prefix);
	snprintf(question.step, sizeof(question.step), "%s", step);
	buffer_init(&b, 256);
	err = job_action_request_encode(&question, &b);
	return answer_of(w, ask(w, RPC_JOB_ACTION, 0, err, &b));
}

static void act_good(struct world *w, struct id job, enum job_action what, const char *step)
{
	struct heard_answer *a = act(w, job, what, step);

	assert_true(a->came);
	assert_string_equal(a->why, "");
	assert_int_equal(a->code, EXIT_OK);
}

static void act_refused(struct world *w, struct id job, enum job_action what, const char *step,
			const char *why)
{
	struct heard_answer *a = act(w, job, what, step);

	assert_true(a->came);
	assert_int_equal(a->code, EXIT_ERROR);
	assert_non_null(strstr(a->why, why));
}

static void state_is(struct world *w, struct id job, enum job_state state, const char *why)
{
	struct job_status n = look(w, job);

	assert_string_equal(job_state_name(n.state), job_state_name(state));
	assert_non_null(strstr(n.reason, why));
}
