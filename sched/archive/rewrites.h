/* Notices that a resumed job writes a file again as it was uploaded, which must then replace an earlier
 * attempt's version. Content and mtime cannot tell after `cp -p`, and chmod and ln change the ctime
 * too, so the files are watched. */
#pragma once

#include "sched/archive/earlier_results.h"
#include "sched/archive/uploaded.h"

struct rewrites;

/* Before the command starts: watch the files that an earlier result would replace. */
struct rewrites *rewrites_watch(const struct earlier_results *earlier, struct bytes patterns);
/* Mark those that were written or replaced since as changed. Accepts NULL. */
void rewrites_mark(const struct rewrites *rewrites, struct uploaded_files *uploaded);
