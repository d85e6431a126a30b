/* The keeper as a process, with real children in a directory of its own. Nothing sleeps: every wait is for a word. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/os/client.h"
#include "sched/worker/keeper/os/daemon.h"
#include "sched/worker/keeper/os/socket.h"

#define WAIT_MS 8000

struct world {
	char root[64];
	pid_t keeper;
	int fd;
	struct buffer in;
	struct keeper_message heard;
};

static void say(struct world *w, const struct keeper_message *said)
{
	struct buffer body, frame;

	buffer_init(&body, KEEPER_FRAME_MAX);
	buffer_init(&frame, KEEPER_FRAME_MAX + 4);
	assert_int_equal(keeper_message_encode(said, &body), OK);
	assert_int_equal(keeper_frame_encode(buffer_bytes(&body), &frame), OK);
	/* a keeper that dies right now is seen by the next hear() */
	ssize_t sent = send(w->fd, frame.data, frame.len, MSG_NOSIGNAL);
	assert_true(sent == (ssize_t)frame.len || sent < 0);
	buffer_fini(&body);
	buffer_fini(&frame);
}

/* The next word; false when the keeper hung up. */
static bool hear(struct world *w)
{
	struct bytes body;
	size_t used;

	while (keeper_frame_decode(buffer_bytes(&w->in), &body, &used) == ERR_TRUNCATED) {
		struct pollfd p = {.fd = w->fd, .events = POLLIN};
		uint8_t *to = buffer_reserve(&w->in, 4096);

		assert_int_equal(poll(&p, 1, WAIT_MS), 1);
		ssize_t got = recv(w->fd, to, 4096, 0);
		if (got <= 0)
			return false;
		w->in.len += (size_t)got;
	}
	assert_int_equal(keeper_message_decode(body, &w->heard), OK);
	buffer_consume(&w->in, used);
	return true;
}

static void hear_until(struct world *w, enum keeper_message_type word)
{
	do
		assert_true(hear(w));
	while (w->heard.type != word);
}

/* "WITAN_NODE=" and an id of this run alone: a keeper that starts ends what it finds of its node's. */
static char node[64];

static void connect_agent(struct world *w)
{
	buffer_clear(&w->in);
	w->fd = keeper_connect(
		&(struct keeper_start_options){.data_dir = w->root, .node = strchr(node, '=') + 1});
	assert_true(w->fd >= 0);
	say(w, &(struct keeper_message){.type = KEEPER_LIST});
}

/* A keeper that is dying still takes a call: then another one is made. */
static void list_agent(struct world *w)
{
	bool whole = false;

	for (uint32_t i = 0; i < 50 && !whole; i++) {
		connect_agent(w);
		while (!whole && hear(w))
			whole = w->heard.type == KEEPER_LIST_END;
		if (!whole)
			close(w->fd);
	}
	assert_true(whole);
	w->keeper = w->heard.list_end.pid;
}

static struct attempt attempt_of(uint8_t job)
{
	return (struct attempt){.job = {{job}}, .step = 0, .number = 1};
}

static struct bytes texts(struct buffer *b, const char *const *list)
{
	struct pack p;
	uint32_t count = 0;

	while (list[count] != NULL)
		count++;
	buffer_init(b, JOB_TEXT_MAX);
	pack_init(&p, b);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, list[i]);
	must(pack_err(&p) == OK);
	return buffer_bytes(b);
}

static void spawn_on(struct world *w, uint8_t job, const char *const *words, uint64_t max_output,
		     enum on_lost on_lost, const struct exec_options *terms)
{
	struct buffer argv, env;
	char name[4][128], id[32];

