/* One question under way in witan-fetch: put over HTTP (http.h) or to a command (command.h).
 *
 *   begin --> under way --> fetch_task_complete, or fetch_task_fail with a sentence --> told, and gone
 *
 * Each ends once, at `end_ms` at the latest. */
#ifndef NET_FETCH_REQUEST_H
#define NET_FETCH_REQUEST_H

#include "core/proto/fetch.h"

struct fetch_http;
struct fetch_command;

struct fetch_task {
	uint64_t token;
	struct buffer encoded, strings; /* what `asked` borrows from */
	struct fetch_request request;
	uint64_t deadline_ms;        /* of clock_ms */
	struct buffer headers, body; /* of the answer, as far as it has come */
	struct fetch_http *http;     /* one of both */
	struct fetch_command *command;
	bool done;
	uint32_t status;
	enum err err;
	char error[FETCH_ERROR_MAX];
};

uint64_t clock_ms(void);

/* NULL: these bytes are no question. */
struct fetch_task *fetch_task_open(uint64_t token, struct bytes encoded);
void fetch_task_close(struct fetch_task *task);
/* Until its end; 0: it has come. */
uint32_t fetch_task_remaining_ms(const struct fetch_task *task);

void fetch_task_complete(struct fetch_task *task, uint32_t status);
/* The first end counts. No secret and nothing of the answer belongs into the sentence. */
void fetch_task_fail(struct fetch_task *task, enum err err, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* The content of `file`, white space around it cut off, added to `out`. False: failed, and says why. */
bool fetch_task_read_file(struct fetch_task *task, struct buffer *out);

#endif
