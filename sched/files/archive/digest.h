/* 128-bit hashes that tell names, and versions of a file, apart. */
#pragma once

#include "core/base/id.h"
#include "sched/files/archive/tar_reader.h"

struct id digest_name(const char *name, size_t len);
/* Ignores empty and `.` components, so that `a/b`, `a//b/` and `./a/./b` have one digest. */
struct id digest_plain_name(const char *name);
/* Of a file's content or a link's target. id_none if it is something else, or unreadable. */
struct id digest_path(const char *path);
/* Of an open file's content, in a time that does not depend on its holes. It is comparable only with
 * another such digest. id_none if the file is unreadable. */
struct id digest_data_blocks(int fd);
/* Like digest_path(), for the reader's current entry, whose content it consumes. */
struct id digest_entry(struct tar_reader *reader, const struct tar_entry *entry);
