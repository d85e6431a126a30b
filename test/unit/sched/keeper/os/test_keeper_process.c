/* What a keeper promises of each child, and to its agents. */
#include "core/os/linux_compat.h"
#include "sched/shared/proto/exec/output_index.h"
#include "test/unit/sched/keeper_world.h"

static uint64_t now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_BOOTTIME, &t);
	return (uint64_t)t.tv_sec * 1000000u + (uint64_t)t.tv_nsec / 1000u;
}

static void ack(struct world *w, uint8_t job)
{
	say(w, &(struct keeper_message){.type = KEEPER_ACK, .attempt = attempt_of(job)});
}

static char *file_text(struct world *w, const char *name, char out[4096])
{
	char path[128];

	snprintf(path, sizeof(path), "%s/%s", w->root, name);
	int fd = open(path, O_RDONLY);
	assert_true(fd >= 0);
	ssize_t len = read(fd, out, 4095);
	close(fd);
	out[len < 0 ? 0 : len] = '\0';
	return out;
}

/* The thread sanitizer makes a fork of it: then nobody waits until exec has failed. */
static void needs_vfork(void)
{
#ifdef __has_feature
#if __has_feature(thread_sanitizer)
	skip();
#endif
#endif
}

static void a_program_that_is_not_there_ends_with_127_and_says_so(void **state)
{
	struct world *w = *state;
	char text[4096];

	needs_vfork();
	spawn_with(w, 1, (const char *const[]){"no-such-program", NULL}, 0, ON_LOST_HOLD);
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 127);
	assert_string_equal(w->heard.exited.reason,
			    "could not be executed: No such file or directory; install it on the "
			    "worker, use an --image that has it, or --upload it");
	assert_string_equal(file_text(w, "err1", text),
			    "witan: no-such-program: No such file or directory\n");
}

static void a_file_that_may_not_be_executed_ends_with_126(void **state)
{
	struct world *w = *state;

	needs_vfork();
	spawn_with(w, 1, (const char *const[]){"/etc/passwd", NULL}, 0, ON_LOST_HOLD);
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 126);
}

static void without_a_lease_nothing_that_may_restart_is_started(void **state)
{
	struct world *w = *state;

	spawn_with(w, 1, (const char *const[]){"true", NULL}, 0, ON_LOST_RESTART);
	assert_true(hear(w));
	assert_int_equal(w->heard.type, KEEPER_REFUSED);
}

static void a_child_gets_its_words_and_environment_and_nothing_of_ours(void **state)
{
	struct world *w = *state;
	char text[4096], wanted[256];

	setenv("WITAN_SECRET", "x", 1);
	/* home and name are its user's where the agent says none */
	spawn_shell(w, 1, "env | sort | grep -v -e ^_= -e ^PWD= -e ^HOME=/ -e ^USER=.");
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 0);
	snprintf(wanted, sizeof(wanted),
		 "PATH=/usr/bin:/bin\nWITAN_ATTEMPT=1\nWITAN_JOB=1\n%s\nWITAN_STEP=0\n", node);
	assert_string_equal(file_text(w, "out1", text), wanted);
	assert_int_equal(w->heard.exited.out_size, strlen(text));
}

static void a_child_has_three_descriptors_and_no_more(void **state)
{
	struct world *w = *state;
	char text[4096];

	spawn_with(w, 1, (const char *const[]){"ls", "/proc/self/fd", NULL}, 0, ON_LOST_HOLD);
	hear_until(w, KEEPER_EXITED);
	/* the last is the directory that is being listed */
	assert_string_equal(file_text(w, "out1", text), "0\n1\n2\n3\n");
}

static void a_child_reads_its_secrets_and_can_not_change_them(void **state)
{
	struct world *w = *state;
	char text[4096];

	spawn_on(w, 1,
		 (const char *const[]){
			 "sh", "-c",
			 "cat /dev/fd/3 /dev/fd/4 /dev/fd/3; echo y >/dev/fd/3; ls /proc/self/fd",
			 NULL},
		 0, ON_LOST_HOLD,
		 &(struct exec_options){.secrets = BYTES("\x94\xa1"
							 "A\xc4\x02x\n\xa1"
							 "B\xc4\x02z\n")});
	hear_until(w, KEEPER_EXITED);
	assert_string_equal(file_text(w, "out1", text), "x\nz\nx\n0\n1\n2\n3\n4\n5\n");
}

static void without_a_controller_too_much_memory_ends_a_child_all_the_same(void **state)
{
	struct world *w = *state;

	/* it waits for more while it has too much: only we can end it */
	spawn_on(w, 1,
		 (const char *const[]){"sh", "-c",
				       "(head -c 50000000 /dev/zero; sleep 1000) | tail", NULL},
		 0, ON_LOST_HOLD, &(struct exec_options){.limits.memory = 20u << 20});
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 128 + SIGKILL);
	assert_string_equal(w->heard.exited.reason, "killed: it needed more than 20MiB of memory");
}

