#include "net/fetch/command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"

#define WORDS_MAX 64u
#define CHUNK     4096u
#define REAP_MS   5u  /* looks, between the end of its output and its own */
#define NAMES_MAX 32u /* beside our own environment */

enum { SAYS, COMPLAINS };

struct command {
	pid_t pid;               /* 0: there is none, or no more */
	int fd[COMMAND_FDS];     /* -1: ended */
	struct buffer complaint; /* the end of it */
};

/* ---- start ---- */

static uint32_t split(char *text, char *words[WORDS_MAX + 1])
{
	uint32_t count = 0;

	for (char *word; (word = strsep(&text, " ")) != NULL && count < WORDS_MAX;)
		if (word[0] != '\0')
			words[count++] = word;
	words[count] = NULL;
	return count;
}

/* Ours, with the lines of `more`, which it cuts: to be freed, and the strings stay where they are. */
static char **environment(char *more)
{
	uint32_t ours = 0, count = 0;

	while (environ[ours] != NULL)
		ours++;
	char **all = calloc(ours + NAMES_MAX + 1, sizeof(*all));
	must(all != NULL);
	for (char *line; (line = strsep(&more, "\n")) != NULL && count < NAMES_MAX;)
		if (line[0] != '\0')
			all[count++] = line;
	memcpy(all + count, environ, ours * sizeof(*all));
	return all;
}

/* What it is given to read, whole: the pipe holds it. -1: errno. */
static int input_of(const struct question *q)
{
	struct bytes body = q->asked.body;
	int ends[2];

	if (body.len == 0)
		return open("/dev/null", O_RDONLY | O_CLOEXEC);
	must(body.len <= FETCH_INPUT_MAX);
	if (pipe2(ends, O_CLOEXEC) != 0)
		return -1;
	ssize_t put = write(ends[1], body.at, body.len);
	must(put == (ssize_t)body.len);
	close(ends[1]);
	return ends[0];
}

/* In the child. It gets what witan-fetch took from itself alone, and ends with it. */
static _Noreturn void become(char *const words[], char *const names[], int input,
			     const int pipes[COMMAND_FDS])
{
	struct rlimit memory;

	setpgid(0, 0);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	for (int number = 1; number < NSIG; number++)
		signal(number, SIG_DFL);
	getrlimit(RLIMIT_AS, &memory);
	memory.rlim_cur = memory.rlim_max;
	setrlimit(RLIMIT_AS, &memory);
	dup2(input, STDIN_FILENO);
	dup2(pipes[SAYS], STDOUT_FILENO);
	dup2(pipes[COMPLAINS], STDERR_FILENO);
	execvpe(words[0], words, names);
	dprintf(STDERR_FILENO, "%s\n", strerror(errno));
	_exit(127);
}

/* Our ends into c->fd, the others into `theirs`, all -1 before. False: errno. */
static bool open_pipes(struct command *c, int theirs[COMMAND_FDS])
{
	for (uint32_t i = 0; i < COMMAND_FDS; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) != 0)
			return false;
		c->fd[i] = ends[0];
		theirs[i] = ends[1];
		if (fcntl(ends[0], F_SETFL, O_NONBLOCK) != 0)
			return false;
	}
	return true;
}

static void close_fds(int fd[COMMAND_FDS])
{
	for (uint32_t i = 0; i < COMMAND_FDS; i++)
		if (fd[i] >= 0)
			close(fd[i]);
}

void command_begin(struct question *q)
{
	struct command *c = calloc(1, sizeof(*c));
	int theirs[COMMAND_FDS] = {-1, -1};
	char *text = strdup(q->asked.url), *more = strdup(q->asked.headers);
	char *words[WORDS_MAX + 1];

	must(c != NULL);
	must(text != NULL && more != NULL);
	char **names = environment(more);
	int input = input_of(q);
	q->command = c;
	c->fd[SAYS] = c->fd[COMPLAINS] = -1;
	buffer_init(&c->complaint, CHUNK);
	if (split(text, words) == 0)
		question_failed(q, ERR_USAGE, "the command is empty");
	else if (input < 0 || !open_pipes(c, theirs) || (c->pid = fork()) < 0)
		question_failed(q, ERR_FULL, "no process for it: %s", strerror(errno));
	else if (c->pid == 0)
		become(words, names, input, theirs);
	else
		(void)setpgid(c->pid, c->pid); /* here and there: whoever is first */
	close_fds(theirs);
	if (input >= 0)
		close(input);
	free(names);
	free(more);
	free(text);
}

