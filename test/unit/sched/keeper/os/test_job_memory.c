/* The memory of a job without a cgroup, on the real kernel: each page counts once, and only the job's. */
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cmocka.h>

#include "core/os/clock.h"
#include "core/os/process.h"
#include "core/os/tree_removal.h"
#include "sched/worker/keeper/os/job_memory.h"
#include "sched/worker/os/process_tree.h"

#define MIB  (UINT64_C(1) << 20)
#define SIZE (32 * MIB)
/* Beside what it holds, a process has its stack and heap, and perhaps a sanitizer's. */
#define SLACK (SIZE / 2)

static struct {
	char workdir[32], file[48], others_file[48];
	struct process_tree tree;
	struct job_memory *memory;
	int socket; /* between the test and the job */
	uint64_t limit, baseline;
} job;

/* --- In the job --- */

static void require(bool is_true)
{
	if (!is_true)
		_exit(1);
}

static void await_test(void)
{
	char byte = 0;

	require(write(job.socket, &byte, 1) == 1 && read(job.socket, &byte, 1) == 1);
}

__attribute__((no_sanitize("thread"))) static void touch(volatile char *pages)
{
	for (uint64_t offset = 0; offset < SIZE; offset += 4096)
		pages[offset] = 1;
}

static char *map(int fd, int flags)
{
	char *pages = mmap(NULL, SIZE, PROT_READ | PROT_WRITE, flags, fd, 0);

	require(pages != MAP_FAILED);
	return pages;
}

static int filled(int fd)
{
	require(fd >= 0 && posix_fallocate(fd, 0, SIZE) == 0);
	return fd;
}

static int create(const char *path)
{
	return filled(open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
}

/* --- In the test --- */

static uint64_t measure_once(enum memory_walk walk, bool *has_scanned)
{
	struct process_tree *trees = &job.tree;
	struct procfs_snapshot all;

	process_trees_sample(&trees, 1, &all);
	const struct memory_sample sample = job_memory_measure(job.memory, &all, trees, walk);

	procfs_snapshot_fini(&all);
	*has_scanned = sample.scan_cpu_us > 0;
	return sample.bytes;
}

/* On a busy machine, a scan ends after the sample that has started it. */
static uint64_t measure(enum memory_walk walk)
{
	bool has_scanned;
	uint64_t bytes = measure_once(walk, &has_scanned);

	while (!has_scanned) {
		usleep(10000);
		bytes = measure_once(walk, &has_scanned);
	}
	return bytes;
}

/* Returns false if the job has exited instead. */
static bool resume_job(void)
{
	char byte = 0;

	return write(job.socket, &byte, 1) == 1 && read(job.socket, &byte, 1) == 1;
}

/* Runs it until its first await_test(). */
static bool start_job(void (*run)(void))
{
	struct memory_source source = {.limit = job.limit,
				       .ownership.started_wall_us =
					       clock_read_us(CLOCK_REALTIME_COARSE)};
	int sockets[2];
	char byte;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets), 0);
	job.tree.leader = fork();
	assert_true(job.tree.leader >= 0);
	job.socket = sockets[job.tree.leader == 0];
	close(sockets[job.tree.leader != 0]);
	if (job.tree.leader == 0) {
		setsid();
		await_test();
		run();
		await_test();
		_exit(0);
	}
	assert_int_equal(read(job.socket, &byte, 1), 1);
	snprintf(source.ownership.workdir, sizeof(source.ownership.workdir), "%s", job.workdir);
	job.memory = job_memory_open(&source);
	job.baseline = measure(WALK_ALWAYS);
	return resume_job();
}

/* The first scan to end may have begun before the job's last step. */
static void expect_growth(enum memory_walk walk, uint64_t wanted)
{
	const uint64_t least = job.baseline + wanted, most = least + 2 * SLACK;
	uint64_t bytes = measure(walk) + SLACK;

	if (bytes < least || bytes > most)
		bytes = measure(walk) + SLACK;
	assert_in_range(bytes, least, most);
}

