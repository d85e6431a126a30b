/* witan-fetch: runs HTTP requests and commands for the agent (see core/proto/fetch.h).
 *
 * The agent starts it with a socket as standard input. Requests and responses are frames, matched
 * by request id. It stores nothing and exits when the socket closes. */
#include <curl/curl.h>
#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/fetch/command.h"
#include "net/fetch/http.h"
#include "net/fetch/reader.h"
#include "net/https_client/session.h"
#include "net/transport/frame.h"

#define SOCKET STDIN_FILENO
/* Allowed growth of the address space: enough for 16 documents in buffers that double. */
#define MEMORY_MAX      (1ull << 30)
#define IDLE_TIMEOUT_MS 3600000u

struct program {
	CURLM *multi;
	struct frame_reader in;
	struct buffer response, framed;
	struct fetch_task *tasks[FETCHES_MAX];
	uint32_t task_count;
};

/* ---- responses ---- */

/* Write p->response, blocking if necessary. Returns false if the agent has gone. */
static bool send_response(struct program *p, uint64_t token)
{
	const struct frame frame = {.request_id = token, .body = buffer_bytes(&p->response)};

	buffer_clear(&p->framed);
	must_ok(frame_encode_large(&frame, &p->framed));
	return fd_write_all(SOCKET, buffer_bytes(&p->framed)); /* SIGPIPE is ignored */
}

static bool send_error(struct program *p, uint64_t token, enum err err, const char *error)
{
	reader_build_error(err, error, &p->response);
	return send_response(p, token);
}

static void remove_task(struct program *p, uint32_t index)
{
	struct fetch_task *task = p->tasks[index];

	if (task->http)
		fetch_http_close(task, p->multi);
	if (task->command)
		fetch_command_close(task);
	fetch_task_close(task);
	p->tasks[index] = p->tasks[--p->task_count];
}

static void encode_failure(const struct fetch_task *task, struct buffer *out)
{
	const struct fetch_response response = {
		.err = task->err, .error = bytes_str(task->error), .tls_failed = task->tls_failed};

	buffer_clear(out);
	must(fetch_response_encode(&response, 0, BYTES(""), out) == OK);
}

static bool send_finished(struct program *p)
{
	for (uint32_t i = p->task_count; i-- > 0;) {
		struct fetch_task *task = p->tasks[i];
		const uint64_t token = task->token;

		if (!task->done)
			continue;
		if (task->err == OK)
			reader_build_response(&task->request, task->status,
					      buffer_bytes(&task->headers),
					      buffer_bytes(&task->body), &p->response);
		else
			encode_failure(task, &p->response);
		remove_task(p, i);
		if (!send_response(p, token))
			return false;
	}
	return true;
}

/* ---- requests ---- */

static bool start_task(struct program *p, const struct frame *frame)
{
	if (p->task_count == FETCHES_MAX)
		return send_error(p, frame->request_id, ERR_FULL, "too many concurrent requests");
	struct fetch_task *task = fetch_task_open(frame->request_id, frame->body);
	if (task == NULL)
		return send_error(p, frame->request_id, ERR_MALFORMED,
				  "invalid request; check that witan and witan-fetch have the same "
				  "version");
	p->tasks[p->task_count++] = task;
	if (strcmp(task->request.method, "RUN") == 0 ||
	    strcmp(task->request.method, "HANDLE") == 0 ||
	    strcmp(task->request.method, "CHECK") == 0 || strcmp(task->request.method, "HOOK") == 0)
		fetch_command_start(task);
	else if (strcmp(task->request.method, "READ") != 0)
		fetch_http_start(task, p->multi);
	else if (fetch_task_read_file(task, &task->body))
		fetch_task_complete(task, 0);
	return true;
}

/* Returns false if the agent has gone or sent an invalid frame. */
static bool read_requests(struct program *p)
{
	uint8_t chunk[65536];
	ssize_t n = recv(SOCKET, chunk, sizeof(chunk), MSG_DONTWAIT);
	struct bytes in = bytes_of(chunk, n > 0 ? (size_t)n : 0);
	struct frame frame;
	enum err err;

	if (n <= 0)
		return n < 0 && (errno == EAGAIN || errno == EINTR);
	while ((err = frame_reader_next(&p->in, &in, &frame)) == OK)
		if (!start_task(p, &frame))
			return false;
	return err == ERR_TRUNCATED;
}

