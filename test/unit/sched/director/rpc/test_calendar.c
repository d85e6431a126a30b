/* Services, and what the calendar begins: told by two directors over one map (director_world.h). */
#include "test/unit/sched/director_talk.h"

#include "core/base/rng.h"
#include "core/base/text.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/services.h"
#include "sched/shared/calendar/calendar.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/state/schema_version.h"

#define SECONDS_MAX 8000

static const char file[] = "[job]\nrun = greet ${who}\n[parameter who]\ndefault = you\n";

/* Every scheduler knows what this program knows. */
static void announce(struct world *w)
{
	struct notification t = {.kind = NOTIFY_LEADER,
				 .leader = {.epoch = {1, w->term},
					    .node_id = world_id((uint8_t)(0xd0 + w->leader)),
					    .is_self = true,
					    .serving = true,
					    .schema_version = SCHEMA_LATEST,
					    .store = world_id(0x55)}};

	world_tell(w, w->leader, &t);
	world_pump(w);
}

static struct world *world_of_services(void)
{
	struct world *w = world_open(100000);

	announce(w);
	return w;
}

static const struct heard_answer *service(struct world *w, uint8_t verb, uint32_t uid,
					  const char *name, const char *text)
{
	struct service_request a = {.text = bytes_str(text)};
	struct buffer b;
	enum err err;

	snprintf(a.name, sizeof(a.name), "%s", name);
	buffer_init(&b, FRAME_MAX);
	err = service_request_encode(&a, &b);
	return answer_of(w, ask(w, verb, uid, err, &b));
}

static uint64_t run_service(struct world *w, const char *key, const char *name, const char *set)
{
	struct service_submit_request s = {0};
	struct buffer b, settings;
	uint64_t request;
	enum err err;

	snprintf(s.key, sizeof(s.key), "%s", key);
	snprintf(s.name, sizeof(s.name), "%s", name);
	buffer_init(&settings, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(&set, set ? 1 : 0, &settings), OK);
	s.settings = buffer_bytes(&settings);
	buffer_init(&b, FRAME_MAX);
	err = service_submit_request_encode(&s, &b);
	request = ask(w, RPC_SERVICE_SUBMIT, 1000, err, &b);
	buffer_fini(&settings);
	return request;
}

static void good(const struct heard_answer *a)
{
	assert_true(a->came);
	assert_string_equal(a->why, "");
	assert_int_equal(a->code, EXIT_OK);
}

static void refused(const struct heard_answer *a, uint8_t code, const char *why)
{
	assert_true(a->came);
	assert_string_equal(a->why, why);
	assert_int_equal(a->code, code);
}

/* --- services --- */

static void a_service_is_refused_with_a_sentence(void **state)
{
	struct world *w = world_open(100);

	(void)state;
	refused(service(w, RPC_SERVICE_PUT, 7, "greet", "[job]\nrnu = x\n"), EXIT_USAGE,
		"greet:2: unknown key `rnu` under [job]: did you mean `run`?");
	refused(service(w, RPC_SERVICE_PUT, 7, "greet", "[job]\nrun = x\nuser = root\n"),
		EXIT_DENIED, "only root may choose the user that a job runs as");
	good(service(w, RPC_SERVICE_PUT, 7, "greet", file));
	refused(service(w, RPC_SERVICE_PUT, 8, "greet", file), EXIT_DENIED,
		"it belongs to another user; only its owner and root may change it");
	refused(service(w, RPC_SERVICE_REMOVE, 8, "greet", ""), EXIT_DENIED,
		"it belongs to another user; only its owner and root may change it");
	refused(answer_of(w, run_service(w, "k", "great", NULL)), EXIT_USAGE,
		"no service great: see `witan service list`");
	refused(answer_of(w, run_service(w, "k", "greet", "woh=me")), EXIT_USAGE,
		"greet: unknown parameter `woh`: did you mean `who`?");
	good(service(w, RPC_SERVICE_REMOVE, 7, "greet", ""));
	refused(service(w, RPC_SERVICE, 7, "greet", ""), EXIT_ERROR,
		"no service greet: see `witan service list`");
	world_close(w);
}

