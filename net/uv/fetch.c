#include "net/uv/fetch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/fetch.h"
#include "net/transport/frame.h"

#define NAME        "witan-fetch"
#define PROGRAM_MAX 400u

/* One child; it outlives the door's interest in it until the loop has closed it. */
struct child {
	uv_pipe_t pipe;
	struct fetcher *fetcher; /* NULL: given up */
	pid_t pid;
	struct frames in;
	char part[16384];
};

struct fetcher {
	uv_loop_t *loop;
	struct sink sink;
	struct child *child; /* NULL: ABSENT */
	/* Ends an idle child; or, at once, fails what could not be asked: never from within an effect. */
	uv_timer_t timer;
	uint32_t idle_ms;
	uint64_t asked[FETCHES_MAX]; /* tokens of questions without an answer */
	uint32_t count;
	char why[FETCH_WHY_MAX]; /* they can not be asked; "": they are */
	struct buffer full;      /* the answer to one too many */
	char program[PROGRAM_MAX];
};

struct word {
	uv_write_t request;
	struct buffer framed;
};

/* ---- the child ---- */

/* Our end of the socket, or -errno. */
static int start(char *program, pid_t *pid)
{
	char *argv[] = {program, NULL};
	posix_spawn_file_actions_t actions;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
		return -errno;
	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO);
	int bad = posix_spawn(pid, program, &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	close(ends[1]);
	if (bad != 0)
		close(ends[0]);
	return bad != 0 ? -bad : ends[0];
}

static void child_closed(uv_handle_t *handle)
{
	struct child *c = handle->data;

	frames_fini(&c->in);
	free(c);
}

static void child_give_up(struct child *c)
{
	c->fetcher->child = NULL;
	c->fetcher = NULL;
	uv_close((uv_handle_t *)&c->pipe, child_closed);
}

/* Of a child that is idle, or closed its socket, which is the last thing it does: so this does not wait. */
static int child_end(struct child *c)
{
	int status = 0;

	kill(c->pid, SIGKILL);
	waitpid(c->pid, &status, 0);
	child_give_up(c);
	return status;
}

/* ---- answers ---- */

static void failure_put(enum err err, const char *why, struct buffer *out)
{
	const struct fetched f = {.err = err, .why = bytes_str(why)};

	buffer_init(out, FRAME_MAX);
	enum err bad = fetched_put(&f, 0, BYTES(""), out);
	must(bad == OK);
}

static void tell(struct fetcher *f, uint64_t token, struct bytes body)
{
	struct event e = {.kind = EVENT_FETCHED};

	e.fetched.token = token;
	e.fetched.body = body;
	sink_tell(&f->sink, &e);
}

/* Whoever is told may ask at once, which is another question. */
static void fail_all(struct fetcher *f, enum err err, const char *why)
{
	uint64_t asked[FETCHES_MAX];
	const uint32_t count = f->count;
	struct buffer body;

	memcpy(asked, f->asked, sizeof(asked));
	f->count = 0;
	failure_put(err, why, &body);
	for (uint32_t i = 0; i < count; i++)
		tell(f, asked[i], buffer_bytes(&body));
	buffer_fini(&body);
}

