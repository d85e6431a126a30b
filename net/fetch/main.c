/* witan-fetch: asks HTTP APIs, and commands, what a node wants to know of them (core/proto/fetch.h).
 *
 * A node starts it with one end of a socket as standard input; questions and answers are frames, each answer with the
 * request of its question. It keeps nothing, and ends when the socket does. */
#include <curl/curl.h>
#include <errno.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "net/fetch/command.h"
#include "net/fetch/http.h"
#include "net/fetch/reader.h"
#include "net/transport/frame.h"

#define SOCKET     STDIN_FILENO
#define MEMORY_MAX (1ull << 30) /* more than at the start: 16 documents, in buffers that doubled */
#define WAIT_MS    3600000u

struct program {
	CURLM *all;
	struct frames in;
	struct buffer answer, framed;
	struct question *list[FETCHES_MAX];
	uint32_t count;
};

/* ---- answers ---- */

/* Waits until the node takes it. False: it is gone. */
static bool tell(struct program *p, uint64_t token)
{
	const struct frame f = {.request = token, .body = buffer_bytes(&p->answer)};
	size_t done = 0;

	buffer_clear(&p->framed);
	enum err err = frame_put(&f, &p->framed);
	must(err == OK);
	while (done < p->framed.len) {
		ssize_t n = send(SOCKET, p->framed.at + done, p->framed.len - done, MSG_NOSIGNAL);

		if (n < 0 && errno != EINTR)
			return false;
		done += n > 0 ? (size_t)n : 0;
	}
	return true;
}

static bool refuse(struct program *p, uint64_t token, enum err err, const char *why)
{
	reader_fail(err, why, &p->answer);
	return tell(p, token);
}

static void forget(struct program *p, uint32_t at)
{
	struct question *q = p->list[at];

	if (q->http)
		http_close(q, p->all);
	if (q->command)
		command_close(q);
	question_close(q);
	p->list[at] = p->list[--p->count];
}

static bool tell_ended(struct program *p)
{
	for (uint32_t i = p->count; i-- > 0;) {
		struct question *q = p->list[i];
		const uint64_t token = q->token;

		if (!q->ended)
			continue;
		if (q->err == OK)
			reader_answer(&q->asked, q->status, buffer_bytes(&q->headers),
				      buffer_bytes(&q->body), &p->answer);
		else
			reader_fail(q->err, q->why, &p->answer);
		forget(p, i);
		if (!tell(p, token))
			return false;
	}
	return true;
}

/* ---- questions ---- */

static bool begin(struct program *p, const struct frame *f)
{
	if (p->count == FETCHES_MAX)
		return refuse(p, f->request, ERR_FULL, "too many questions at one time");
	struct question *q = question_open(f->request, f->body);
	if (q == NULL)
		return refuse(p, f->request, ERR_MALFORMED, "not understood: another version?");
	p->list[p->count++] = q;
	if (strcmp(q->asked.method, "RUN") == 0 || strcmp(q->asked.method, "HANDLE") == 0)
		command_begin(q);
	else if (strcmp(q->asked.method, "READ") != 0)
		http_begin(q, p->all);
	else if (question_read_file(q, &q->body))
		question_answered(q, 0);
	return true;
}

/* False: the node is gone, or speaks no frames. */
static bool hear(struct program *p)
{
	uint8_t part[16384];
	ssize_t got = recv(SOCKET, part, sizeof(part), MSG_DONTWAIT);
	struct bytes in = bytes_of(part, got > 0 ? (size_t)got : 0);
	struct frame f;
	enum err err;

	if (got <= 0)
		return got < 0 && (errno == EAGAIN || errno == EINTR);
	while ((err = frames_next(&p->in, &in, &f)) == OK)
		if (!begin(p, &f))
			return false;
	return err == ERR_SHORT;
}

static void wait(struct program *p)
{
	struct curl_waitfd fds[1 + FETCHES_MAX * COMMAND_FDS] = {{SOCKET, CURL_WAIT_POLLIN, 0}};
	uint32_t count = 1, least = WAIT_MS;

	for (uint32_t i = 0; i < p->count; i++) {
		uint32_t ms = WAIT_MS;

		if (p->list[i]->command)
			count += command_waits(p->list[i], fds + count, &ms);
		least = ms < least ? ms : least;
	}
	CURLMcode code = curl_multi_poll(p->all, fds, count, (int)least, NULL);
	must(code == CURLM_OK);
}

static void work(struct program *p)
{
	struct CURLMsg *m;
	int left;

	CURLMcode code = curl_multi_perform(p->all, &left);
	must(code == CURLM_OK);
	while ((m = curl_multi_info_read(p->all, &left)) != NULL) {
		struct question *q = NULL;

		curl_easy_getinfo(m->easy_handle, CURLINFO_PRIVATE, &q);
		http_done(q, p->all, m->data.result);
	}
	for (uint32_t i = 0; i < p->count; i++)
		if (p->list[i]->command)
			command_turn(p->list[i]);
}

/* ---- life ---- */

/* Pages of addresses, those that were only reserved, too. */
static uint64_t pages_now(void)
{
	FILE *from = fopen("/proc/self/statm", "re");
	uint64_t pages = 0;

	if (from == NULL)
		return 0;
	if (fscanf(from, "%" SCNu64, &pages) != 1)
		pages = 0;
	fclose(from);
	return pages;
}

static void bound_memory(void)
{
	const rlim_t most = pages_now() * (uint64_t)sysconf(_SC_PAGESIZE) + MEMORY_MAX;
	struct rlimit memory;

	if (getrlimit(RLIMIT_AS, &memory) == 0 && memory.rlim_cur > most) {
		memory.rlim_cur = most;
		setrlimit(RLIMIT_AS, &memory);
	}
	mallopt(M_ARENA_MAX, 1); /* threads that resolve names reserve no arenas */
}

/* It needs little, and holds tokens. A signal to end is for the node, which lets go of the socket when it is ready. */
static void drop_rights(void)
{
	static const int deaf[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};

	for (size_t i = 0; i < sizeof(deaf) / sizeof(deaf[0]); i++)
		signal(deaf[i], SIG_IGN);
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	prctl(PR_SET_DUMPABLE, 0);
}

static bool is_socket(int fd)
{
	struct stat s;

	return fstat(fd, &s) == 0 && S_ISSOCK(s.st_mode);
}

int main(void)
{
	struct program p = {0};

	if (!is_socket(SOCKET)) {
		fputs("witan-fetch: started by witan, to ask clouds and commands for it\n", stderr);
		return 64;
	}
	bound_memory();
	drop_rights();
	curl_global_init(CURL_GLOBAL_DEFAULT);
	p.all = curl_multi_init();
	must(p.all != NULL);
	frames_init(&p.in);
	buffer_init(&p.answer, FRAME_MAX);
	buffer_init(&p.framed, FRAME_HEAD + FRAME_MAX);
	do {
		wait(&p);
		work(&p);
	} while (hear(&p) && tell_ended(&p));
	while (p.count > 0)
		forget(&p, p.count - 1);
	curl_multi_cleanup(p.all);
	curl_global_cleanup();
	frames_fini(&p.in);
	buffer_fini(&p.answer);
	buffer_fini(&p.framed);
	return 0;
}
