/* The environment variables that a job names but does not get. */
#pragma once

#include "sched/job/spec/spec.h"

/* For a job that is being submitted or stored, not for one that the cluster already has. Returns
 * false if it must be refused, with the reason in `text`. Otherwise `text` has a line for each
 * warning. Both name variables, never their values. Always initializes `text`. */
MUST_USE bool job_variables_check(const struct job_spec *spec, struct buffer *text);
