/* Output that waits for its turn outlasts the process that has taken it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/job/follow/ordered_output.h"

#define CHANGING_POSITION 1u
#define WAITING_COUNT     1000u
#define KILL_COUNT        100u
#define PIECE_SIZE        65536u /* that a sink gets */
#define REST_SIZE         100u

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

static void write_piece_and_rest(struct ordered_output *o)
{
	struct element_writer writer;

	element_writer_open(&writer, o, CHANGING_POSITION);
	for (uint32_t i = 0; i < PIECE_SIZE + REST_SIZE; i++)
		fputc(i < PIECE_SIZE ? 'p' : 'r', writer.files[STREAM_OUT]);
	element_writer_close(&writer, true);
}

static bool stop_at_piece_and_exit_at_rest(void *, uint32_t, uint32_t, struct bytes data)
{
	if (data.len < PIECE_SIZE)
		_exit(0);
	return raise(SIGSTOP) == 0;
}

/* It takes nothing. */
static bool check_piece_or_rest(void *context, uint32_t, uint32_t, struct bytes data)
{
	bool *is_valid = context;

	*is_valid = data.len == (data.data[0] == 'p' ? PIECE_SIZE : REST_SIZE) && data.data[0] != 0;
	return false;
}

static void the_rest_of_a_segment_is_right_after_each_instruction(void **)
{
	const volatile sig_atomic_t interrupted = 0;
	struct ordered_output o;
	uint32_t wrong_count = 0;
	int status;

	ordered_output_init(&o, &interrupted);
	write_piece_and_rest(&o);
	const pid_t pid = fork();

	assert_true(pid >= 0);
	if (pid == 0) {
		if (ptrace(PTRACE_TRACEME, 0, NULL, NULL) == 0)
			(void)!ordered_output_take_rest(&o, stop_at_piece_and_exit_at_rest, NULL);
		_exit(1);
	}
	while (waitpid(pid, &status, 0) == pid && WIFSTOPPED(status)) {
		bool is_valid = false;

		assert_false(ordered_output_take_rest(&o, check_piece_or_rest, &is_valid));
		wrong_count += !is_valid;
		assert_int_equal(ptrace(PTRACE_SINGLESTEP, pid, NULL, NULL), 0);
	}
	ordered_output_fini(&o);
	assert_int_equal(wrong_count, 0);
	if (status != 0) /* an emulator has no ptrace() */
		skip();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(waiting_output_is_whole_after_a_kill_at_any_moment),
		cmocka_unit_test(the_rest_of_a_segment_is_right_after_each_instruction),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