static void a_user_that_is_not_there_is_said_in_a_sentence(void **state)
{
	struct world *w = *state;
	struct buffer argv, env;

	say(w, &(struct keeper_message){
		       .type = KEEPER_SPAWN,
		       .attempt = attempt_of(1),
		       .spawn = {.on_lost = ON_LOST_HOLD,
				 .argv = texts(&argv, (const char *const[]){"true", NULL}),
				 .env = texts(&env, (const char *const[]){NULL}),
				 .directory = "/",
				 .user = "no-such-user",
				 .out_path = "/dev/null",
				 .err_path = "/dev/null"}});
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 126);
	assert_string_equal(w->heard.exited.reason, "no such user on this worker");
	buffer_fini(&argv);
	buffer_fini(&env);
}

static void output_goes_to_two_files_and_the_code_comes_back(void **state)
{
	struct world *w = *state;
	char text[4096];

	spawn_shell(w, 1, "echo good; echo bad >&2; exit 7");
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 7);
	assert_int_equal(w->heard.exited.signal, 0);
	assert_int_equal(w->heard.exited.err_size, 4);
	assert_string_equal(file_text(w, "out1", text), "good\n");
	assert_string_equal(file_text(w, "err1", text), "bad\n");
}

static void the_next_agent_finds_what_runs_and_what_ended(void **state)
{
	struct world *w = *state;
	char path[128], script[256];
	int fd = make_pipe(w, "alive", path);
	bool holds = false, ended = false;
	pid_t keeper = w->keeper;

	snprintf(script, sizeof(script), "echo x >%s; exec sleep 1000", path);
	spawn_shell(w, 1, script);
	spawn_shell(w, 2, "exit 5");
	hear_until(w, KEEPER_EXITED);
	close(w->fd);
	connect_agent(w);
	do {
		assert_true(hear(w));
		holds |= w->heard.type == KEEPER_RUNNING && w->heard.attempt.job.b[0] == 1;
		ended |= w->heard.type == KEEPER_EXITED && w->heard.attempt.job.b[0] == 2 &&
			 w->heard.exited.code == 5;
	} while (w->heard.type != KEEPER_LIST_END);
	assert_true(holds);
	assert_true(ended);
	assert_int_equal(w->heard.list_end.pid, keeper);
	ack(w, 2);
	kill_job(w, 1, true);
	hear_until(w, KEEPER_EXITED);
	close(fd);
}

static void the_newest_agent_is_the_one_that_is_heard(void **state)
{
	struct world *w = *state;
	int older = w->fd;
	char byte;

	list_agent(w);
	struct pollfd p = {.fd = older, .events = POLLIN};
	assert_int_equal(poll(&p, 1, WAIT_MS), 1);
	assert_int_equal(recv(older, &byte, 1, 0), 0);
	close(older);
	spawn_shell(w, 1, "exit 0");
	hear_until(w, KEEPER_EXITED);
}

static void when_the_keeper_dies_its_children_do_and_the_next_one_knows_nothing(void **state)
{
	struct world *w = *state;
	char path[128], script[256];
	int fd = make_pipe(w, "alive", path);
	pid_t before = w->keeper;

	snprintf(script, sizeof(script),
		 "exec 9>%s; setsid sleep 1000 & echo x >&9; exec sleep 1000", path);
	spawn_shell(w, 1, script);
	hear_until(w, KEEPER_SPAWNED);
	pipe_says(fd);
	kill(w->keeper, SIGKILL);
	while (hear(w))
		;
	close(w->fd);
	list_agent(w);
	assert_int_equal(w->heard.list_end.count, 0);
	assert_int_not_equal(w->keeper, before);
	pipe_ends(fd); /* the grandchild, too: the new keeper looked for it */
	close(fd);
}

static void an_idle_keeper_ends_with_its_agent(void **state)
{
	struct world *w = *state;
	pid_t before = w->keeper;
	int fd = (int)syscall(SYS_pidfd_open, before, 0);
	struct pollfd p = {.fd = fd, .events = POLLIN};

	assert_true(fd >= 0);
	close(w->fd);
	assert_int_equal(poll(&p, 1, WAIT_MS), 1);
	close(fd);
	list_agent(w);
	assert_int_not_equal(w->keeper, before);
}

