/* An array's element is a job from its submission on. Random requests go to two arrays, of which the
 * second follows the first, and each answer is compared with a model that has a job for each index. */
#include "core/base/rng.h"
#include "core/proto/listing_query.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/job/spec/dependency.h"
#include "test/unit/sched/director_trace.h"

enum { SIZE = 6, SLOTS = 2, SEEDS = 30, STEPS = 60, DEPENDENTS = 4 };

#define DAY_US (UINT64_C(86400) * SECOND)

/* --- Requests --- */

static struct id submit_spec(struct world *w, struct job_spec spec, const char *prerequisite,
			     enum dependency_condition condition)
{
	struct submit_request request = {.spec = spec};
	struct job_dependency dependency = {.condition = condition};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	request.spec.command = BYTES("\x91\xa4true");
	if (prerequisite) {
		snprintf(dependency.job, sizeof(dependency.job), "%s", prerequisite);
		assert_int_equal(dependencies_encode(&dependency, 1, &encoded), OK);
		request.spec.dependencies = buffer_bytes(&encoded);
	}
	return submitted_id(w,
			    ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body));
}

static struct id submit_array(struct world *w, uint32_t count, uint32_t parallel,
			      const struct id *follows)
{
	const struct job_spec spec = {.array = {0, count - 1, 1, parallel, {0}},
				      .timeout_ms = 3600000};
	const struct id_text other = id_text(follows ? *follows : id_none);

	return submit_spec(w, spec, follows ? other.s : NULL, DEPENDENCY_CORRESPONDING);
}

struct reference {
	char s[JOB_REF_LEN + 1];
};

static struct reference element_reference(struct id array, uint32_t index)
{
	struct reference reference;

	snprintf(reference.s, sizeof(reference.s), "%.36s.%u", id_text(array).s, index % 10000000);
	return reference;
}

static uint8_t request_action(struct world *w, const char *job, enum job_action action)
{
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	const enum err err = job_action_encode(action, job, &body);

	return answer_of(w, ask(w, (uint8_t)job_action_method(action), 0, err, &body))->code;
}

static uint8_t set_priority(struct world *w, const char *job, uint32_t priority)
{
	struct job_set_request request = {.has_priority = true, .priority = priority};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	return answer_of(w, ask(w, RPC_JOB_SET, 0, job_set_request_encode(&request, &body), &body))
		->code;
}

static void read_table(struct world *w, uint8_t method, struct bytes arguments, struct table *out)
{
	const struct peer peer = {.id = world_id(0xcc), .link = 900};
	const struct rpc_request request = {
		.method = method, .typed_cells = true, .arguments = arguments};
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(rpc_request_encode(&request, &encoded), OK);
	w->answer[++w->request % ANSWERS] = (struct heard_answer){0};
	buffer_clear(&w->large);
	world_frame(w, w->leader, &peer, FRAME_REQUEST, w->request, &encoded);
	world_pump(w);
	const struct heard_answer *answer = answer_of(w, w->request);

	assert_true(answer->came);
	assert_string_equal(answer->why, "");
	assert_int_equal(table_decode(w->large.len ? buffer_bytes(&w->large)
						   : bytes_of(answer->body, answer->len),
				      out),
			 OK);
}

static void show(struct world *w, const char *job, struct table *out)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(job_request_encode(job, &arguments), OK);
	read_table(w, RPC_JOB, buffer_bytes(&arguments), out);
}

static uint64_t number_in(const struct table *table, uint32_t row, enum job_column column)
{
	return column_read(table, row, &job_columns[column]).number;
}

static enum job_state state_in(const struct table *table, uint32_t row)
{
	const struct bytes name = column_read(table, row, &job_columns[JOB_COLUMN_STATE]).text;
	enum job_state state = JOB_PENDING;

	while (!bytes_equal(name, bytes_str(job_state_name(state))))
		state++;
	return state;
}

static enum job_state state_of(struct world *w, const char *job)
{
	AUTO_TABLE table = {0};

	show(w, job, &table);
	return state_in(&table, 0);
}

