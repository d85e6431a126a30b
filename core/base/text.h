/* Parsing of user input, and formatting for display.
 *
 * A parser accepts the whole text or nothing, and everything that the matching formatter prints.
 * Integers have no spaces, signs or leading zeros. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"

/* The parsers return ERR_MALFORMED for bad syntax and ERR_TOO_BIG on overflow, and then leave `out`
 * unchanged. */
MUST_USE enum err text_to_u64(const char *text, uint64_t *out);
MUST_USE enum err text_to_u32(const char *text, uint32_t *out);
/* Accepts yes, no, y, n, true, false, on, off, 1 and 0, in any case. */
MUST_USE enum err text_to_bool(const char *text, bool *out);
/* Numbers with the units w, d, h, m, s, ms or us, largest first: 90m, 1h30m, 1.5h, 2 days. Only
 * 0 needs no unit. */
MUST_USE enum err text_to_duration(const char *text, uint64_t *out_us);
/* Bytes, or a number with K, M, G or T in any case: 2G, 2GB, 2Gi, 1.5 GiB. All are powers of
 * 1024. */
MUST_USE enum err text_to_size(const char *text, uint64_t *out);
/* Cores, or thousandths of a core with the unit m: 2, 0.5, 500m. */
MUST_USE enum err text_to_millicores(const char *text, uint64_t *out);
/* Accepts 2026-11-21T23:55:06Z, also with an offset such as +01:00 for the Z, with a space for the T
 * or without seconds, and the HTTP format Sat, 21 Nov 2026 23:55:06 GMT. Drops fractions of a
 * second. Rejects times before 1970. */
MUST_USE enum err text_to_time(const char *text, uint64_t *out_us);

bool text_has_prefix(const char *text, const char *prefix);

struct text_short {
	char s[32];
};

/* Format exactly, in the largest unit that divides the value: 90s, 1500ms, 64MiB, 1000. */
struct text_short text_duration(uint64_t us);
struct text_short text_size(uint64_t bytes);
/* Wall clock in UTC, to the second: 2026-11-21T23:55:06Z. */
struct text_short text_time(uint64_t wall_us);

/* Append to the string in an array of `size` bytes. What does not fit is cut off. */
void text_append(char *text, size_t size, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The same for an item, which follows `separator` unless the list is empty. */
void text_append_item(char *list, size_t size, const char *separator, const char *item);

/* Decode the first character of the non-empty `text`. Returns its length in bytes, or 0 if it is
 * not well-formed UTF-8 (Unicode, table 3-7). */
size_t text_decode_utf8(struct bytes text, uint32_t *code_point);
bool text_is_utf8(struct bytes text);
/* The first `max` bytes or fewer, ending between characters. */
struct bytes text_prefix(struct bytes text, size_t max);

/* Replace control characters, bidirectional overrides and invalid UTF-8 with '?', in place, so that
 * untrusted text cannot control a terminal. */
void text_sanitize(char *text, bool keep_newlines);
