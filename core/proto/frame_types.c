#include "core/proto/frame_types.h"

uint8_t wire_senders(uint8_t type)
{
	switch (type) {
#define X(name, number, from)                                                                      \
	case name:                                                                                 \
		return from;
		WIRE_TYPES(X)
#undef X
	default:
		return 0;
	}
}
