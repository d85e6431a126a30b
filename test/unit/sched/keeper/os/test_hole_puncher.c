/* The order in which the keeper makes a gap, on a disk whose syncs the test releases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/keeper/os/output_watch.h"

enum { MAX_OUTPUT = 64 << 10, WRITE_SIZE = 256 << 10, TIMEOUT_S = 20 };

static sem_t sync_began, sync_may_end;

/* Replaces the C library's. */
int fdatasync(int)
{
	sem_post(&sync_began);
	sem_wait(&sync_may_end);
	return 0;
}

static void expect_sync(void)
{
	const struct timespec deadline = {.tv_sec = time(NULL) + TIMEOUT_S};

	assert_int_equal(sem_timedwait(&sync_began, &deadline), 0);
}

/* Returns the gap's last byte. */
static uint64_t print_too_much(struct output_watch *w, int fd)
{
	static char data[WRITE_SIZE];

	memset(data, 'x', sizeof(data));
	assert_int_equal(write(fd, data, sizeof(data)), sizeof(data));
	w->next_check_us = 0;
	assert_true(output_watch_check(w, -1, 1));
	return w->limit.streams[STREAM_OUT].gap.to - 1;
}

static bool is_hole(int fd, uint64_t offset)
{
	char byte;

	assert_int_equal(pread(fd, &byte, 1, (off_t)offset), 1);
	return byte == 0;
}

static void data_stays_until_its_gap_is_synced(void **)
{
	char directory[] = "/tmp/witan-holes-XXXXXX", out[64], err[64], index[64];
	struct output_watch w;

	assert_non_null(mkdtemp(directory));
	snprintf(out, sizeof(out), "%s/out", directory);
	snprintf(err, sizeof(err), "%s/err", directory);
	snprintf(index, sizeof(index), "%s/out.index", directory);
	AUTO_FD fd = open(out, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	sem_init(&sync_began, 0, 0);
	sem_init(&sync_may_end, 0, 0);
	output_watch_init(&w, out, err, MAX_OUTPUT, 1);
	const uint64_t first = print_too_much(&w, fd);

	assert_false(is_hole(fd, first));
	expect_sync(); /* of the index */
	const uint64_t second = print_too_much(&w, fd);

	sem_post(&sync_may_end);
	expect_sync(); /* of its directory */
	assert_false(is_hole(fd, first));
	sem_post(&sync_may_end);

	expect_sync(); /* the first one began too early for the second gap */
	assert_true(is_hole(fd, first));
	assert_false(is_hole(fd, second));
	assert_int_equal(hole_puncher_pending_bytes(w.puncher, STREAM_OUT), second - first);

	output_watch_fini(&w); /* the job ends */
	sem_post(&sync_may_end);
	for (int waited_ms = 0; !is_hole(fd, second); waited_ms++) {
		assert_true(waited_ms < TIMEOUT_S * 1000);
		usleep(1000);
	}
	assert_int_equal(unlink(out) | unlink(index) | rmdir(directory), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(data_stays_until_its_gap_is_synced)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