/* Read the next page of all elements, and count each in `seen`. Returns false after the last. */
static bool read_page(struct world *w, struct id array, struct listing_query *query,
		      uint32_t seen[SIZE], enum job_state states[SIZE])
{
	const struct job_list_request request = {.all = true, .all_elements = true};
	AUTO_BUFFER own = BUFFER_INIT(FRAME_MAX), arguments = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE table = {0};

	id_format(array, query->array);
	assert_int_equal(job_list_request_encode(&request, &own), OK);
	assert_int_equal(listing_query_encode(RPC_JOBS, buffer_bytes(&own), query, &arguments), OK);
	read_table(w, RPC_JOBS, buffer_bytes(&arguments), &table);
	for (uint32_t row = 0; row < table.row_count; row++) {
		const uint64_t index = number_in(&table, row, JOB_COLUMN_ARRAY_INDEX);

		assert_true(index < SIZE);
		seen[index]++;
		states[index] = state_in(&table, row);
	}
	snprintf(query->cursor, sizeof(query->cursor), "%.*s", BYTES_ARG(table.next));
	return table.next.len > 0;
}

static bool is_running(struct world *w, struct id job)
{
	const struct fake *f = &w->worker[0];

	for (uint32_t i = 0; i < f->count; i++)
		if (id_equal(f->held[i].attempt.job, job) && f->held[i].state == HELD_RUNNING)
			return true;
	return false;
}

/* --- The model --- */

enum phase { WAITS, RUNS, DONE, FAILED, CANCELLED, PHASE_COUNT };

struct element {
	enum phase phase;
	bool is_stopped;
	uint32_t priority;
};

struct array {
	struct id id;
	uint32_t parallel;
	bool is_stopped, has_ended;
	struct element elements[SIZE];
	/* A listing that advances by one page with each step. */
	struct listing_query query;
	uint32_t seen[SIZE];
};

struct waiting_job {
	struct id id;
	const struct element *prerequisite;
	enum job_state state;
};

struct model {
	struct world *w;
	struct rng rng;
	struct array arrays[2];
	struct waiting_job dependents[DEPENDENTS];
	uint32_t dependent_count;
};

static uint32_t count_phase(const struct array *array, enum phase phase)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < SIZE; i++)
		count += array->elements[i].phase == phase;
	return count;
}

static bool is_blocked(const struct model *m, const struct array *array, uint32_t i)
{
	return array == &m->arrays[1] && m->arrays[0].elements[i].phase != DONE;
}

static bool may_start(const struct model *m, const struct array *array, uint32_t i)
{
	const struct element *element = &array->elements[i];

	return element->phase == WAITS && !element->is_stopped && !array->is_stopped &&
	       !is_blocked(m, array, i);
}

static void act_on_element(struct model *m, struct array *array, uint32_t i, enum job_action action)
{
	struct element *element = &array->elements[i];
	const enum phase phase = element->phase;
	const bool has_ended = phase >= DONE;

	if (phase == RUNS && action == JOB_ACTION_STOP)
		return; /* that only keeps a further step from starting */
	if (phase == WAITS && action == JOB_ACTION_RESUME && array->is_stopped &&
	    !element->is_stopped)
		return;
	const uint8_t code = request_action(m->w, element_reference(array->id, i).s, action);
	bool is_allowed = !has_ended;

	if (action == JOB_ACTION_CANCEL)
		is_allowed = !has_ended || phase == CANCELLED;
	if (action == JOB_ACTION_RETRY)
		is_allowed = phase != DONE && !element->is_stopped;
	assert_int_equal(code, is_allowed ? EXIT_OK : EXIT_ERROR);
	if (!is_allowed)
		return;
	if (action == JOB_ACTION_CANCEL)
		element->phase = CANCELLED;
	if (action == JOB_ACTION_RETRY && has_ended) {
		element->phase = WAITS;
		array->has_ended = false;
	}
	element->is_stopped = action == JOB_ACTION_STOP;
}

