/* Starts in threads, with a directory of users that may not answer: its call stands here in place of the C library's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>
#include <poll.h>
#include <pwd.h>
#include <semaphore.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/os/clock.h"
#include "sched/worker/keeper/os/spawn_pool.h"
#include "test/unit/sched/launch_place.h"

#define SECOND UINT64_C(1000000)

static sem_t answers;       /* of the directory of users, for one question each */
static _Atomic int trouble; /* why it has none; 0: it has */

int getpwnam_r(const char *name, struct passwd *entry, char *text, size_t size, struct passwd **out)
{
	static char home[] = "/";

	while (sem_wait(&answers) != 0)
		must(errno == EINTR);
	must((size_t)snprintf(text, size, "%s", name) < size);
	*entry = (struct passwd){
		.pw_name = text, .pw_dir = home, .pw_uid = geteuid(), .pw_gid = getegid()};
	*out = strcmp(name, "nobody-knows") == 0 || trouble ? NULL : entry;
	return trouble;
}

struct world {
	struct place place;
	struct spawn_pool *starts;
	uint64_t now_us;
};

static int set_up(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	must(w != NULL);
	must(sem_init(&answers, 0, 0) == 0);
	place_open(&w->place);
	w->starts = spawn_pool_open(w->place.launcher);
	w->now_us = clock_now_us();
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	struct world *w = *state;

	spawn_pool_close(w->starts);
	place_close(&w->place);
	sem_destroy(&answers);
	free(w);
	return 0;
}

/* `user` comes back with its result. */
static void begin(struct world *w, const char *user)
{
	static const char *const argv[] = {"/bin/true", NULL};
	struct spawn_request spawn = place_spawn(&w->place, argv);

	spawn.user = user;
	spawn_pool_submit(w->starts, &spawn, (void *)(uintptr_t)user, w->now_us);
}

/* Whose result comes next; its process is waited for. */
static const char *next(struct world *w, struct launch_result *out)
{
	int status;
	void *with;

	for (int i = 0; i < 10000; i++) {
		if (!spawn_pool_take_result(w->starts, w->now_us, out, &with)) {
			poll(NULL, 0, 1);
			continue;
		}
		if (out->err == OK) {
			assert_int_equal(waitpid(out->pid, &status, 0), out->pid);
			output_pump_close(&out->pump);
		}
		return with;
	}
	fail_msg("no start comes to an end");
	return NULL;
}

static void who_waits_for_its_user_holds_up_nobody(void **state)
{
	struct world *w = *state;
	struct launch_result launched;

	begin(w, "slow");
	begin(w, "");
	assert_string_equal(next(w, &launched), "");
	assert_int_equal(launched.err, OK);
	sem_post(&answers);
	assert_string_equal(next(w, &launched), "slow");
	assert_int_equal(launched.err, OK);
}

static void a_user_that_nobody_tells_of_is_not_waited_for(void **state)
{
	struct world *w = *state;
	struct launch_result launched;

	begin(w, "slow");
	w->now_us += 6 * SECOND;
	assert_string_equal(next(w, &launched), "slow");
	assert_int_equal(launched.err, ERR_IO);
	assert_int_equal(launched.errnum, ETIMEDOUT);
	assert_int_equal(spawn_pool_poll_timeout_ms(w->starts, w->now_us), -1);
	for (int i = 0; i < 5; i++) /* the others go on, and that thread when it is answered */
		begin(w, "");
	sem_post(&answers);
	for (int i = 0; i < 5; i++)
		assert_string_equal(next(w, &launched), "");
	while (spawn_pool_take_result(w->starts, w->now_us, &launched, &(void *){NULL}))
		;
}

static void a_user_that_there_is_not_is_asked_for_again(void **state)
{
	struct world *w = *state;
	struct launch_result launched;

	for (int i = 0; i < 2; i++) {
		begin(w, "nobody-knows");
		sem_post(&answers);
		assert_string_equal(next(w, &launched), "nobody-knows");
		assert_string_equal(launched.reason, "no such user on this worker");
	}
}

/* The job is as good as before: another worker may know him, or this one in a moment. */
static void a_directory_in_trouble_does_not_say_that_there_is_no_such_user(void **state)
{
	struct world *w = *state;
	struct launch_result launched;

	trouble = EIO;
	begin(w, "somebody");
	sem_post(&answers);
	assert_string_equal(next(w, &launched), "somebody");
	trouble = 0;
	assert_int_equal(launched.err, ERR_IO);
	assert_int_equal(launched.errnum, ETIMEDOUT);
	begin(w, "somebody");
	sem_post(&answers);
	assert_string_equal(next(w, &launched), "somebody");
	assert_int_equal(launched.err, OK);
}

/* What a thread heard long after its start was given up is not what a later one is told. */
static void an_answer_that_came_too_late_is_asked_for_again(void **state)
{
	struct world *w = *state;
	struct launch_result launched;

	begin(w, "nobody-knows");
	w->now_us += 6 * SECOND;
	assert_string_equal(next(w, &launched), "nobody-knows");
	assert_int_equal(launched.errnum, ETIMEDOUT);
	sem_post(&answers);
	poll(NULL, 0, 50);
	assert_false(spawn_pool_take_result(w->starts, w->now_us, &launched, &(void *){NULL}));
	begin(w, "nobody-knows");
	w->now_us += 6 * SECOND;
	assert_string_equal(next(w, &launched), "nobody-knows");
	assert_int_equal(launched.errnum, ETIMEDOUT); /* it was asked */
	sem_post(&answers);
	poll(NULL, 0, 50);
	assert_false(spawn_pool_take_result(w->starts, w->now_us, &launched, &(void *){NULL}));
}

/* Not one thread more for each who is asked for in vain: the others would have none left. */
static void a_directory_that_never_answers_takes_no_thread_for_each_start(void **state)
{
	struct world *w = *state;
	struct launch_result launched;
	char user[80][16];

	for (int i = 0; i < 160; i++) { /* one user, then many */
		snprintf(user[i / 2], sizeof(user[0]), "slow%d", i < 80 ? 0 : i);
		w->now_us += SECOND;
		begin(w, user[i / 2]);
		w->now_us += 6 * SECOND;
		assert_ptr_equal(next(w, &launched), user[i / 2]);
		assert_int_equal(launched.errnum, ETIMEDOUT);
	}
	w->now_us += SECOND;
	begin(w, "");
	assert_string_equal(next(w, &launched), "");
	assert_int_equal(launched.err, OK);
	for (int i = 0; i < 160; i++)
		sem_post(&answers);
	poll(NULL, 0, 100);
	while (spawn_pool_take_result(w->starts, w->now_us, &launched, &(void *){NULL}))
		;
}

#define FRESH(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		FRESH(a_user_that_nobody_tells_of_is_not_waited_for),
		FRESH(a_user_that_there_is_not_is_asked_for_again),
		FRESH(a_directory_in_trouble_does_not_say_that_there_is_no_such_user),
		FRESH(a_directory_that_never_answers_takes_no_thread_for_each_start),
		FRESH(an_answer_that_came_too_late_is_asked_for_again),
		FRESH(who_waits_for_its_user_holds_up_nobody),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
