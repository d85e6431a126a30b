/* Measures and breaks sanitized UTF-8 by a terminal's columns. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "core/base/bytes.h"

uint32_t text_width(struct bytes text);
/* The longest start of `text` that takes at most `width` columns. */
struct bytes text_fit(struct bytes text, uint32_t width);
/* Remove the first line from the non-empty `text`, and return it. It has at least one character. */
struct bytes text_take_line(struct bytes *text, uint32_t width);