static struct output_index_header index_of(struct world *w, struct output_index_entry *entry,
					   uint32_t *count)
{
	uint8_t file[OUTPUT_INDEX_HEADER_SIZE + 16 * OUTPUT_INDEX_ENTRY_SIZE];
	struct output_index_header head;
	char path[128];

	snprintf(path, sizeof(path), "%s/out1.index", w->root);
	int fd = open(path, O_RDONLY);
	assert_true(fd >= 0);
	ssize_t len = read(fd, file, sizeof(file));
	close(fd);
	assert_true(len >= (ssize_t)OUTPUT_INDEX_HEADER_SIZE);
	assert_int_equal(output_index_header_decode(bytes_of(file, (size_t)len), &head), OK);
	*count = (uint32_t)((size_t)len - OUTPUT_INDEX_HEADER_SIZE) / OUTPUT_INDEX_ENTRY_SIZE;
	for (uint32_t i = 0; i < *count; i++)
		entry[i] = output_index_entry_decode(file + OUTPUT_INDEX_HEADER_SIZE +
						     i * OUTPUT_INDEX_ENTRY_SIZE);
	return head;
}

static void the_middle_of_too_much_output_is_cut_and_that_is_said(void **state)
{
	struct world *w = *state;
	struct output_index_entry entry[16];
	uint32_t count;
	char path[128], text[4];

	spawn_with(w, 1,
		   (const char *const[]){"sh", "-c",
					 "head -c 300000 /dev/zero | tr '\\0' a; echo end", NULL},
		   40960, ON_LOST_HOLD);
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.out_size, 300004);
	const struct output_index_header head = index_of(w, entry, &count);
	const struct output_gap cut = head.gaps[STREAM_OUT];
	assert_int_equal(cut.from, 20480);
	assert_in_range(cut.to, 300004 - 20480 - 2 * 4096,
			300004 - 20480); /* it may have been made before the end */
	assert_int_equal(head.gaps[STREAM_ERR].to, 0);
	snprintf(path, sizeof(path), "%s/out1", w->root);
	int fd = open(path, O_RDONLY);
	struct stat st;
	assert_int_equal(fstat(fd, &st), 0);
	/* The hole follows the sync of the index, for which the exit does not wait. */
	for (int waited_ms = 0; st.st_blocks * 512 > 40960 + 3 * 4096; waited_ms++) {
		assert_true(waited_ms < 20000);
		usleep(1000);
		assert_int_equal(fstat(fd, &st), 0);
	}
	assert_int_equal(pread(fd, text, 1, (off_t)cut.from - 1), 1); /* not a byte of ours in it */
	assert_int_equal(text[0], 'a');
	assert_int_equal(pread(fd, text, 1, (off_t)cut.to), 1);
	assert_int_equal(text[0], 'a');
	assert_int_equal(pread(fd, text, 4, 300000), 4);
	assert_memory_equal(text, "end\n", 4);
	close(fd);
}

static void follow(struct world *w, uint64_t out, uint64_t err)
{
	say(w, &(struct keeper_message){.type = KEEPER_FOLLOW,
					.attempt = attempt_of(1),
					.follow = {.out_size = out, .err_size = err}});
	hear_until(w, KEEPER_OUTPUT);
}

static void who_follows_is_told_of_more_and_the_index_has_the_order(void **state)
{
	struct world *w = *state;
	struct output_index_entry entry[16];
	uint32_t count;
	char path[128], script[256];

	snprintf(path, sizeof(path), "%s/go", w->root);
	assert_int_equal(mkfifo(path, 0600), 0);
	int fd = open(path, O_RDWR);
	snprintf(script, sizeof(script), "exec <%s; echo a; read x; echo b >&2; read x; echo c",
		 path);
	spawn_shell(w, 1, script);
	follow(w, 0, 0);
	assert_int_equal(write(fd, "\n", 1), 1);
	follow(w, 2, 0);
	assert_int_equal(write(fd, "\n", 1), 1);
	hear_until(w, KEEPER_EXITED);
	close(fd);
	(void)index_of(w, entry, &count);
	assert_int_equal(count, 3);
	assert_int_equal(entry[0].size[STREAM_OUT], 2);
	assert_int_equal(entry[0].size[STREAM_ERR], 0);
	assert_int_equal(entry[1].size[STREAM_OUT], 2);
	assert_int_equal(entry[1].size[STREAM_ERR], 2);
	assert_int_equal(entry[2].size[STREAM_OUT], 4);
}

static void a_lease_that_ends_kills_without_any_agent(void **state)
{
	struct world *w = *state;
	char path[128], script[256];
	int fd = make_pipe(w, "alive", path);

	snprintf(script, sizeof(script),
		 "exec 9>%s; trap '' TERM; echo x >&9; while :; do sleep 1000; done", path);
	say(w,
	    &(struct keeper_message){.type = KEEPER_LEASE,
				     .lease = {.expires_us = now_us() + 300000, .lease_ms = 200}});
	spawn_with(w, 1, (const char *const[]){"sh", "-c", script, NULL}, 0, ON_LOST_RESTART);
	hear_until(w, KEEPER_SPAWNED);
	close(w->fd);
	pipe_says(fd);
	pipe_ends(fd);
	connect_agent(w);
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 128 + SIGKILL);
	assert_string_equal(w->heard.exited.reason, "lease");
	close(fd);
}