static struct job job_of(struct world *w, struct id id)
{
	struct state_key key = state_key_job(id);
	struct bytes value;
	struct job job;

	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(job_decode(value, &job), OK);
	return job;
}

static void a_service_runs_with_what_is_set_and_is_shown_as_it_was_written(void **state)
{
	struct world *w = world_of_services();
	const struct heard_answer *a;
	struct service_record shown;
	struct job job;
	struct id id;

	(void)state;
	good(service(w, RPC_SERVICE_PUT, 7, "greet", file));
	a = service(w, RPC_SERVICE, 9, "greet", "");
	assert_int_equal(service_record_decode(bytes_of(a->body, a->len), &shown), OK);
	assert_true(bytes_equal(shown.text, bytes_str(file)));
	id = submitted_id(w, run_service(w, "k", "greet", "who=me; rm"));
	job = job_of(w, id);
	assert_true(bytes_equal(job.spec.command, BYTES("\x92\xa5greet\xa6me; rm")));
	assert_string_equal(job.spec.service, "greet");
	assert_int_equal(job.uid, 1000);
	assert_true(id_equal(submitted_id(w, run_service(w, "k", "greet", "who=me; rm")), id));
	refused(answer_of(w, run_service(w, "k", "greet", NULL)), EXIT_USAGE,
		"this idempotency key was used for another job");
	world_close(w);
}

static void a_persons_key_wins_over_the_files_and_the_files_over_one_that_was_made(void **state)
{
	struct world *w = world_of_services();
	char made[2][JOB_KEY_MAX + 1];
	struct id first;

	(void)state;
	idempotency_key_generate(WALL, (const uint8_t[16]){1}, made[0]);
	idempotency_key_generate(WALL, (const uint8_t[16]){2}, made[1]);
	good(service(w, RPC_SERVICE_PUT, 7, "tidy", "[job]\nrun = tidy\nkey = today\n"));
	first = submitted_id(w, run_service(w, made[0], "tidy", NULL));
	assert_true(id_equal(submitted_id(w, run_service(w, made[1], "tidy", NULL)), first));
	assert_false(id_equal(submitted_id(w, run_service(w, "again", "tidy", NULL)), first));
	world_close(w);
}

/* --- the calendar --- */

struct entry_wish {
	const char *name, *cron, *zone; /* NULL: UTC */
	enum catchup catchup;
	bool alone;
};

static uint64_t ask_entry(struct world *w, struct entry_wish wish)
{
	struct calendar_record row = {.catchup = wish.catchup,
				      .no_overlap = wish.alone,
				      .service = "greet",
				      .settings = BYTES("\x90")};
	struct buffer b;
	enum err err;

	snprintf(row.cron, sizeof(row.cron), "%s", wish.cron);
	snprintf(row.zone_name, sizeof(row.zone_name), "%s", wish.zone ? wish.zone : "UTC");
	buffer_init(&b, FRAME_MAX);
	struct calendar_put_request message = {.record = row};

	snprintf(message.name, sizeof(message.name), "%s", wish.name);
	err = calendar_put_request_encode(&message, &b);
	return ask(w, RPC_CALENDAR_PUT, 7, err, &b);
}

static void put_entry(struct world *w, struct entry_wish wish)
{
	good(answer_of(w, ask_entry(w, wish)));
}

static void pause_entry(struct world *w, const char *name, bool paused)
{
	struct buffer b;
	enum err err;

	buffer_init(&b, FRAME_MAX);
	struct calendar_request message = {.paused = paused};

	snprintf(message.name, sizeof(message.name), "%s", name);
	err = calendar_request_encode(&message, &b);
	good(answer_of(w, ask(w, RPC_CALENDAR_PAUSE, 7, err, &b)));
}

static struct world *world_of_entries(void)
{
	struct world *w = world_of_services();

	good(service(w, RPC_SERVICE_PUT, 7, "greet", file));
	return w;
}