	snprintf(id, sizeof(id), "WITAN_JOB=%u", job);
	for (uint32_t i = 0; i < 4; i++)
		snprintf(name[i], sizeof(name[i]), "%s/%s%u", w->root,
			 (const char *[]){"work", "out", "err", "note"}[i], job);
	const char *const pairs[] = {"PATH=/usr/bin:/bin", node, "WITAN_STEP=0",
				     "WITAN_ATTEMPT=1",    id,   NULL};
	say(w, &(struct keeper_message){.type = KEEPER_SPAWN,
					.attempt = attempt_of(job),
					.spawn = {.on_lost = on_lost,
						  .kill_after_ms = 10000,
						  .max_output = max_output,
						  .argv = texts(&argv, words),
						  .env = texts(&env, pairs),
						  .directory = name[0],
						  .user = "",
						  .out_path = name[1],
						  .err_path = name[2],
						  .create_workdir = true,
						  .options = *terms}});
	buffer_fini(&argv);
	buffer_fini(&env);
}

static void spawn_with(struct world *w, uint8_t job, const char *const *words, uint64_t max_output,
		       enum on_lost on_lost)
{
	spawn_on(w, job, words, max_output, on_lost, &(struct exec_options){0});
}

static void spawn_shell(struct world *w, uint8_t job, const char *script)
{
	spawn_with(w, job, (const char *const[]){"sh", "-c", script, NULL}, 0, ON_LOST_HOLD);
}

static void kill_job(struct world *w, uint8_t job, bool force)
{
	say(w, &(struct keeper_message){.type = KEEPER_KILL,
					.attempt = attempt_of(job),
					.kill = {.force = force, .reason = "cancelled"}});
}

/* A job says through this that it stands: opening for reading returns when it has opened for writing, and the end of
 * the file comes when its last process is gone. */
static int make_pipe(struct world *w, const char *name, char path[128])
{
	snprintf(path, 128, "%s/%s", w->root, name);
	assert_int_equal(mkfifo(path, 0600), 0);
	return open(path, O_RDONLY | O_NONBLOCK);
}

static void pipe_says(int fd)
{
	struct pollfd p = {.fd = fd, .events = POLLIN};

	assert_int_equal(poll(&p, 1, WAIT_MS), 1);
	assert_true(p.revents & POLLIN); /* else it is gone without a word */
}

static void pipe_ends(int fd)
{
	char some[64];
	struct pollfd p = {.fd = fd, .events = POLLIN};

	for (;;) {
		assert_int_equal(poll(&p, 1, WAIT_MS), 1);
		if (read(fd, some, sizeof(some)) == 0)
			return;
	}
}

static int set_up(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	must(w != NULL);
	snprintf(w->root, sizeof(w->root), "/tmp/witan-keeper-XXXXXX");
	must(mkdtemp(w->root) != NULL);
	buffer_init(&w->in, KEEPER_FRAME_MAX);
	list_agent(w);
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	struct world *w = *state;
	char command[128];

	kill(w->keeper, SIGTERM);
	say(w,
	    &(struct keeper_message){.type = KEEPER_LIST}); /* every end once more, to be taken */
	while (w->fd >= 0 && hear(w))
		if (w->heard.type == KEEPER_EXITED)
			say(w, &(struct keeper_message){.type = KEEPER_ACK,
							.attempt = w->heard.attempt});
	close(w->fd);
	waitpid(w->keeper, NULL, 0); /* ours: we are the subreaper */
	snprintf(command, sizeof(command), "rm -rf %s", w->root);
	must(system(command) == 0);
	buffer_fini(&w->in);
	free(w);
	return 0;
}

/* First in main: called as `keeper …` by keeper_connect(), this program is the keeper. */
static void begin(int argc, char **argv)
{
	if (argc > 1 && strcmp(argv[1], "keeper") == 0)
		exit(keeper_main(argc - 1, argv + 1));
	snprintf(node, sizeof(node), "WITAN_NODE=00000000-0000-8000-8000-%012x",
		 (unsigned)getpid());
	prctl(PR_SET_CHILD_SUBREAPER, 1);
}

#define WITH_KEEPER(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
