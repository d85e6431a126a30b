/* The credentials that this process has left out of its upload (sched/worker/os/credential_files.h). */
#pragma once

#include "core/base/id.h"

/* A path counts once, however often the files are walked. */
void left_out_add(const char *path);
/* The upload has this path, so it does not count if a later walk leaves it out. */
void left_out_exempt(const char *path);
/* Of all those paths, in any order; id_none if there are none. */
struct id left_out_digest(void);
/* Name the first few, and say how to send them. */
void left_out_report(void);
