/* One question to an HTTP API, and what came back. `witan-fetch`, a child of the node, asks it: a core never waits, never
 * holds a document, and the large parsers and whatever is hostile in their input stay outside the node.
 *
 * A core names what it wants of the answer by paths and gets those values as text, in the order of the document:
 *
 *     metadata/continue                     names, joined by slashes; XML's begin with that of its root
 *     items/[]/status/podIPs/[]/ip          [] is any element of a JSON list; XML has no lists: elements just repeat
 *     items/{}/instances                    {} is any one name
 *     @Retry-After                          a header of the answer
 *
 * A path that ends at an object, a list or an element with children gives an empty value where that begins: so one can
 * tell which of the values that follow belong together. Numbers, true and false come as text; null gives
 * nothing. A document is read whole or the answer is a failure, but for one with the status of an error (400 and
 * above): what can not be read there is passed over.
 *
 * Both messages are one msgpack array; fields behind the known ones are skipped. */
#ifndef CORE_PROTO_FETCH_H
#define CORE_PROTO_FETCH_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

/* How the answer is read. Each line of a TEXT is a value of the first path, whatever that path says. */
enum fetch_format { FETCH_TEXT, FETCH_JSON, FETCH_XML };

/* Where the content of `file` is put, white space around it cut off: it is read anew for each question, for tokens in
 * files change under us. */
enum fetch_file_use {
	FETCH_FILE_UNUSED,
	FETCH_FILE_IN_HEADER, /* behind the last header: "Authorization: Bearer " ends with the token */
	FETCH_FILE_IN_BODY, /* behind the body, percent-encoded */
};

/* Texts are never NULL: "" where there is nothing to say. */
struct fetch_request {
	/* GET, PUT, POST. RUN: `url` is a command, its words split at spaces; no shell. The lines it prints are the
	 * answer; where it ends otherwise than with 0 there is none, but its last word on stderr. HANDLE: the same with
	 * `headers` as NAME=value lines of its environment and `body` as its input; what it ends with is the status (128 and
	 * the signal's number when it was killed), whatever it is, and where it printed nothing its last word stands. READ: the lines of `file`
	 * are, and `url` is its name. */
	const char *method;
	const char *url;
	const char *headers; /* "Name: value" lines, with a newline between two */
	struct bytes body;
	const char *file;    /* absolute */
	uint8_t file_use;    /* enum fetch_file_use */
	const char *ca_file; /* file with the certificates to trust; "": the system's */
	/* Signed as Amazon wants it (SigV4): "aws:amz:REGION:SERVICE". */
	const char *sigv4, *access_key, *secret_key;
	bool no_proxy;        /* a server of the machine's own: never through a proxy */
	bool first_line_only; /* the answer is a stream: its first line is enough, then hang up */
	uint8_t format;       /* enum fetch_format */
	uint32_t timeout_ms;  /* for all of it */
	uint32_t path_count;
	const char *paths[FETCH_PATHS_MAX]; /* paths */
};

struct fetch_response {
	enum err err;         /* OK: there was an answer, whatever its status says */
	uint32_t status;      /* of HTTP; RUN: 0 */
	struct bytes error;   /* where there was none: a sentence */
	uint32_t value_count; /* still to be taken */
	struct unpack cursor;
};

/* Nothing but that; the rest is then filled in. */
struct fetch_request fetch_request_make(const char *method, const char *url, uint32_t timeout_ms);
void fetch_request_add_path(struct fetch_request *request, const char *path);
/* ERR_FULL: more than the buffer may hold. On an error `out` is as it was. */
MUST_USE enum err fetch_request_encode(const struct fetch_request *request, struct buffer *out);
/* Texts are copied into `texts`, for they need an end; the body borrows from `body`. */
MUST_USE enum err fetch_request_decode(struct bytes body, struct buffer *strings,
				       struct fetch_request *out);

/* A value that was wanted: the number of its path, and its text. */
struct fetch_value {
	uint32_t path_index;
	struct bytes text;
};

/* `values` is a run of packed [want, text] pairs, `count` of them. */
MUST_USE enum err fetch_response_encode(const struct fetch_response *response, uint32_t count,
					struct bytes values, struct buffer *out);
MUST_USE enum err fetch_response_decode(struct bytes body,
					struct fetch_response *out); /* borrows */
/* The next value; false at the end. Every value was checked by fetch_response_decode. */
bool fetch_response_next(struct fetch_response *response, struct fetch_value *out);
void fetch_value_encode(struct pack *p, uint32_t path_index, struct bytes text);

#endif
