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
enum fetch_form { FETCH_TEXT, FETCH_JSON, FETCH_XML };

/* Where the content of `file` is put, white space around it cut off: it is read anew for each question, for tokens in
 * files change under us. */
enum fetch_place {
	FETCH_NOWHERE,
	FETCH_IN_HEADER, /* behind the last header: "Authorization: Bearer " ends with the token */
	FETCH_IN_BODY,   /* behind the body, percent-encoded */
};

/* Texts are never NULL: "" where there is nothing to say. */
struct fetch {
	/* GET, PUT, POST. RUN: `url` is a command, its words split at spaces; no shell. The lines it prints are the
	 * answer; where it ends otherwise than with 0 there is none, but its last word on stderr. HANDLE: the same with
	 * `headers` as NAME=value lines of its environment and `body` as its input; what it ends with is the status (128 and
	 * the signal's number when it was killed), whatever it is, and where it printed nothing its last word stands. READ: the lines of `file`
	 * are, and `url` is its name. */
	const char *method;
	const char *url;
	const char *headers; /* "Name: value" lines, with a newline between two */
	struct bytes body;
	const char *file;      /* absolute */
	uint8_t place;         /* enum fetch_place */
	const char *authority; /* file with the certificates to trust; "": the system's */
	/* Signed as Amazon wants it (SigV4): "aws:amz:REGION:SERVICE". */
	const char *sign, *user, *secret;
	bool direct;     /* a server of the machine's own: never through a proxy */
	bool first_line; /* the answer is a stream: its first line is enough, then hang up */
	uint8_t form;    /* enum fetch_form */
	uint32_t max_ms; /* for all of it */
	uint32_t wants;
	const char *want[FETCH_WANTS_MAX]; /* paths */
};

struct fetched {
	enum err err;     /* OK: there was an answer, whatever its status says */
	uint32_t status;  /* of HTTP; RUN: 0 */
	struct bytes why; /* where there was none: a sentence */
	uint32_t values;  /* still to be taken */
	struct unpack cursor;
};

/* Nothing but that; the rest is then filled in. */
struct fetch fetch_plain(const char *method, const char *url, uint32_t max_ms);
void fetch_want(struct fetch *f, const char *path);
/* ERR_FULL: more than the buffer may hold. On an error `out` is as it was. */
MUST_USE enum err fetch_put(const struct fetch *f, struct buffer *out);
/* Texts are copied into `texts`, for they need an end; the body borrows from `body`. */
MUST_USE enum err fetch_get(struct bytes body, struct buffer *texts, struct fetch *out);

/* A value that was wanted: the number of its path, and its text. */
struct fetched_value {
	uint32_t want;
	struct bytes text;
};

/* `values` is a run of packed [want, text] pairs, `count` of them. */
MUST_USE enum err fetched_put(const struct fetched *f, uint32_t count, struct bytes values,
			      struct buffer *out);
MUST_USE enum err fetched_get(struct bytes body, struct fetched *out); /* borrows */
/* The next value; false at the end. Every value was checked by fetched_get. */
bool fetched_next(struct fetched *f, struct fetched_value *out);
void fetched_value_put(struct pack *p, uint32_t want, struct bytes text);

#endif
