/* Quotes, comments and lists in values that people write. Flags, the configuration, job files and
 * host lists share these rules. All results borrow from the input. */
#pragma once

#include "core/base/bytes.h"

/* Remove the surrounding spaces, tabs, no-break spaces and zero-width spaces. */
struct bytes text_trim(struct bytes text);
/* Remove one pair of straight or typographic quotes that encloses all of `text`. There are no
 * escapes. Returns `text` if it is not one quoted string. */
struct bytes text_unquote(struct bytes text);
/* Trim, unquote and trim again. */
struct bytes text_plain(struct bytes text);
bool text_is_quoted(struct bytes text);
/* Remove a trailing comment and the blanks before it. It starts with one of `markers`, at the
 * beginning or after a blank, but not inside a quoted string that begins the text. */
struct bytes text_strip_comment(struct bytes text, const char *markers);

enum text_list_separator {
	LIST_COMMAS,           /* for items that may contain spaces */
	LIST_COMMAS_OR_BLANKS, /* for names and addresses */
};

/* Consume the next item of `rest`, without its blanks and quotes. Returns false after the last
 * one. The item is empty between two commas; a trailing comma is ignored. */
bool text_list_next(struct bytes *rest, enum text_list_separator separator, struct bytes *item);
