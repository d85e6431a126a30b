#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sched/worker/spawn/output_pump.h"

struct world {
	char directory[32], out[48], err[48];
	struct output_pump pump;
	int write[STREAM_COUNT];
};

static int set_up(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	assert_non_null(w);
	strcpy(w->directory, "/tmp/witan-pump-XXXXXX");
	assert_non_null(mkdtemp(w->directory));
	snprintf(w->out, sizeof(w->out), "%s/out", w->directory);
	snprintf(w->err, sizeof(w->err), "%s/err", w->directory);
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	struct world *w = *state;

	unlink(w->out);
	unlink(w->err);
	rmdir(w->directory);
	free(w);
	return 0;
}

static void begin(struct world *w, const char *out)
{
	assert_true(output_pump_open(&w->pump, (const char *const[]){out, w->err}, geteuid(), -1,
				     w->write));
}

static void say(int fd, const char *text)
{
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
}

/* As `echo TEXT >/dev/stdout` does it. */
static void say_by_name(int fd, const char *text)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	int again = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0666);
	assert_true(again >= 0);
	say(again, text);
	close(again);
}

static void ends(struct world *w)
{
	close(w->write[STREAM_OUT]);
	close(w->write[STREAM_ERR]);
	output_pump_close(&w->pump);
}

static void assert_file(const char *path, const char *text)
{
	char got[256] = "";
	FILE *file = fopen(path, "re");

	assert_non_null(file);
	(void)!fread(got, 1, sizeof(got) - 1, file);
	(void)fclose(file);
	assert_string_equal(got, text);
}

static void what_is_written_by_name_keeps_its_place(void **state)
{
	struct world *w = *state;

	for (int threads = 0; threads < 2; threads++) {
		begin(w, w->out);
		assert_true(!threads || output_pump_start(&w->pump));
		say(w->write[STREAM_OUT], "a");
		say_by_name(w->write[STREAM_OUT], "b");
		say(w->write[STREAM_ERR], "x");
		say(w->write[STREAM_OUT], "c");
		say_by_name(w->write[STREAM_ERR], "y");
		ends(w);
		assert_false(output_pump_has_lost(&w->pump));
		assert_file(w->out, threads ? "abcabc" : "abc");
		assert_file(w->err, threads ? "xyxy" : "xy");
	}
}

static void who_leaves_somebody_behind_that_could_write_ends_all_the_same(void **state)
{
	struct world *w = *state;

	begin(w, w->out);
	assert_true(output_pump_start(&w->pump));
	int left = dup(w->write[STREAM_OUT]);
	say(left, "a");
	ends(w);
	assert_file(w->out, "a");
	close(left);
}

static void who_was_left_behind_and_writes_for_ever_holds_up_nobody(void **state)
{
	struct world *w = *state;

	begin(w, w->out);
	pid_t left = fork();
	assert_true(left >= 0);
	if (left == 0) {
		close(w->pump.pipe_fds[STREAM_OUT]);
		while (write(w->write[STREAM_OUT], "for ever", 8) > 0)
			;
		_exit(0);
	}
	while (output_pump_is_empty(&w->pump))
		;
	ends(w);
	assert_int_equal(waitpid(left, NULL, 0), left); /* nobody reads any more */
	assert_false(output_pump_has_lost(&w->pump));
}

static void where_somebody_removed_the_directory_nothing_is_lost(void **state)
{
	struct world *w = *state;

	begin(w, "/nowhere/out");
	say(w->write[STREAM_OUT], "a");
	ends(w);
	assert_false(output_pump_has_lost(&w->pump));
}

static void who_wrote_nothing_has_no_files(void **state)
{
	struct world *w = *state;

	begin(w, w->out);
	close(w->write[STREAM_OUT]);
	close(w->write[STREAM_ERR]);
	assert_false(output_pump_close(&w->pump));
	assert_int_equal(access(w->out, F_OK), -1);
}

static void what_a_file_does_not_take_is_lost_and_holds_up_nobody(void **state)
{
	static char much[1u << 20];
	struct world *w = *state;

	begin(w, "/dev/full");
	assert_true(output_pump_start(&w->pump));
	assert_int_equal(write(w->write[STREAM_OUT], much, sizeof(much)), sizeof(much));
	ends(w);
	assert_int_equal(w->pump.lost_bytes[STREAM_OUT], sizeof(much));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(what_is_written_by_name_keeps_its_place),
		T(who_leaves_somebody_behind_that_could_write_ends_all_the_same),
		T(who_was_left_behind_and_writes_for_ever_holds_up_nobody),
		T(where_somebody_removed_the_directory_nothing_is_lost),
		T(who_wrote_nothing_has_no_files),
		T(what_a_file_does_not_take_is_lost_and_holds_up_nobody),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