void command_close(struct question *q)
{
	struct command *c = q->command;

	if (c->pid > 0) {
		kill(-c->pid, SIGKILL);
		waitpid(c->pid, NULL, 0);
	}
	close_fds(c->fd);
	buffer_fini(&c->complaint);
	free(c);
	q->command = NULL;
}

/* ---- under way ---- */

uint32_t command_waits(const struct question *q, struct curl_waitfd fds[COMMAND_FDS], uint32_t *ms)
{
	const struct command *c = q->command;
	uint32_t count = 0;

	*ms = question_left_ms(q);
	if (c->fd[SAYS] < 0 && *ms > REAP_MS)
		*ms = REAP_MS;
	for (uint32_t i = 0; i < COMMAND_FDS; i++)
		if (c->fd[i] >= 0)
			fds[count++] = (struct curl_waitfd){c->fd[i], CURL_WAIT_POLLIN, 0};
	return count;
}

/* All that is there now, into `to`; when that is full, `drops` what came before. False: full. */
static bool drain(int *fd, struct buffer *to, bool drops)
{
	uint8_t part[CHUNK];
	ssize_t got = 1;

	while (*fd >= 0 && got > 0) {
		got = read(*fd, part, sizeof(part));
		if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) {
			close(*fd);
			*fd = -1;
		}
		if (got <= 0 || buffer_add(to, bytes_of(part, (size_t)got)) == OK)
			continue;
		if (!drops)
			return false;
		buffer_clear(to);
		enum err err = buffer_add(to, bytes_of(part, (size_t)got));
		must(err == OK);
	}
	return true;
}

/* Its last line that is not empty. */
static struct bytes last_word(const struct command *c)
{
	struct bytes text = buffer_bytes(&c->complaint);
	size_t from;

	while (text.len > 0 && text.at[text.len - 1] <= ' ')
		text.len--;
	for (from = text.len; from > 0 && text.at[from - 1] != '\n';)
		from--;
	return text.len > 0 ? bytes_of(text.at + from, text.len - from) : text;
}

static void ended(struct question *q, int status)
{
	struct bytes word = last_word(q->command);
	char how[32];

	if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
		question_answered(q, 0);
		return;
	}
	if (strcmp(q->asked.method, "HANDLE") == 0) {
		if (q->body.len == 0 && buffer_add(&q->body, word) != OK)
			buffer_clear(&q->body);
		question_answered(q, WIFEXITED(status) ? (uint32_t)WEXITSTATUS(status)
						       : 128u + (uint32_t)WTERMSIG(status));
		return;
	}
	if (WIFEXITED(status))
		snprintf(how, sizeof(how), "code %d", WEXITSTATUS(status));
	else
		snprintf(how, sizeof(how), "signal %d", WTERMSIG(status));
	question_failed(q, ERR_REFUSED, "ended with %s%s%.*s", how, word.len > 0 ? ": " : "",
			(int)word.len, (const char *)word.at);
}

static bool has_ended(pid_t pid)
{
	siginfo_t who = {0};

	return waitid(P_PID, (id_t)pid, &who, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	       who.si_pid == pid;
}

void command_turn(struct question *q)
{
	struct command *c = q->command;
	int status;

	if (!drain(&c->fd[SAYS], &q->body, false))
		question_failed(q, ERR_TOO_BIG, "printed more than %u MiB", FETCH_BODY_MAX >> 20);
	(void)drain(&c->fd[COMPLAINS], &c->complaint, true);
	if (!q->ended && c->fd[SAYS] < 0 && has_ended(c->pid)) {
		/* What it left behind goes first: while it is not reaped the group's number is its own. */
		kill(-c->pid, SIGKILL);
		waitpid(c->pid, &status, 0);
		c->pid = 0;
		(void)drain(&c->fd[COMPLAINS], &c->complaint, true);
		ended(q, status);
	}
	if (question_left_ms(q) == 0)
		question_failed(q, ERR_TIMEOUT, "did not end within %u ms", q->asked.max_ms);
}