static void act_on_array(struct model *m, struct array *array)
{
	if (!array->has_ended) {
		array->is_stopped = !array->is_stopped;
		act_good(m->w, array->id, array->is_stopped ? JOB_ACTION_STOP : JOB_ACTION_RESUME,
			 "");
		return;
	}
	const bool has_failed = count_phase(array, FAILED) > 0;

	assert_int_equal(request_action(m->w, id_text(array->id).s, JOB_ACTION_RETRY),
			 has_failed ? EXIT_OK : EXIT_ERROR);
	array->has_ended = !has_failed;
	for (struct element *element = array->elements; element < array->elements + SIZE; element++)
		if (element->phase == FAILED)
			*element = (struct element){.phase = WAITS, .priority = element->priority};
}

static void add_dependent(struct model *m, struct array *array, uint32_t i)
{
	const struct job_spec spec = {.not_before_us = m->w->wall_us + DAY_US}; /* takes no slot */

	if (m->dependent_count < DEPENDENTS)
		m->dependents[m->dependent_count++] = (struct waiting_job){
			submit_spec(m->w, spec, element_reference(array->id, i).s,
				    DEPENDENCY_SUCCEEDED),
			&array->elements[i], JOB_PENDING};
}

static void end_running_element(struct model *m, struct array *array, uint32_t from)
{
	for (uint32_t k = 0; k < SIZE; k++) {
		const uint32_t i = (from + k) % SIZE;

		if (array->elements[i].phase != RUNS)
			continue;
		array->elements[i].phase = rng_below(&m->rng, 4) ? DONE : FAILED;
		end_job(m->w, 0, job_array_element_id(array->id, i),
			array->elements[i].phase != DONE);
		return;
	}
}

static void take_step(struct model *m)
{
	static const enum job_action actions[] = {JOB_ACTION_CANCEL, JOB_ACTION_STOP,
						  JOB_ACTION_RESUME, JOB_ACTION_RESUME,
						  JOB_ACTION_RETRY,  JOB_ACTION_RETRY};
	struct world *w = m->w;
	struct array *array = &m->arrays[rng_below(&m->rng, 2)];
	const uint32_t i = (uint32_t)rng_below(&m->rng, SIZE),
		       choice = (uint32_t)rng_below(&m->rng, 16);
	struct element *element = &array->elements[i];

	if (getenv("SEEDS"))
		print_message("choice %u for %td.%u\n", choice, array - m->arrays, i);
	if (choice < 6) {
		act_on_element(m, array, i, actions[choice]);
	} else if (choice == 6) {
		act_on_array(m, array);
	} else if (choice == 7) {
		add_dependent(m, array, i);
	} else if (choice == 8 && element->phase == WAITS) {
		element->priority = (uint32_t)rng_below(&m->rng, 3);
		assert_int_equal(
			set_priority(w, element_reference(array->id, i).s, element->priority),
			EXIT_OK);
	} else if (choice == 9) {
		const int old = w->leader;

		world_fail_over(w);
		if (!w->director[old]) /* it restarts, and loads the state */
			w->director[old] = world_director(w, (uint8_t)old, 100);
		world_connect(w, 0);
	} else if (choice == 10) { /* a request that is lost changes nothing */
		w->store = STORE_SLOW;
		(void)request_action(w, element_reference(array->id, i).s, actions[i]);
		world_release(w, STORE_FORGETS);
	} else {
		end_running_element(m, array, i);
	}
	advance(w, SECOND);
	advance(w, SECOND);
}

/* Follow what the director may do on its own, and check that it has done what it must. */
static void follow_director(struct model *m, struct array *array)
{
	for (uint32_t i = 0; i < SIZE; i++) {
		struct element *element = &array->elements[i];
		const bool runs = is_running(m->w, job_array_element_id(array->id, i));

		if (runs && element->phase != RUNS) {
			assert_true(may_start(m, array, i));
			element->phase = RUNS;
		}
		assert_int_equal(runs, element->phase == RUNS);
		if (element->phase != WAITS || !is_blocked(m, array, i) ||
		    m->arrays[0].elements[i].phase < FAILED)
			continue;
		element->phase = CANCELLED;
		element->is_stopped = false;
	}
	assert_true(array->parallel == 0 || count_phase(array, RUNS) <= array->parallel);
	if (count_phase(array, WAITS) + count_phase(array, RUNS) > 0)
		return;
	/* A stopped array that has run waits to be resumed. */
	if (!array->is_stopped || job_state_is_ended(state_of(m->w, id_text(array->id).s))) {
		array->has_ended = true;
		array->is_stopped = false;
	}
}