static void wait_for_io(struct program *p)
{
	struct curl_waitfd fds[1 + FETCHES_MAX * COMMAND_FDS] = {{SOCKET, CURL_WAIT_POLLIN, 0}};
	uint32_t count = 1, timeout_ms = IDLE_TIMEOUT_MS;

	for (uint32_t i = 0; i < p->task_count; i++) {
		uint32_t ms = IDLE_TIMEOUT_MS;

		if (p->tasks[i]->command)
			count += fetch_command_poll_fds(p->tasks[i], fds + count, &ms);
		timeout_ms = ms < timeout_ms ? ms : timeout_ms;
	}
	CURLMcode code = curl_multi_poll(p->multi, fds, count, (int)timeout_ms, NULL);
	must(code == CURLM_OK);
}

static void run_tasks(struct program *p)
{
	struct CURLMsg *message;
	int left;

	CURLMcode code = curl_multi_perform(p->multi, &left);
	must(code == CURLM_OK);
	while ((message = curl_multi_info_read(p->multi, &left)) != NULL) {
		struct fetch_task *task = NULL;

		curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &task);
		fetch_http_done(task, p->multi, message->data.result);
	}
	for (uint32_t i = 0; i < p->task_count; i++)
		if (p->tasks[i]->command)
			fetch_command_turn(p->tasks[i]);
}

/* ---- process setup ---- */

/* Size of the address space in pages, including reservations; 0 if unknown. */
static uint64_t virtual_pages(void)
{
	char statm[32];

	read_file_string("/proc/self/statm", statm, sizeof(statm));
	return strtoull(statm, NULL, 10);
}

static void limit_memory(void)
{
	const rlim_t limit = virtual_pages() * (uint64_t)sysconf(_SC_PAGESIZE) + MEMORY_MAX;
	struct rlimit memory;

	if (getrlimit(RLIMIT_AS, &memory) == 0 && memory.rlim_cur > limit) {
		memory.rlim_cur = limit;
		setrlimit(RLIMIT_AS, &memory);
	}
	mallopt(M_ARENA_MAX, 1); /* keep resolver threads from reserving their own arenas */
}

/* The process holds tokens, so forbid tracing, core dumps and new privileges. Termination signals
 * are left to the agent, which closes the socket when it is done. */
static void harden_process(void)
{
	static const int ignored_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};

	for (size_t i = 0; i < sizeof(ignored_signals) / sizeof(ignored_signals[0]); i++)
		signal(ignored_signals[i], SIG_IGN);
	prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	prctl(PR_SET_DUMPABLE, 0);
}

int main(int argc, char **argv)
{
	struct program p = {0};

	if (isfdtype(SOCKET, S_IFSOCK) != 1) {
		fputs("witan-fetch: this helper is started by witan and cannot be run "
		      "directly\n",
		      stderr);
		return 64;
	}
	harden_process();
	if (argc == 2 && !strcmp(argv[1], HTTPS_CLIENT_ARGUMENT))
		return https_client_run(SOCKET);
	limit_memory();
	curl_global_init(CURL_GLOBAL_DEFAULT);
	p.multi = curl_multi_init();
	must(p.multi != NULL);
	curl_multi_setopt(p.multi, CURLMOPT_MAXCONNECTS, (long)FETCHES_MAX);
	frame_reader_init_limit(&p.in, FETCH_MESSAGE_MAX);
	buffer_init(&p.response, FETCH_MESSAGE_MAX);
	buffer_init(&p.framed, FRAME_HEADER_LEN + FETCH_MESSAGE_MAX);
	do {
		wait_for_io(&p);
		run_tasks(&p);
	} while (read_requests(&p) && send_finished(&p));
	while (p.task_count > 0)
		remove_task(&p, p.task_count - 1);
	curl_multi_cleanup(p.multi);
	curl_global_cleanup();
	frame_reader_fini(&p.in);
	buffer_fini(&p.response);
	buffer_fini(&p.framed);
	return 0;
}
