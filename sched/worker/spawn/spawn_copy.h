/* Copies a spawn request, which borrows from the keeper's outbox. */
#pragma once

#include "core/machine/effect.h"

/* One allocation, which the caller frees. The two paths of the output stay borrowed. */
struct spawn_request *spawn_request_copy(const struct spawn_request *spawn);
