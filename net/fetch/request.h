/* A fetch task: one request in progress, over HTTP (http.h) or as a command (command.h).
 *
 *    open --> running --> fetch_task_complete or fetch_task_fail --> response sent, closed
 *
 * A task ends exactly once, by deadline_ms at the latest. */
#pragma once

#include "core/proto/fetch.h"

struct fetch_http;
struct fetch_command;

struct fetch_task {
	uint64_t token;
	struct buffer encoded, strings; /* storage that `request` points into */
	struct fetch_request request;
	uint64_t deadline_ms;        /* CLOCK_MONOTONIC */
	struct buffer headers, body; /* the response received so far */
	struct fetch_http *http;     /* at most one of `http` and `command` is set */
	struct fetch_command *command;
	bool done;
	uint32_t status;
	enum err err;
	bool tls_failed;
	char error[FETCH_ERROR_MAX];
};

/* Copy and decode a request. Returns NULL if it is invalid. */
struct fetch_task *fetch_task_open(uint64_t token, struct bytes encoded);
void fetch_task_close(struct fetch_task *task);
/* Returns 0 once the deadline has passed. */
uint32_t fetch_task_remaining_ms(const struct fetch_task *task);

void fetch_task_complete(struct fetch_task *task, uint32_t status);
/* Fail the task, unless it has already ended. The message must not contain secrets or response
 * content. */
void fetch_task_fail(struct fetch_task *task, enum err err, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* Append the contents of request.file to `out`, without surrounding whitespace. On error, fails the
 * task and returns false. */
bool fetch_task_read_file(struct fetch_task *task, struct buffer *out);
