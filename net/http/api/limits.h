/* The limits and timing of the API. */
#pragma once

/* How long a repeatable request waits for a director: a few times the length of a failover. */
#define API_RETRY_WINDOW_MS 5000u
/* The delay between tries doubles from the first value to the second. */
#define API_RETRY_MIN_MS 50u
#define API_RETRY_MAX_MS 400u
/* Bounds how long an RPC outlives its client, and how late a stream notices a revoked token. */
#define API_LONG_POLL_MS 5000u
/* The interval of streams that cannot use a long poll. */
#define API_POLL_MS 1000u
/* Long polls for output, in the whole process. Each takes one of a worker's OUTPUT_READERS_MAX
 * slots, so further streams poll instead. */
#define API_OUTPUT_LONG_POLLS_MAX 64u
/* Bytes of each output stream per read. This is what a stalled client holds in memory, and in an
 * event, binary data grows sevenfold. */
#define API_OUTPUT_RAW_CHUNK   (32u << 10)
#define API_OUTPUT_EVENT_CHUNK (8u << 10)
/* Rows per page: about two screens by default, and at most a megabyte or so of JSON. */
#define API_PAGE_DEFAULT 100u
#define API_PAGE_MAX     1000u
/* The largest integer that every JSON parser reads exactly. */
#define API_INTEGER_MAX ((UINT64_C(1) << 53) - 1)
/* A field's path in an error, such as steps[3].command[0]. Longer ones are truncated. */
#define API_FIELD_PATH_MAX 160u
