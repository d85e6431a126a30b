/* What keeper.lock proves, with a real process as the keeper. Editing the record stands in for
 * another boot or machine. */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "core/os/fd.h"
#include "sched/worker/keeper/os/keeper_lock.h"

enum word { WORD_MACHINE, WORD_BOOT };

static char directory[32], lock_path[64], problem[SELF_TEST_DETAIL_MAX];

static int set_up(void **state)
{
	(void)state;
	snprintf(directory, sizeof(directory), "/tmp/witan-lock-XXXXXX");
	assert_non_null(mkdtemp(directory));
	snprintf(lock_path, sizeof(lock_path), "%s/keeper.lock", directory);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	unlink(lock_path);
	return rmdir(directory);
}

/* Returns a process that has called `prepare`, and then stopped itself. */
static pid_t start_process(bool (*prepare)(void))
{
	const pid_t pid = fork();
	int status;

	assert_true(pid >= 0);
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (prepare())
			raise(SIGSTOP);
		_exit(1);
	}
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	assert_true(WIFSTOPPED(status));
	return pid;
}

static void kill_process(pid_t pid)
{
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static bool take_lock(void)
{
	return keeper_lock_take(directory) >= 0;
}

static bool take_and_release_lock(void)
{
	return keeper_lock_release(keeper_lock_take(directory));
}

static bool take_read_lock(void)
{
	return fcntl(open(lock_path, O_RDONLY), F_SETLK, &(struct flock){.l_type = F_RDLCK}) == 0;
}

static void write_record(const char *text)
{
	AUTO_FD fd = open(lock_path, O_WRONLY | O_CREAT, 0600);

	assert_true(fd_write_all(fd, bytes_str(text)));
}

static void change_word(enum word word)
{
	char text[512];

	(void)read_file_string(lock_path, text, sizeof(text));
	char *first = word == WORD_MACHINE ? text : strchr(text, ' ') + 1;

	*first = *first == '0' ? '1' : '0';
	write_record(text);
}

static void replace_by_copy(void)
{
	AUTO_FD original = open(lock_path, O_RDONLY); /* keeps its inode from being used again */
	char text[512];

	assert_true(original >= 0);
	(void)read_file_string(lock_path, text, sizeof(text));
	assert_int_equal(unlink(lock_path), 0);
	write_record(text);
}

static void expect_proof(void)
{
	assert_true(keeper_lock_proves_exit(directory, problem));
}

static void expect_problem(const char *text)
{
	assert_false(keeper_lock_proves_exit(directory, problem));
	assert_non_null(strstr(problem, text));
}

static void original_is_proof_once_it_is_unlocked(void **state)
{
	const pid_t keeper = start_process(take_lock);

	(void)state;
	expect_problem("still runs");
	kill_process(keeper);
	expect_proof();
}

static void copy_is_proof_once_the_process_is_gone(void **state)
{
	const pid_t keeper = start_process(take_lock);

	(void)state;
	replace_by_copy();
	expect_problem("still runs");
	kill_process(keeper);
	expect_proof();
}

static void reader_is_not_taken_for_a_keeper(void **state)
{
	(void)state;
	kill_process(start_process(take_lock));
	const pid_t reader = start_process(take_read_lock);

	expect_proof();
	kill_process(reader);
}

static void reboot_is_proof_only_with_the_original(void **state)
{
	char machine[64];

	(void)state;
	(void)read_file_string("/etc/machine-id", machine, sizeof(machine));
	kill_process(start_process(take_lock));
	change_word(WORD_BOOT);
	if (strlen(machine) >= 32)
		expect_proof();
	replace_by_copy();
	expect_problem("on another machine");
}

/* In a systemd-nspawn container, ProtectProc= shows the agent the host's boot id. */
static void held_lock_outweighs_another_boot(void **state)
{
	const pid_t keeper = start_process(take_lock);

	(void)state;
	change_word(WORD_BOOT);
	expect_problem("still runs");
	kill_process(keeper);
}

static void recorded_exit_needs_no_machine_id(void **state)
{
	(void)state;
	kill_process(start_process(take_and_release_lock));
	change_word(WORD_BOOT);
	change_word(WORD_MACHINE);
	expect_proof();
	replace_by_copy();
	expect_problem("on another machine");
}

static void next_keeper_erases_the_recorded_exit(void **state)
{
	(void)state;
	kill_process(start_process(take_and_release_lock));
	kill_process(start_process(take_lock));
	change_word(WORD_BOOT);
	change_word(WORD_MACHINE);
	expect_problem("on another machine");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(original_is_proof_once_it_is_unlocked),
		TEST(copy_is_proof_once_the_process_is_gone),
		TEST(reader_is_not_taken_for_a_keeper),
		TEST(reboot_is_proof_only_with_the_original),
		TEST(held_lock_outweighs_another_boot),
		TEST(recorded_exit_needs_no_machine_id),
		TEST(next_keeper_erases_the_recorded_exit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