/* The kernel sends SIGIO if a follower opens an output file while it is checked for reuse. */
static void keeper_survives_a_broken_file_lease(void **state)
{
	struct world *w = *state;

	spawn_shell(w, 1, "kill -s IO $PPID");
	hear_until(w, KEEPER_EXITED);
	assert_int_equal(w->heard.exited.code, 0);
}

static int by_size(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* An executable that somebody has a lease on: exec waits until that is given up, as it does for a server that is silent. */
static void who_can_not_be_read_yet_holds_up_nobody_else(void **state)
{
	struct world *w = *state;
	char path[128], command[160];

	snprintf(path, sizeof(path), "%s/held", w->root);
	snprintf(command, sizeof(command), "cp /bin/true %s", path);
	must(system(command) == 0);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	assert_true(fd >= 0);
	signal(SIGIO, SIG_IGN);
	if (fcntl(fd, F_SETLEASE, F_WRLCK) != 0) {
		close(fd);
		skip(); /* not on this file system */
	}
	for (uint8_t job = 1; job <= 6; job++)
		spawn_with(w, job, (const char *const[]){path, NULL}, 0, ON_LOST_HOLD);
	for (uint8_t job = 7; job <= 16; job++) {
		spawn_with(w, job, (const char *const[]){"true", NULL}, 0, ON_LOST_HOLD);
		hear_until(w, KEEPER_EXITED);
		assert_int_equal(w->heard.attempt.job.b[0], job);
	}
	say(w,
	    &(struct keeper_message){.type = KEEPER_LIST}); /* it is answered when all is known */
	assert_int_equal(fcntl(fd, F_SETLEASE, F_UNLCK), 0);
	close(fd);
	hear_until(w, KEEPER_LIST_END);
	assert_int_equal(w->heard.list_end.count, 16);
}

static void five_hundred_children_come_and_go(void **state)
{
	struct world *w = *state;
	enum { TIMES = 500 };
	static uint64_t took[TIMES];

	for (uint32_t i = 0; i < TIMES; i++) {
		uint64_t began = now_us();

		spawn_with(w, 1, (const char *const[]){"/bin/true", NULL}, 1u << 26, ON_LOST_HOLD);
		hear_until(w, KEEPER_EXITED);
		took[i] = now_us() - began;
		ack(w, 1);
	}
	qsort(took, TIMES, sizeof(took[0]), by_size);
	printf("figure keeper.true.p50 %llu us\nfigure keeper.true.p99 %llu us\n",
	       (unsigned long long)took[TIMES / 2], (unsigned long long)took[TIMES * 99 / 100]);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		WITH_KEEPER(a_program_that_is_not_there_ends_with_127_and_says_so),
		WITH_KEEPER(a_file_that_may_not_be_executed_ends_with_126),
		WITH_KEEPER(without_a_lease_nothing_that_may_restart_is_started),
		WITH_KEEPER(a_child_gets_its_words_and_environment_and_nothing_of_ours),
		WITH_KEEPER(a_child_has_three_descriptors_and_no_more),
		WITH_KEEPER(a_child_reads_its_secrets_and_can_not_change_them),
		WITH_KEEPER(without_a_controller_too_much_memory_ends_a_child_all_the_same),
		WITH_KEEPER(a_user_that_is_not_there_is_said_in_a_sentence),
		WITH_KEEPER(output_goes_to_two_files_and_the_code_comes_back),
		WITH_KEEPER(the_next_agent_finds_what_runs_and_what_ended),
		WITH_KEEPER(the_newest_agent_is_the_one_that_is_heard),
		WITH_KEEPER(when_the_keeper_dies_its_children_do_and_the_next_one_knows_nothing),
		WITH_KEEPER(an_idle_keeper_ends_with_its_agent),
		WITH_KEEPER(the_middle_of_too_much_output_is_cut_and_that_is_said),
		WITH_KEEPER(who_follows_is_told_of_more_and_the_index_has_the_order),
		WITH_KEEPER(a_lease_that_ends_kills_without_any_agent),
		WITH_KEEPER(who_can_not_be_read_yet_holds_up_nobody_else),
		WITH_KEEPER(keeper_survives_a_broken_file_lease),
		WITH_KEEPER(five_hundred_children_come_and_go),
	};

	begin(argc, argv);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