static void check_progress(const struct model *m, const struct array *array)
{
	const uint32_t running = count_phase(array, RUNS);

	if (count_phase(&m->arrays[0], RUNS) + count_phase(&m->arrays[1], RUNS) == SLOTS ||
	    (array->parallel > 0 && running == array->parallel))
		return;
	for (uint32_t i = 0; i < SIZE; i++)
		assert_false(may_start(m, array, i));
}

static enum job_state expected_state(const struct model *m, const struct array *array, uint32_t i)
{
	static const enum job_state states[] = {JOB_QUEUED, JOB_EXECUTING, JOB_DONE, JOB_FAILED,
						JOB_CANCELLED};
	const struct element *element = &array->elements[i];

	if (element->phase != WAITS || may_start(m, array, i))
		return states[element->phase];
	return element->is_stopped || array->is_stopped ? JOB_STOPPED : JOB_PENDING;
}

static void check_elements(struct model *m, struct array *array)
{
	struct listing_query query = {.limit = 4};
	uint32_t seen[SIZE] = {0};
	enum job_state listed[SIZE];

	while (read_page(m->w, array->id, &query, seen, listed))
		continue;
	for (uint32_t i = 0; i < SIZE; i++) {
		const struct id_text id = id_text(job_array_element_id(array->id, i));
		const enum job_state expected = expected_state(m, array, i);
		AUTO_TABLE table = {0};

		show(m->w, rng_below(&m->rng, 2) ? id.s : element_reference(array->id, i).s,
		     &table);
		const enum job_state state = state_in(&table, 0);

		/* One that is already queued on its own only says that its array is stopped. */
		if (!(array->is_stopped && expected == JOB_STOPPED && state == JOB_QUEUED))
			assert_string_equal(job_state_name(state), job_state_name(expected));
		assert_int_equal(number_in(&table, 0, JOB_COLUMN_PRIORITY),
				 array->elements[i].priority);
		assert_int_equal(seen[i], 1);
		assert_int_equal(listed[i], state);
		assert_true(answer_of(m->w, by_prefix(m->w, RPC_JOB_EXPLAIN, id.s))->code !=
			    EXIT_ERROR);
	}
}

static void check_slow_listing(struct model *m, struct array *array)
{
	enum job_state listed[SIZE];

	array->query.limit = 1;
	if (read_page(m->w, array->id, &array->query, array->seen, listed))
		return;
	for (uint32_t i = 0; i < SIZE; i++)
		assert_int_equal(array->seen[i], 1);
	memset(array->seen, 0, sizeof(array->seen));
}

static void check_counts(struct model *m, const struct array *array)
{
	static const enum job_column columns[] = {
		JOB_COLUMN_ARRAY_REMAINING, JOB_COLUMN_ARRAY_RUNNING, JOB_COLUMN_ARRAY_SUCCEEDED,
		JOB_COLUMN_ARRAY_ERRORED, JOB_COLUMN_ARRAY_CANCELLED};
	AUTO_TABLE table = {0};

	show(m->w, id_text(array->id).s, &table);
	for (enum phase phase = 0; phase < PHASE_COUNT; phase++)
		assert_int_equal(number_in(&table, 0, columns[phase]), count_phase(array, phase));
	assert_int_equal(number_in(&table, 0, JOB_COLUMN_ARRAY_FAILED),
			 count_phase(array, FAILED) + count_phase(array, CANCELLED));
	assert_int_equal(job_state_is_ended(state_in(&table, 0)), array->has_ended);
	if (array->has_ended)
		assert_int_equal(state_in(&table, 0),
				 count_phase(array, DONE) == SIZE ? JOB_DONE : JOB_FAILED);
}