/* Which times have a job, in seconds since the world began; none has two. */
static uint32_t times_of(struct world *w, bool at[SECONDS_MAX])
{
	struct bytes key = BYTES("job/"), value, name;
	uint32_t count = 0;
	struct job job;

	memset(at, 0, SECONDS_MAX);
	while (kv_next(w->kv, key, &key, &value) == OK && state_key_kind(key, &name) == STATE_JOB) {
		static const char mark[] = "WITAN_SCHEDULED=";
		const uint8_t *env;
		char text[24];
		uint64_t us;

		assert_int_equal(job_decode(value, &job), OK);
		env = memmem(job.spec.env.data, job.spec.env.len, mark, strlen(mark));
		assert_non_null(env);
		snprintf(text, sizeof(text), "%.20s", (const char *)env + strlen(mark));
		assert_int_equal(text_to_time(text, &us), OK);
		us = (us - WALL) / SECOND;
		assert_true(us < SECONDS_MAX);
		assert_false(at[us]);
		at[us] = true;
		count++;
	}
	return count;
}

static void no_second_is_left_out(const bool at[SECONDS_MAX], uint32_t from, uint32_t to,
				  uint32_t step)
{
	for (uint32_t i = from; i <= to; i++)
		if (at[i] != (i % step == 0))
			fail_msg("second %u of %u: %s", i, to, at[i] ? "a job" : "no job");
}

static void each_time_has_one_job_whoever_directs_and_whatever_is_lost(void **state)
{
	static bool at[SECONDS_MAX];
	struct rng rng;

	(void)state;
	for (uint64_t seed = 1; seed <= 20; seed++) {
		struct world *w = world_of_entries();

		rng_init(&rng, seed);
		put_entry(w, (struct entry_wish){.name = "tick", .cron = "* * * * * *"});
		for (int i = 0; i < 300; i++) {
			uint64_t what = rng_below(&rng, 40);

			world_pass(w, rng_below(&rng, 2 * SECOND));
			if (what == 0) {
				int other = w->leader == 0 ? 1 : 0;

				world_fail_over(w);
				w->director[1 - other] =
					world_director(w, (uint8_t)(1 - other), 100000);
				announce(w);
			} else if (what < 6) {
				w->store = what < 4 ? STORE_UNSURE : STORE_FORGETS;
			} else if (what < 8) {
				w->store = STORE_SLOW;
			} else {
				world_release(w, STORE_GOOD);
			}
		}
		world_release(w, STORE_GOOD);
		world_pass(w, 5 * SECOND);
		(void)times_of(w, at);
		no_second_is_left_out(at, 1, (uint32_t)((w->wall_us - WALL) / SECOND) - 2, 1);
		world_close(w);
	}
}

/* An hour in which nobody directs. */
static uint32_t made_up(enum catchup catchup)
{
	static bool at[SECONDS_MAX];
	struct world *w = world_of_entries();
	uint32_t count;

	put_entry(w,
		  (struct entry_wish){.name = "t", .cron = "*/30 * * * * *", .catchup = catchup});
	world_pass(w, 100 * SECOND);
	count = times_of(w, at);
	w->now_us += 3600 * (uint64_t)SECOND;
	w->wall_us += 3600 * (uint64_t)SECOND;
	world_fail_over(w);
	world_pass(w, SECOND);
	count = times_of(w, at) - count;
	world_close(w);
	return count;
}

static void what_was_missed_for_long_is_made_up_for_as_the_entry_says(void **state)
{
	(void)state;
	assert_int_equal(made_up(CATCHUP_ALL), 120);
	assert_int_equal(made_up(CATCHUP_LAST), 3); /* one, and the two of the last minute */
	assert_int_equal(made_up(CATCHUP_NONE), 2);
}

static void an_entry_that_is_alone_waits_for_its_job_s_end(void **state)
{
	static bool at[SECONDS_MAX];
	struct world *w = world_of_entries();
	struct fired_record fired;
	struct state_key key = state_key_named(STATE_FIRED, "t");
	struct bytes value;

	(void)state;
	world_connect(w, 0);
	put_entry(w, (struct entry_wish){.name = "t", .cron = "* * * * * *", .alone = true});
	world_pass(w, 4 * SECOND);
	assert_int_equal(times_of(w, at), 1);
	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(fired_record_decode(value, &fired), OK);
	assert_string_equal(fired.reason, "the previous job had not ended");
	end_job(w, 0, fired.job, 0);
	world_fail_over(w);
	world_pass(w, 3 * SECOND);
	assert_int_equal(times_of(w, at), 2);
	world_close(w);
}

