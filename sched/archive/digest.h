/* 128-bit hashes that tell names, and versions of a file, apart. */
#pragma once

#include "core/base/id.h"
#include "sched/archive/tar_reader.h"

struct id digest_name(const char *name, size_t len);
/* Of a file's content or a link's target. id_none if it is something else, or unreadable. */
struct id digest_path(const char *path);
/* The same for the reader's current entry, whose content it consumes. */
struct id digest_entry(struct tar_reader *reader, const struct tar_entry *entry);