static void check_dependents(struct model *m)
{
	for (struct waiting_job *job = m->dependents; job < m->dependents + m->dependent_count;
	     job++) {
		if (job->state == JOB_PENDING && job->prerequisite->phase >= DONE)
			job->state =
				job->prerequisite->phase == DONE ? JOB_SCHEDULED : JOB_CANCELLED;
		assert_int_equal(look(m->w, job->id).state, job->state);
	}
}

static void run_seed(void **state, uint64_t seed)
{
	struct model m = {.w = empty_world(state)};

	rng_init(&m.rng, seed);
	for (int k = 0; k < 2; k++) {
		m.arrays[k].parallel = (uint32_t)rng_below(&m.rng, 3);
		m.arrays[k].id =
			submit_array(m.w, SIZE, m.arrays[k].parallel, k ? &m.arrays[0].id : NULL);
	}
	m.w->observe = NULL;
	world_connect(m.w, 0);
	for (int step = 0; step < STEPS; step++) {
		for (int k = 0; k < 2; k++)
			follow_director(&m, &m.arrays[k]);
		for (int k = 0; k < 2; k++) {
			check_progress(&m, &m.arrays[k]);
			check_elements(&m, &m.arrays[k]);
			check_slow_listing(&m, &m.arrays[k]);
			check_counts(&m, &m.arrays[k]);
		}
		check_dependents(&m);
		take_step(&m);
	}
}

static void elements_behave_like_single_jobs(void **state)
{
	const char *seeds = getenv("SEEDS");

	for (uint64_t seed = 1; seed <= (seeds ? strtoull(seeds, NULL, 10) : SEEDS); seed++) {
		if (seed > 1)
			world_close(*state);
		if (seeds)
			print_message("seed %lu\n", (unsigned long)seed);
		run_seed(state, seed);
	}
}

/* --- What the model leaves out --- */

static size_t entry_count(const struct world *w)
{
	return w->director[w->leader]->jobs.count;
}

static uint64_t count_of(struct world *w, struct id array, enum job_column column)
{
	AUTO_TABLE table = {0};

	show(w, id_text(array).s, &table);
	return number_in(&table, 0, column);
}

static void reading_and_depending_create_no_records(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 1000000, 0, NULL);
	const struct id dependent = submit_spec(
		w, (struct job_spec){0}, element_reference(array, 999999).s, DEPENDENCY_SUCCEEDED);
	char short_id[SHORT_ID_LEN + 1];

	snprintf(short_id, sizeof(short_id), "%.8s", id_text(job_array_element_id(array, 500)).s);
	assert_int_equal(state_of(w, short_id), JOB_QUEUED);
	state_is(w, dependent, JOB_PENDING, ".999999 (queued)");
	(void)cancel(w, array);
	state_is(w, dependent, JOB_CANCELLED, ".999999 was cancelled");
	assert_int_equal(count_of(w, array, JOB_COLUMN_ARRAY_CANCELLED), 1000000);
	assert_int_equal(count_of(w, array, JOB_COLUMN_ARRAY_REMAINING), 0);
	assert_int_equal(count_of(w, array, JOB_COLUMN_ARRAY_WAITING), 1000000);
	assert_int_equal(entry_count(w), 2);
}

static void rest_of_a_follower_is_cancelled_without_records(void **state)
{
	struct world *w = empty_world(state);
	const struct id first = submit_array(w, 1000000, 1, NULL);
	const struct id second = submit_array(w, 1000000, 0, &first);

	world_connect(w, 0);
	end_job(w, 0, job_array_element_id(first, 0), 0);
	advance(w, SECOND);
	(void)cancel(w, first);
	advance(w, SECOND);
	assert_int_equal(state_of(w, element_reference(second, 999999).s), JOB_CANCELLED);
	end_job(w, 0, job_array_element_id(second, 0), 0);
	state_is(w, second, JOB_FAILED, "999999 of 1000000 cancelled");
	assert_true(entry_count(w) < 10);
}

