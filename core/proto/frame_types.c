/* Lookup in the table of frame types. */
#include "core/proto/frame_types.h"

uint8_t frame_allowed_senders(uint8_t type)
{
	switch (type) {
#define X(name, number, from)                                                                      \
	case name:                                                                                 \
		return from;
		FRAME_TYPES(X)
#undef X
	default:
		return 0;
	}
}
