/* The metrics of the problem list, and of the disk and the certificate that it warns about. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"

struct node;

/* Append them in the Prometheus text format. Returns ERR_FULL if `out` is full. */
MUST_USE enum err problem_metrics_print(struct node *n, struct buffer *out);