static int set_up(void **state)
{
	(void)state;
	job = (typeof(job)){.workdir = "/dev/shm/witan-test-XXXXXX"};
	if (mkdtemp(job.workdir) == NULL)
		return -1;
	snprintf(job.file, sizeof(job.file), "%s/file", job.workdir);
	snprintf(job.others_file, sizeof(job.others_file), "%s.other", job.workdir);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	if (job.memory != NULL) {
		job_memory_close(job.memory);
		kill(-job.tree.leader, SIGKILL);
		process_kill(job.tree.leader);
		close(job.socket);
	}
	tree_remove(AT_FDCWD, job.others_file);
	tree_remove(AT_FDCWD, job.workdir);
	return 0;
}

/* --- The cases --- */

/* In a socket's queue, the descriptor is out of sight. */
static void map_memfd_and_open_it_later(void)
{
	char control[CMSG_SPACE(sizeof(int))] __attribute__((aligned(8))) = {0}, byte = 0;
	struct msghdr message = {.msg_iov = &(struct iovec){&byte, 1},
				 .msg_iovlen = 1,
				 .msg_control = control,
				 .msg_controllen = sizeof(control)};
	struct cmsghdr *header = CMSG_FIRSTHDR(&message);
	const int fd = filled(memfd_create("held", MFD_CLOEXEC));
	int queue[2];

	*header = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof(int)),
				   .cmsg_level = SOL_SOCKET,
				   .cmsg_type = SCM_RIGHTS};
	memcpy(CMSG_DATA(header), &fd, sizeof(fd));
	touch(map(fd, MAP_SHARED));
	require(socketpair(AF_UNIX, SOCK_STREAM, 0, queue) == 0);
	require(sendmsg(queue[0], &message, 0) == 1 && close(fd) == 0);
	await_test();
	require(recvmsg(queue[1], &message, 0) == 1);
	for (const uint64_t start_us = clock_read_us(CLOCK_THREAD_CPUTIME_ID);
	     clock_read_us(CLOCK_THREAD_CPUTIME_ID) < start_us + 30000;)
		continue; /* a job that has not run is not scanned again */
}

static void memfd_that_was_counted_as_a_mapping_counts_once(void **state)
{
	(void)state;
	assert_true(start_job(map_memfd_and_open_it_later));
	expect_growth(WALK_ALWAYS, SIZE);
	assert_true(resume_job());
	expect_growth(WALK_NEAR_LIMIT, SIZE);
}

static int touch_and_pause(void *pages)
{
	touch(pages);
	await_test();
	return 0;
}

static void share_address_space(void)
{
	char *stack = map(-1, MAP_PRIVATE | MAP_ANONYMOUS);

	require(syscall(SYS_kcmp, getpid(), getpid(), 0, job.socket, job.socket) == 0);
	require(clone(touch_and_pause, stack + SIZE, CLONE_VM | CLONE_VFORK | SIGCHLD,
		      map(-1, MAP_PRIVATE | MAP_ANONYMOUS)) > 0);
}

static void address_space_of_two_processes_counts_once(void **state)
{
	(void)state;
#ifdef __has_feature
#if __has_feature(thread_sanitizer)
	skip(); /* it takes every clone() for a fork */
#endif
#endif
	if (!start_job(share_address_space))
		skip(); /* kcmp() is not allowed */
	expect_growth(WALK_ALWAYS, SIZE);
}

