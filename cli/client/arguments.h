/* Encodes the arguments of a request whose values have been checked, so that it cannot fail. */
#pragma once

#include "core/base/bytes.h"

/* The bytes that `encode` makes of the values. They are valid until the next use of this macro,
 * and thus across calls to local.h and pages.h. For the main thread only. */
#define ARGUMENTS(encode, ...) arguments_end((encode)(__VA_ARGS__, arguments_begin()))

struct buffer *arguments_begin(void);
struct bytes arguments_end(enum err encoded);
