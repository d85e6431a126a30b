/* The input of `--each-line`: a list of lines, of which array element N gets the Nth.
 *
 * The list can be far larger than a job, so the client stores it first, in parts, and the job names
 * it by its hash. The director keeps it in rows of a few kilobytes, so that finding one line is
 * cheap. Everywhere, a text is a sequence of lines that each end with LF. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/pack.h"

/* One list: a million paths. It is part of the replicated state. */
#define LINES_SIZE_MAX (64u << 20)
/* One line, which is added to its element's record. */
#define LINE_LENGTH_MAX (16u << 10)
/* The text of one request, which must fit an open batch. */
#define LINES_PART_MAX  (256u << 10)
#define LINES_ERROR_MAX 128u
#define LINE_VARIABLE   "WITAN_LINE="

struct job_lines {
	struct id hash;
	uint32_t count; /* 0 if the job has no list */
};

void job_lines_encode(struct pack *p, const struct job_lines *lines);
struct job_lines job_lines_decode(struct unpack *u);

/* Turn a file's content, in place, into the text to store: UTF-8 without blank lines. Returns false
 * with a message in `error`. `text` needs space for one more byte. */
bool lines_prepare(struct buffer *text, struct job_lines *out, char error[LINES_ERROR_MAX]);

/* Whether it has at least one line, and all are whole and within the limit. */
bool lines_text_is_valid(struct bytes text);

/* RPC_LINES_PUT: [hash, first, text] -> empty. Repeating it is harmless. */
struct lines_part {
	struct id hash;
	uint32_t first; /* the number of its first line, from 1 */
	struct bytes text;
};

/* Split off as many lines as fit `max_bytes`, but at least one. `rest` must not be empty. */
struct lines_part lines_take(struct lines_part *rest, size_t max_bytes);
MUST_USE enum err lines_part_encode(const struct lines_part *part, struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err lines_part_decode(struct bytes body, struct lines_part *out);

/* The name of a stored list. It includes the owner, who alone can therefore write to it. */
struct id lines_storage_id(struct id hash, uint32_t uid, const char *owner);

/* Stored under `lines/`, the storage id and the big-endian number of its last line. */
struct lines_record {
	uint32_t first;
	uint64_t expires_us; /* wall clock; it is kept longer while an array needs it */
	struct bytes text;
};

MUST_USE enum err lines_record_encode(const struct lines_record *record, struct buffer *out);
/* `out` borrows from `value`. */
MUST_USE enum err lines_record_decode(struct bytes value, struct lines_record *out);