static void what_is_paused_begins_nothing_and_makes_up_for_nothing(void **state)
{
	static bool at[SECONDS_MAX];
	struct world *w = world_of_entries();

	(void)state;
	put_entry(w, (struct entry_wish){.name = "t", .cron = "* * * * * *"});
	world_pass(w, 10 * SECOND + 1000);
	pause_entry(w, "t", true);
	world_pass(w, 20 * SECOND);
	assert_int_equal(times_of(w, at), 10);
	pause_entry(w, "t", false);
	world_pass(w, 5 * SECOND);
	assert_int_equal(times_of(w, at), 15);
	assert_false(at[20]);
	world_close(w);
}

static void an_entry_put_anew_stays_paused(void **state)
{
	static bool at[SECONDS_MAX];
	struct world *w = world_of_entries();

	(void)state;
	put_entry(w, (struct entry_wish){.name = "t", .cron = "* * * * * *"});
	pause_entry(w, "t", true);
	put_entry(w, (struct entry_wish){.name = "t", .cron = "*/2 * * * * *"});
	world_pass(w, 10 * SECOND);
	assert_int_equal(times_of(w, at), 0);
	pause_entry(w, "t", false);
	world_pass(w, 10 * SECOND);
	assert_int_equal(times_of(w, at), 5);
	world_close(w);
}

/* The first batch that the slow store keeps. */
static void commit_first(struct world *w)
{
	struct note n = w->slow[0];

	assert_true(w->slow_count > 0);
	memmove(w->slow, w->slow + 1, --w->slow_count * sizeof(n));
	world_commit(w, &n, STORE_GOOD);
	free(n.body);
	world_pump(w);
}

static void a_time_comes_once_though_its_entry_is_put_anew_just_then(void **state)
{
	static bool at[SECONDS_MAX];
	struct world *w = world_of_entries();

	(void)state;
	put_entry(w, (struct entry_wish){.name = "t", .cron = "*/2 * * * * *"});
	world_pass(w, 4 * SECOND - GATHERED_US);
	w->store = STORE_SLOW;
	ask_entry(w, (struct entry_wish){.name = "t", .cron = "* * * * * *"});
	world_pass(w, 2 * GATHERED_US);
	assert_int_equal(w->slow_count, 2); /* the entry, and the job of the fourth second */
	commit_first(w);
	world_pass(w, 2 * GATHERED_US);
	world_release(w, STORE_GOOD);
	world_pass(w, 2 * SECOND);
	assert_int_equal(times_of(w, at), 4);
	no_second_is_left_out(at, 4, 6, 1);
	world_close(w);
}

static const char needy[] = "[job]\nrun = greet ${who}\n[parameter who]\n";

static void a_service_that_the_calendar_runs_is_not_removed(void **state)
{
	struct world *w = world_of_entries();

	(void)state;
	put_entry(w, (struct entry_wish){.name = "t", .cron = "@daily"});
	refused(service(w, RPC_SERVICE_REMOVE, 7, "greet", ""), EXIT_ERROR,
		"calendar entry t uses this service; remove the entry first");
	world_close(w);
}

static void it_is_not_removed_either_when_another_entry_is_gone(void **state)
{
	struct world *w = world_of_entries();
	struct buffer b;
	enum err err;

	(void)state;
	put_entry(w, (struct entry_wish){.name = "a", .cron = "@daily"});
	put_entry(w, (struct entry_wish){.name = "b", .cron = "@daily"});
	buffer_init(&b, FRAME_MAX);
	err = calendar_request_encode(&(struct calendar_request){"a", false}, &b);
	good(answer_of(w, ask(w, RPC_CALENDAR_REMOVE, 7, err, &b)));
	refused(service(w, RPC_SERVICE_REMOVE, 7, "greet", ""), EXIT_ERROR,
		"calendar entry b uses this service; remove the entry first");
	refused(service(w, RPC_SERVICE_PUT, 7, "greet", needy), EXIT_ERROR,
		"calendar entry b cannot run the new job file: who must be set: --set who=…");
	world_close(w);
}

