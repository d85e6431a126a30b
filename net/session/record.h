/* The records in a session's segments. None spans two segments.
 *
 *     type 1 | channel 4 | value 4 | length 4 | data
 *
 * Integers are little-endian. Records of an unknown type are skipped. */
#pragma once

#include "core/base/bytes.h"

#define RECORD_HEADER_LEN 13u
#define RECORD_TEXT_MAX   256u

/* Wire format. */
enum record_type {
	/* For a channel, in either direction. */
	RECORD_DATA = 1,
	RECORD_CREDIT, /* `value` more bytes may be sent */
	RECORD_END,    /* no more data follows */
	RECORD_STOP,   /* no more data can be written; stop reading */
	RECORD_RESET,  /* abort the connection; `data` is a message for the user, or empty */
	/* From the client. */
	RECORD_START,   /* run the command; `value` is as for RESIZE, or 0 for no terminal. `data`
			   is TERM. */
	RECORD_RESIZE,  /* `value` is rows << 16 | columns */
	RECORD_SIGNAL,  /* `value` is its number */
	RECORD_CONNECT, /* open `channel` to the session's port */
	/* From the helper, after all output. `value` is the exit code; `data` is as for RESET. */
	RECORD_EXIT,
	RECORD_CLOSE_IS_TAGGED, /* from the client, before RECORD_START; see input_key.h */
	RECORD_CONSUMED, /* from the helper: the job has read `value` bytes; see input_helper.h */
};

/* The `value` of RECORD_RESET. */
enum reset_cause { RESET_BY_CONNECTION, RESET_BY_SESSION_END };

/* The channels of a command. With a terminal, there is only the first. */
enum { CHANNEL_STDIO, CHANNEL_STDERR };

struct record {
	uint8_t type;
	uint32_t channel;
	uint32_t value;
	struct bytes data;
};

void record_encode_header(const struct record *record, uint8_t out[RECORD_HEADER_LEN]);
/* Take a record from the front of `in`, from which it borrows. False if it is truncated. */
MUST_USE bool record_decode(struct bytes *in, struct record *out);

/* The record's data as a string that is safe to print. */
struct record_text {
	char s[RECORD_TEXT_MAX];
};
struct record_text record_text(const struct record *record);
