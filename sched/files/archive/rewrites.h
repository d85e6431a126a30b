/* Tells which of the files that exist before a command starts are written by it.
 *
 * A new size or mtime shows most writes. Neither changes after `cp -p` or within one tick of the file
 * system's clock, and chmod and ln change the ctime too, so the files are also watched. A file without a
 * watch, or where a store through a mapping may change no time, is compared by its content too, within a
 * budget. Times are only compared with earlier times of the same file. */
#pragma once

#include "sched/files/archive/uploaded.h"

struct rewrites;

enum file_age {
	FILE_OLD,
	FILE_WRITTEN, /* or created, or replaced */
	FILE_UNDECIDED, /* no watch, and only a new ctime, as after chmod or `cp -p` of an equal file */
};

/* `is_remote`: other machines may write to the directory. */
struct rewrites *rewrites_create(bool is_remote);

/* Call these two before the command starts, in this order. */

/* Watch a file that an earlier attempt's result would replace. */
void rewrites_add_replaceable(struct rewrites *rewrites, const char *name);
/* Record a file, link or directory. `rewrites` is a struct rewrites. */
void rewrites_add(void *rewrites, const char *name);

/* These two accept NULL. */

/* Mark the replaceable files that were written or replaced as changed, even if they are as uploaded.
 * Returns false, after saying so, if one is undecided. */
bool rewrites_mark(const struct rewrites *rewrites, struct uploaded_files *uploaded);
/* A directory is old until it is replaced, whatever happens to its entries. */
enum file_age rewrites_judge(const struct rewrites *rewrites, const char *name);

void rewrites_report_undecided(const char *name);
