/* 128-bit hashes that tell names, and versions of a file, apart. */
#pragma once

#include <archive.h>

#include "core/base/id.h"

struct id digest_name(const char *name, size_t len);
/* Of a file's content or a link's target. id_none if it is something else, or unreadable. */
struct id digest_path(const char *path);
/* The same for the archive's current entry, whose content it consumes. */
struct id digest_entry(struct archive *archive, struct archive_entry *entry);