/* Leaves `early` done and element 1 running, with nothing started between them. */
static void run_out_of_turn(struct world *w, struct id array, uint32_t early)
{
	assert_int_equal(set_priority(w, element_reference(array, early).s, 9), EXIT_OK);
	assert_int_equal(request_action(w, element_reference(array, 0).s, JOB_ACTION_CANCEL),
			 EXIT_OK);
	world_connect(w, 0);
	end_job(w, 0, job_array_element_id(array, early), 0);
	advance(w, SECOND);
	assert_true(is_running(w, job_array_element_id(array, 1)));
}

static void follower_starts_an_element_that_succeeded_out_of_turn(void **state)
{
	struct world *w = empty_world(state);
	const struct id first = submit_array(w, 1000000, 1, NULL);
	const struct id second = submit_array(w, 1000000, 0, &first);
	const struct id third = submit_array(w, 1000000, 0, &second);

	run_out_of_turn(w, first, 900000);
	assert_true(is_running(w, job_array_element_id(second, 900000)));
	end_job(w, 0, job_array_element_id(second, 900000), 0);
	advance(w, SECOND);
	assert_true(is_running(w, job_array_element_id(third, 900000)));
	assert_true(entry_count(w) < 20);
}

static void element_that_succeeded_out_of_turn_outlasts_a_cancelled_array(void **state)
{
	struct world *w = empty_world(state);
	const struct id first = submit_array(w, 1000000, 1, NULL);

	run_out_of_turn(w, first, 5);
	(void)cancel(w, first);
	const struct id second = submit_array(w, 1000000, 0, &first);

	advance(w, SECOND);
	advance(w, SECOND);
	assert_true(is_running(w, job_array_element_id(second, 5)));
	assert_int_equal(state_of(w, element_reference(second, 4).s), JOB_CANCELLED);
	assert_true(entry_count(w) < 20);
}

static void element_that_succeeded_out_of_turn_runs_at_the_limit_of_records(void **state)
{
	struct world *w = empty_world(state);
	const struct id first = submit_array(w, 1000000, 1, NULL);
	const struct id second = submit_array(w, 1000000, 0, &first);

	assert_int_equal(set_priority(w, element_reference(first, 5).s, 9), EXIT_OK);
	assert_int_equal(request_action(w, element_reference(first, 7).s, JOB_ACTION_STOP),
			 EXIT_OK);
	w->director[w->leader]->config.state_max = kv_size(w->kv);
	assert_int_equal(set_priority(w, element_reference(second, 9).s, 9), EXIT_ERROR);
	world_connect(w, 0);
	end_job(w, 0, job_array_element_id(first, 5), 0);
	(void)cancel(w, first);
	advance(w, SECOND);
	advance(w, SECOND);
	assert_true(is_running(w, job_array_element_id(second, 5)));
	end_job(w, 0, job_array_element_id(second, 5), 0);
	state_is(w, second, JOB_FAILED, "999999 of 1000000 cancelled");
}

/* The order is what lets a start find the next one without a search. */
static void changed_elements_stay_in_order_of_priority(void **state)
{
	struct world *w = empty_world(state);
	const struct job_spec spec = {.array = {0, 39, 1, 0, {0}},
				      .priority = 1, /* which no element is given */
				      .not_before_us = w->wall_us + DAY_US};
	const struct id array = submit_spec(w, spec, NULL, 0);
	struct rng rng;

	rng_init(&rng, 1);
	for (int step = 0; step < 300; step++) {
		const struct reference element =
			element_reference(array, (uint32_t)rng_below(&rng, 39));
		const struct job_index *jobs = &w->director[w->leader]->jobs;
		const struct array_state *elements =
			job_index_as_array(jobs, job_index_find(jobs, array));
		const struct job_entry *entry;
		uint32_t previous = JOB_PRIORITY_MAX, count = 0;

		if (step % 5 == 0)
			(void)request_action(w, element.s,
					     step % 10 ? JOB_ACTION_RESUME : JOB_ACTION_STOP);
		else
			assert_int_equal(
				set_priority(w, element.s, (uint32_t)rng_below(&rng, 5) * 25),
				EXIT_OK);
		TAILQ_FOREACH (entry, &elements->changed.entries, link) {
			assert_true(entry->priority <= previous);
			previous = entry->priority;
			count++;
		}
		assert_int_equal(count, elements->changed.count);
		assert_true(step == 0 || count > 0);
	}
}