static void a_service_stays_as_the_calendar_needs_it(void **state)
{
	struct world *w = world_of_entries();

	(void)state;
	put_entry(w, (struct entry_wish){.name = "t", .cron = "@daily"});
	refused(service(w, RPC_SERVICE_PUT, 7, "greet", needy), EXIT_ERROR,
		"calendar entry t cannot run the new job file: who must be set: --set who=…");
	world_close(w);
}

/* As a director of an earlier version took it, which did not ask the calendar. */
static void replace_service(struct world *w, const char *name, const char *text)
{
	const struct service_record service = {.uid = 7, .text = bytes_str(text)};
	struct state_key key = state_key_named(STATE_SERVICE, name);
	struct buffer b;

	buffer_init(&b, FRAME_MAX);
	assert_int_equal(service_record_encode(&service, &b), OK);
	assert_int_equal(kv_put(w->kv, state_key_bytes(&key), buffer_bytes(&b)), OK);
	buffer_fini(&b);
}

static void an_entry_whose_service_can_not_run_says_so_and_goes_on(void **state)
{
	static bool at[SECONDS_MAX];
	struct world *w = world_of_entries();
	struct state_key key = state_key_named(STATE_FIRED, "t");
	struct fired_record fired;
	struct bytes value;

	(void)state;
	put_entry(w, (struct entry_wish){.name = "t", .cron = "* * * * * *"});
	replace_service(w, "greet", needy);
	world_pass(w, 3 * SECOND);
	assert_int_equal(times_of(w, at), 0);
	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(fired_record_decode(value, &fired), OK);
	assert_string_equal(fired.reason, "greet: who must be set: --set who=…");
	good(service(w, RPC_SERVICE_PUT, 7, "greet", file));
	world_pass(w, 2 * SECOND);
	assert_int_equal(times_of(w, at), 2);
	world_close(w);
}

static void each_time_zone_is_read_once_and_few_at_a_time(void **state)
{
	struct world *w = world_of_entries();
	char zone[16];

	(void)state;
	for (uint32_t i = 0; i < TIMEZONES_MAX; i++) {
		snprintf(zone, sizeof(zone), "Zone-%u", i);
		put_entry(w, (struct entry_wish){.name = zone, .cron = "@daily", .zone = zone});
	}
	assert_int_equal(w->reads, TIMEZONES_MAX);
	w->reads = 0;
	world_fail_over(w);
	world_pass(w, SECOND);
	assert_int_equal(w->reads, TIMEZONES_MAX);
	assert_int_equal(w->reads_most, TIMEZONE_READS_PER_TURN);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_service_is_refused_with_a_sentence),
		cmocka_unit_test(a_service_runs_with_what_is_set_and_is_shown_as_it_was_written),
		cmocka_unit_test(
			a_persons_key_wins_over_the_files_and_the_files_over_one_that_was_made),
		cmocka_unit_test(each_time_zone_is_read_once_and_few_at_a_time),
		cmocka_unit_test(an_entry_put_anew_stays_paused),
		cmocka_unit_test(a_time_comes_once_though_its_entry_is_put_anew_just_then),
		cmocka_unit_test(a_service_that_the_calendar_runs_is_not_removed),
		cmocka_unit_test(it_is_not_removed_either_when_another_entry_is_gone),
		cmocka_unit_test(a_service_stays_as_the_calendar_needs_it),
		cmocka_unit_test(an_entry_whose_service_can_not_run_says_so_and_goes_on),
		cmocka_unit_test(what_is_paused_begins_nothing_and_makes_up_for_nothing),
		cmocka_unit_test(an_entry_that_is_alone_waits_for_its_job_s_end),
		cmocka_unit_test(what_was_missed_for_long_is_made_up_for_as_the_entry_says),
		cmocka_unit_test(each_time_has_one_job_whoever_directs_and_whatever_is_lost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
