/* The environment variables that a job cannot set, because witan's helpers take orders from them.
 * Workers and launchers of all versions drop the same ones. */
#pragma once

#include "core/base/bytes.h"

/* `entry` is NAME=value. */
bool variable_is_reserved(struct bytes entry);
