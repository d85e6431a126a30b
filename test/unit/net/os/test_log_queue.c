/* Tests of the log queue, with stderr redirected to a pipe. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "net/os/log_queue.h"

#define LINE_LEN 1000u
#define STALL_MS 60000u

static struct log_queue *queue;
static FILE *pipe_output;
static int saved_stderr;
static pthread_t reader;
static uint32_t lines_in_order;

static int setup(void **state)
{
	char error[200];
	int fds[2];

	(void)state;
	assert_int_equal(pipe(fds), 0);
	saved_stderr = dup(STDERR_FILENO);
	dup2(fds[1], STDERR_FILENO);
	close(fds[1]);
	pipe_output = fdopen(fds[0], "r");
	lines_in_order = 0;
	queue = log_queue_open("stderr", false, error);
	return queue == NULL;
}

static void write_lines(uint32_t count)
{
	char text[LINE_LEN + 1];

	for (uint32_t i = 1; i <= count; i++) {
		snprintf(text, sizeof(text), "%0*u", (int)LINE_LEN, i);
		log_queue_write(queue, LOG_LEVEL_INFO, 0, "", text);
	}
}

static void *read_lines(void *context)
{
	char line[2 * LINE_LEN];
	unsigned long previous = 0;

	while (fgets(line, sizeof(line), pipe_output)) {
		const char *text = strrchr(line, ' ');
		unsigned long number = text ? strtoul(text, NULL, 10) : 0;

		lines_in_order += number > previous;
		previous = number;
	}
	return context;
}

static void close_and_join(void)
{
	log_queue_close(queue, STALL_MS);
	dup2(saved_stderr, STDERR_FILENO);
	close(saved_stderr);
	pthread_join(reader, NULL);
	fclose(pipe_output);
}

static void late_reader_gets_every_line_at_exit(void **state)
{
	int flags = fcntl(STDERR_FILENO, F_GETFL);

	(void)state;
	write_lines(2000);
	assert_false(log_queue_flush(queue, 20));
	assert_int_equal(fcntl(STDERR_FILENO, F_GETFL), flags);
	assert_int_equal(pthread_create(&reader, NULL, read_lines, NULL), 0);
	close_and_join();
	assert_int_equal(lines_in_order, 2000);
}

static void non_blocking_stderr_loses_nothing(void **state)
{
	assert_int_equal(fcntl(STDERR_FILENO, F_SETFL, O_NONBLOCK), 0);
	late_reader_gets_every_line_at_exit(state);
}

static void overflow_is_counted_and_reported_after_recovery(void **state)
{
	const uint32_t count = 2 * LOG_QUEUE_MAX / LINE_LEN;

	(void)state;
	write_lines(count);
	uint64_t dropped = log_queue_dropped(queue);
	assert_true(dropped > 0);
	assert_int_equal(log_queue_take_gap(queue), 0);
	assert_int_equal(pthread_create(&reader, NULL, read_lines, NULL), 0);
	assert_true(log_queue_flush(queue, STALL_MS));
	assert_int_equal(log_queue_take_gap(queue), dropped);
	assert_int_equal(log_queue_take_gap(queue), 0);
	close_and_join();
	assert_int_equal(lines_in_order + dropped, count);
}

static void failed_writes_are_counted(void **state)
{
	char error[200];

	(void)state;
	queue = log_queue_open("file:/dev/full", false, error);
	write_lines(3);
	assert_true(log_queue_flush(queue, STALL_MS));
	assert_int_equal(log_queue_dropped(queue), 3);
	assert_int_equal(log_queue_take_gap(queue), 0);
	log_queue_close(queue, STALL_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(late_reader_gets_every_line_at_exit, setup),
		cmocka_unit_test_setup(non_blocking_stderr_loses_nothing, setup),
		cmocka_unit_test_setup(overflow_is_counted_and_reported_after_recovery, setup),
		cmocka_unit_test(failed_writes_are_counted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
