/* Turns the options of follow_job() into what it asks its reader for. */
#pragma once

#include "cli/job/follow/follow.h"
#include "cli/job/follow/printer.h"

/* --tail reads at least this much, and eight times more each time it finds too few lines. */
#define TAIL_BYTES_MIN (64u << 10)
#define TAIL_BYTES_MAX (PRINTER_BUFFER_MAX / 4 * 3)

struct output_selection follow_selection(const struct follow_options *options);
