/* One question under way in witan-fetch: put over HTTP (http.h) or to a command (command.h).
 *
 *   begin --> under way --> question_answered, or question_failed with a sentence --> told, and gone
 *
 * Each ends once, at `end_ms` at the latest. */
#ifndef NET_FETCH_REQUEST_H
#define NET_FETCH_REQUEST_H

#include "core/proto/fetch.h"

struct http;
struct command;

struct question {
	uint64_t token;
	struct buffer packed, texts; /* what `asked` borrows from */
	struct fetch asked;
	uint64_t end_ms;             /* of clock_ms */
	struct buffer headers, body; /* of the answer, as far as it has come */
	struct http *http;           /* one of both */
	struct command *command;
	bool ended;
	uint32_t status;
	enum err err;
	char why[FETCH_WHY_MAX];
};

uint64_t clock_ms(void);

/* NULL: these bytes are no question. */
struct question *question_open(uint64_t token, struct bytes packed);
void question_close(struct question *q);
/* Until its end; 0: it has come. */
uint32_t question_left_ms(const struct question *q);

void question_answered(struct question *q, uint32_t status);
/* The first end counts. No secret and nothing of the answer belongs into the sentence. */
void question_failed(struct question *q, enum err err, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* The content of `file`, white space around it cut off, added to `out`. False: failed, and says why. */
bool question_read_file(struct question *q, struct buffer *out);

#endif
