/* Whatever a decoder accepts must encode, and that encoding must decode and encode to the same bytes. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/must.h"

/* Check `codec`_decode and `codec`_encode of `struct type`. An encoding must fit in `max_len` bytes. */
#define ROUND_TRIP_CODEC(type, codec, input, max_len)                                              \
	do {                                                                                       \
		struct type decoded, decoded_again;                                                \
		struct buffer first, second;                                                       \
                                                                                                   \
		if (codec##_decode(input, &decoded) == OK) {                                       \
			buffer_init(&first, max_len);                                              \
			buffer_init(&second, max_len);                                             \
			must(codec##_encode(&decoded, &first) == OK);                              \
			must(codec##_decode(buffer_bytes(&first), &decoded_again) == OK);          \
			must(codec##_encode(&decoded_again, &second) == OK);                       \
			must(bytes_equal(buffer_bytes(&first), buffer_bytes(&second)));            \
			buffer_fini(&first);                                                       \
			buffer_fini(&second);                                                      \
		}                                                                                  \
	} while (0)

#define ROUND_TRIP(type, input) ROUND_TRIP_CODEC(type, type, input, FRAME_MAX)
