/* Output that waits for its turn outlasts the process that has taken it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/job/follow/ordered_output.h"

#define CHANGING_POSITION 1u
#define WAITING_COUNT     1000u
#define KILL_COUNT        100u

static void write_position(struct ordered_output *o, uint32_t position, bool is_complete)
{
	struct element_writer writer;

	element_writer_open(&writer, o, position);
	(void)fwrite(&position, sizeof(position), 1, writer.files[STREAM_OUT]);
	element_writer_close(&writer, is_complete);
}

/* Each write moves all later segments up, and back down when it is dropped. */
static void kill_during_changes(struct ordered_output *o, uint32_t delay_us)
{
	int started[2];
	char byte;

	assert_int_equal(pipe(started), 0);
	const pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid == 0) {
		(void)!write(started[1], "", 1);
		for (;;)
			write_position(o, CHANGING_POSITION, false);
	}
	(void)!read(started[0], &byte, 1);
	usleep(delay_us);
	kill(pid, SIGKILL);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	close(started[0]);
	close(started[1]);
}

static bool expect_next(void *context, uint32_t position, uint32_t stream, struct bytes data)
{
	uint32_t *last = context;

	if (position == CHANGING_POSITION)
		return true;
	assert_int_equal(position, ++*last);
	assert_int_equal(stream, STREAM_OUT);
	assert_int_equal(data.len, sizeof(position));
	assert_memory_equal(data.data, &position, sizeof(position));
	return true;
}

static void waiting_output_is_whole_after_a_kill_at_any_moment(void **state)
{
	const volatile sig_atomic_t interrupted = 0;

	(void)state;
	for (uint32_t i = 0; i < KILL_COUNT; i++) {
		struct ordered_output o;
		uint32_t last = CHANGING_POSITION;

		ordered_output_init(&o, &interrupted);
		for (uint32_t j = 1; j <= WAITING_COUNT; j++)
			write_position(&o, CHANGING_POSITION + j, true);
		kill_during_changes(&o, 200 + i);
		ordered_output_recover(&o);
		assert_true(ordered_output_take_rest(&o, expect_next, &last));
		assert_int_equal(last, CHANGING_POSITION + WAITING_COUNT);
		ordered_output_fini(&o);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(waiting_output_is_whole_after_a_kill_at_any_moment),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