static void map_own_file_in_container(void)
{
	require(unshare(CLONE_NEWNS) == 0 && mount("", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
	require(mount(job.workdir, "/tmp", NULL, MS_BIND, NULL) == 0);
	const int fd = create("/tmp/file");

	touch(map(fd, MAP_SHARED));
	await_test();
	close(fd);
	await_test();
	unlink("/tmp/file");
}

static void own_file_counts_once_under_any_path(void **state)
{
	(void)state;
	if (!start_job(map_own_file_in_container))
		skip(); /* it takes root */
	expect_growth(WALK_ALWAYS, SIZE);
	assert_true(resume_job()); /* closed */
	expect_growth(WALK_ALWAYS, SIZE);
	assert_true(resume_job()); /* deleted */
	expect_growth(WALK_ALWAYS, SIZE);
}

static void hold_unnamed_files(void)
{
	create(job.file);
	unlink(job.file);
	filled(open("/dev/shm", O_RDWR | O_TMPFILE | O_CLOEXEC, 0600));
}

static void files_that_no_other_program_can_open_count_whole(void **state)
{
	(void)state;
	assert_true(start_job(hold_unnamed_files));
	expect_growth(WALK_ALWAYS, 2 * SIZE);
}

static void attach_to_others_file(void)
{
	await_test();
	map(open(job.others_file, O_RDWR | O_CLOEXEC), MAP_SHARED)[0] = 1;
}

static void deleted_file_of_another_program_does_not_count(void **state)
{
	(void)state;
	assert_true(start_job(attach_to_others_file));
	close(create(job.others_file));
	assert_true(resume_job());
	unlink(job.others_file);
	expect_growth(WALK_ALWAYS, 0);
}

static void fork_and_copy(void)
{
	char *pages = map(-1, MAP_PRIVATE | MAP_ANONYMOUS);

	touch(pages);
	for (uint32_t i = 0; i < 3; i++)
		if (fork() == 0)
			pause();
	await_test();
	touch(pages);
}

static void copied_pages_count_at_a_check_of_the_limit(void **state)
{
	(void)state;
	job.limit = SIZE + SLACK;
	assert_true(start_job(fork_and_copy));
	expect_growth(WALK_ALWAYS, SIZE);
	assert_true(resume_job());
	expect_growth(WALK_NEAR_LIMIT, 2 * SIZE);
}

static void exchange_directory_and_link(void)
{
	require(chdir(job.workdir) == 0 && mkdir("directory", 0700) == 0);
	require(symlink(job.others_file, "link") == 0);
	if (fork() == 0)
		for (;;)
			renameat2(AT_FDCWD, "directory", AT_FDCWD, "link", RENAME_EXCHANGE);
}

static void scan_follows_no_link_that_replaces_a_directory(void **state)
{
	struct file_ownership ownership = {0};
	char others[64];
	uint64_t bytes = 0;

	(void)state;
	snprintf(ownership.workdir, sizeof(ownership.workdir), "%s", job.workdir);
	snprintf(others, sizeof(others), "%s/file", job.others_file);
	assert_int_equal(mkdir(job.others_file, 0700), 0);
	close(create(others));
	assert_true(start_job(exchange_directory_and_link));
	for (const uint64_t start_us = clock_now_us(); clock_now_us() < start_us + 1000000;) {
		struct tmpfs_files files = {.ownership = &ownership};

		tmpfs_files_find(&files, &(struct procfs_snapshot){0});
		bytes += files.bytes;
		tmpfs_files_fini(&files);
	}
	assert_int_equal(bytes, 0);
}

static void fill_subdirectory(void)
{
	require(chdir(job.workdir) == 0 && mkdir("a", 0700) == 0 && mkdir("a/b", 0700) == 0);
	close(create("a/b/file"));
	require(link("a/b/file", "a/link") == 0);
}

static void file_in_a_subdirectory_counts_once(void **state)
{
	(void)state;
	assert_true(start_job(fill_subdirectory));
	expect_growth(WALK_ALWAYS, SIZE);
}

#define JOB_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		JOB_TEST(memfd_that_was_counted_as_a_mapping_counts_once),
		JOB_TEST(address_space_of_two_processes_counts_once),
		JOB_TEST(own_file_counts_once_under_any_path),
		JOB_TEST(files_that_no_other_program_can_open_count_whole),
		JOB_TEST(deleted_file_of_another_program_does_not_count),
		JOB_TEST(copied_pages_count_at_a_check_of_the_limit),
		JOB_TEST(scan_follows_no_link_that_replaces_a_directory),
		JOB_TEST(file_in_a_subdirectory_counts_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