static void array_ends_when_all_elements_are_cancelled_before_its_time(void **state)
{
	struct world *w = empty_world(state);
	const struct job_spec spec = {.array = {0, 1, 1, 0, {0}},
				      .not_before_us = w->wall_us + DAY_US};
	const struct id array = submit_spec(w, spec, NULL, 0);

	for (uint32_t i = 0; i < 2; i++)
		assert_int_equal(
			request_action(w, element_reference(array, i).s, JOB_ACTION_CANCEL),
			EXIT_OK);
	state_is(w, array, JOB_FAILED, "2 of 2 cancelled");
	assert_int_equal(request_action(w, element_reference(array, 1).s, JOB_ACTION_RETRY),
			 EXIT_OK);
	assert_int_equal(state_of(w, element_reference(array, 1).s), JOB_SCHEDULED);
}

static void counts_and_start_time_outlast_the_history(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 2000, 1, NULL);

	world_connect(w, 0);
	end_job(w, 0, job_array_element_id(array, 0), 0);
	const uint64_t started_us = count_of(w, array, JOB_COLUMN_STARTED);

	for (uint32_t i = 2; i < 1500; i++)
		assert_int_equal(
			request_action(w, element_reference(array, i).s, JOB_ACTION_CANCEL),
			EXIT_OK);
	for (int day = 0; day < 9; day++)
		world_pass(w, DAY_US);
	world_fail_over(w);
	assert_true(entry_count(w) < 10);
	assert_int_equal(count_of(w, array, JOB_COLUMN_ARRAY_CANCELLED), 1498);
	assert_int_equal(count_of(w, array, JOB_COLUMN_ARRAY_ERRORED), 0);
	assert_int_equal(count_of(w, array, JOB_COLUMN_ARRAY_FAILED), 1498);
	assert_true(started_us > 0);
	assert_int_equal(count_of(w, array, JOB_COLUMN_STARTED), started_us);
}

static void changed_element_goes_before_a_job_that_outranks_its_array(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 100, 0, NULL);

	for (int i = 0; i < SLOTS; i++)
		(void)submit_spec(w, (struct job_spec){.priority = 5}, NULL, 0);
	assert_int_equal(set_priority(w, element_reference(array, 50).s, 9), EXIT_OK);
	world_connect(w, 0);
	assert_true(is_running(w, job_array_element_id(array, 50)));
}

static void array_with_a_stopped_element_leaves_the_history(void **state)
{
	struct world *w = empty_world(state);
	const struct job_spec spec = {.array = {0, 3, 1, 1, {0}}, .max_failures = 1};
	const struct id array = submit_spec(w, spec, NULL, 0);
	const struct id dependent = submit_spec(
		w, (struct job_spec){0}, element_reference(array, 3).s, DEPENDENCY_SUCCEEDED);

	assert_int_equal(request_action(w, element_reference(array, 2).s, JOB_ACTION_STOP),
			 EXIT_OK);
	world_connect(w, 0);
	end_job(w, 0, job_array_element_id(array, 0), 1);
	state_is(w, array, JOB_FAILED, "max_failures kept 3");
	state_is(w, dependent, JOB_PENDING, "(stopped)");
	for (int day = 0; day < 30; day++)
		world_pass(w, DAY_US);
	assert_int_equal(entry_count(w), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(elements_behave_like_single_jobs),
		trace_test(reading_and_depending_create_no_records),
		trace_test(rest_of_a_follower_is_cancelled_without_records),
		trace_test(follower_starts_an_element_that_succeeded_out_of_turn),
		trace_test(element_that_succeeded_out_of_turn_outlasts_a_cancelled_array),
		trace_test(element_that_succeeded_out_of_turn_runs_at_the_limit_of_records),
		trace_test(changed_elements_stay_in_order_of_priority),
		trace_test(array_ends_when_all_elements_are_cancelled_before_its_time),
		trace_test(counts_and_start_time_outlast_the_history),
		trace_test(changed_element_goes_before_a_job_that_outranks_its_array),
		trace_test(array_with_a_stopped_element_leaves_the_history),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