static void died(struct child *c)
{
	struct fetcher *f = c->fetcher;
	const int status = child_end(c);
	char why[FETCH_WHY_MAX];

	snprintf(why, sizeof(why), "witan-fetch ended with %s %d",
		 WIFSIGNALED(status) ? "signal" : "code",
		 WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
	fail_all(f, ERR_CLOSED, why);
}

static void rang(uv_timer_t *timer)
{
	struct fetcher *f = timer->data;
	char why[FETCH_WHY_MAX];

	if (f->why[0] != '\0') {
		memcpy(why, f->why, sizeof(why));
		f->why[0] = '\0';
		fail_all(f, ERR_NOT_FOUND, why);
	} else if (f->child != NULL && f->count == 0) {
		(void)child_end(f->child);
	}
}

static void answered(struct fetcher *f, const struct frame *answer)
{
	uint32_t at = 0;

	while (at < f->count && f->asked[at] != answer->request)
		at++;
	if (at == f->count)
		return;
	f->asked[at] = f->asked[--f->count];
	if (f->count == 0)
		uv_timer_start(&f->timer, rang, f->idle_ms, 0);
	tell(f, answer->request, answer->body);
}

static void input_room(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
	struct child *c = handle->data;

	(void)suggested;
	*out = uv_buf_init(c->part, sizeof(c->part));
}

static void input_came(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
	struct child *c = stream->data;
	struct bytes in = bytes_of(buf->base, n > 0 ? (size_t)n : 0);
	enum err err = OK;
	struct frame f;

	while (c->fetcher != NULL && n > 0 && (err = frames_next(&c->in, &in, &f)) == OK)
		answered(c->fetcher, &f);
	if (c->fetcher != NULL && (n < 0 || (err != OK && err != ERR_SHORT)))
		died(c);
}

/* ---- questions ---- */

static int child_begin(struct fetcher *f)
{
	pid_t pid = 0;
	int fd = start(f->program, &pid);

	if (fd < 0)
		return -fd;
	struct child *c = calloc(1, sizeof(*c));
	must(c != NULL);
	c->pid = pid;
	c->fetcher = f;
	frames_init(&c->in);
	f->child = c;
	uv_pipe_init(f->loop, &c->pipe, 0);
	c->pipe.data = c;
	int bad = uv_pipe_open(&c->pipe, fd);
	must(bad == 0);
	bad = uv_read_start((uv_stream_t *)&c->pipe, input_room, input_came);
	must(bad == 0);
	return 0;
}

static void said(uv_write_t *request, int status)
{
	struct word *w = request->data;

	(void)status; /* a child that is gone shows when it is read */
	buffer_fini(&w->framed);
	free(w);
}

static void say(struct child *c, const struct frame *question)
{
	struct word *w = calloc(1, sizeof(*w));

	must(w != NULL);
	buffer_init(&w->framed, FRAME_HEAD + FETCH_ASK_MAX);
	enum err err = frame_put(question, &w->framed);
	must(err == OK);
	w->request.data = w;
	uv_buf_t out = uv_buf_init((char *)w->framed.at, (unsigned int)w->framed.len);
	int bad = uv_write(&w->request, (uv_stream_t *)&c->pipe, &out, 1, said);
	must(bad == 0);
}

void fetcher_effect(struct fetcher *f, const struct effect *e)
{
	const struct frame question = {.request = e->fetch.token, .body = e->fetch.body};
	struct event no = {.kind = EVENT_FETCHED};
	int bad = 0;

	if (f->count == FETCHES_MAX) {
		/* Nobody asks so much at one time: it hangs. The next question goes to another. */
		if (f->child != NULL)
			kill(f->child->pid, SIGKILL);
		no.fetched.token = e->fetch.token;
		no.fetched.body = buffer_bytes(&f->full);
		sink_later(&f->sink, &no);
		return;
	}
	f->asked[f->count++] = e->fetch.token;
	if (f->child == NULL && f->why[0] == '\0')
		bad = child_begin(f);
	if (bad != 0) {
		snprintf(f->why, sizeof(f->why), "%s can not be started: %s", f->program,
			 strerror(bad));
		uv_timer_start(&f->timer, rang, 0, 0);
	}
	if (f->child != NULL) {
		uv_timer_stop(&f->timer);
		say(f->child, &question);
	}
}

/* ---- life ---- */

static void beside_us(char path[PROGRAM_MAX])
{
	ssize_t len = readlink("/proc/self/exe", path, PROGRAM_MAX - sizeof(NAME));
	char *slash;

	path[len > 0 ? len : 0] = '\0';
	slash = strrchr(path, '/');
	strcpy(slash ? slash + 1 : path, NAME);
}

struct fetcher *fetcher_open(uv_loop_t *loop, const char *program, uint32_t idle_ms,
			     struct sink sink)
{
	struct fetcher *f = calloc(1, sizeof(*f));

	must(f != NULL);
	f->loop = loop;
	f->sink = sink;
	f->idle_ms = idle_ms;
	if (program == NULL)
		beside_us(f->program);
	else
		snprintf(f->program, sizeof(f->program), "%s", program);
	failure_put(ERR_FULL, "too many questions at one time", &f->full);
	uv_timer_init(loop, &f->timer);
	f->timer.data = f;
	return f;
}

static void fetcher_closed(uv_handle_t *handle)
{
	struct fetcher *f = handle->data;

	buffer_fini(&f->full);
	free(f);
}

void fetcher_close(struct fetcher *f)
{
	if (f->child != NULL)
		child_give_up(f->child);
	uv_close((uv_handle_t *)&f->timer, fetcher_closed);
}
