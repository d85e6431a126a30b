/* Requests to witan-fetch and its responses. This child process makes HTTP requests for the node,
 * so a core never blocks or holds a whole document, and large parsers of untrusted input stay out
 * of the node's process.
 *
 * A request selects values by path. The response has them as text, in document order:
 *
 *     metadata/continue              names joined by slashes; an XML path starts at the root
 *     items/[]/status/podIPs/[]/ip   [] is any element of a JSON array; XML elements just repeat
 *     items/{}/instances             {} is any one name
 *     labels/~example.com/tier       all after ~ is one name, compared without ASCII case
 *     @Retry-After                   a response header
 *
 * A path that ends at an object, an array or an element with children yields an empty value where
 * that starts, which lets the caller group the values that follow. Numbers and booleans become
 * text, and null yields nothing. A document that does not parse completely fails the request,
 * unless the HTTP status is 400 or higher: then the unreadable part is ignored.
 *
 * Each message is one msgpack array. Unknown trailing fields are skipped. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

/* How to parse the document. With FETCH_TEXT each line is a value of the first path, whatever that
 * path is. */
enum fetch_format { FETCH_TEXT, FETCH_JSON, FETCH_XML };

/* Where to insert the trimmed contents of `file`. It is read for every request, because token files
 * are rotated. */
enum fetch_file_use {
	FETCH_FILE_UNUSED,
	FETCH_FILE_IN_HEADER, /* appended to the last header, e.g. "Authorization: Bearer " */
	FETCH_FILE_IN_BODY,   /* appended to the body, percent-encoded */
};

/* The `status` of a HOOK that the launcher will never run. */
#define FETCH_HOOK_REFUSED 2

/* Unused strings are "", never NULL. */
struct fetch_request {
	/* GET, PUT or POST, or one of these local operations:
	 *
	 *   RUN     Run `url` as a command, split at spaces, without a shell. The values are its
	 *           output lines. A non-zero exit fails the request with the end of its stderr.
	 *   HANDLE  Like RUN, with `headers` as NAME=value lines of environment and `body` as
	 *           stdin. Any exit code becomes `status` (128 + signal if it was killed). If
	 *           it printed nothing, the end of its stderr is the output.
	 *   CHECK   Like HANDLE, but /bin/sh runs `url`. The only value is the first line of its
	 *           output, or else of its stderr, cut to 256 bytes. Its processes
	 *           hold a lock on `file`, so it fails while those of a run that timed out remain.
	 *   HOOK    Like CHECK, in a helper of their own. With a `body`, that is a request to the launcher
	 *           at the socket `url`, and the reason in its reply is the output.
	 *   READ    The values are the lines of `file`; `url` is its name. */
	const char *method;
	const char *url;
	const char *headers; /* "Name: value" lines, separated by newlines */
	struct bytes body;
	const char *file;    /* absolute, or relative to the node's working directory */
	uint8_t file_use;    /* enum fetch_file_use */
	const char *ca_file; /* trusted certificates; "" for the system's */
	/* For AWS request signing. `sigv4` is "aws:amz:REGION:SERVICE". */
	const char *sigv4, *access_key, *secret_key;
	bool no_proxy;        /* for servers local to the machine, such as a metadata service */
	bool first_line_only; /* the response is a stream: disconnect after its first line */
	uint8_t format;       /* enum fetch_format */
	uint32_t timeout_ms;  /* for the whole request */
	uint32_t path_count;
	const char *paths[FETCH_PATHS_MAX];
	/* A database request. These have their own long-lived helper, which keeps its connections
	 * open and is never busy with discovery or event handlers. */
	bool database;
	const char *cert_file, *key_file; /* TLS client certificate, in PEM */
	const char *user; /* the account of a HOOK's command, if the helper is root; "": its own */
};

struct fetch_response {
	enum err err;         /* OK if there was a response, whatever its status */
	uint32_t status;      /* HTTP status; 0 for RUN */
	struct bytes error;   /* message, if `err` is set */
	uint32_t value_count; /* values not yet read */
	struct unpack cursor;
	bool tls_failed; /* `err` concerns TLS or a certificate, not the network */
};

/* Return a request with all other fields empty. */
struct fetch_request fetch_request_make(const char *method, const char *url, uint32_t timeout_ms);
void fetch_request_add_path(struct fetch_request *request, const char *path);
/* Returns ERR_FULL at the buffer's limit, and leaves `out` unchanged. */
MUST_USE enum err fetch_request_encode(const struct fetch_request *request, struct buffer *out);
/* Strings are copied into `strings` to terminate them. out->body borrows from `body`. */
MUST_USE enum err fetch_request_decode(struct bytes body, struct buffer *strings,
				       struct fetch_request *out);
/* Read only the `database` field of an encoded request. */
bool fetch_request_is_database(struct bytes body);
bool fetch_request_is_hook(struct bytes body);

/* An extracted value and the index of the path that selected it. */
struct fetch_value {
	uint32_t path_index;
	struct bytes text;
};

/* `values` holds `count` values, written by fetch_value_encode(). */
MUST_USE enum err fetch_response_encode(const struct fetch_response *response, uint32_t count,
					struct bytes values, struct buffer *out);
/* Validates all values. The result borrows from `body`. */
MUST_USE enum err fetch_response_decode(struct bytes body, struct fetch_response *out);
/* Read the next value. Returns false after the last. */
bool fetch_response_next(struct fetch_response *response, struct fetch_value *out);
/* The first unread value of a path; empty if there is none. */
struct bytes fetch_response_find(const struct fetch_response *response, uint32_t path_index);
void fetch_value_encode(struct pack *p, uint32_t path_index, struct bytes text);
