/* Checks the entries of an upload without reading their content. Problems are printed. */
#pragma once

#include <sys/stat.h>

#include "core/base/id_map.h"

struct checked_entry {
	dev_t device;
	ino_t inode;
	mode_t mode;
	char *link_name, *link_target; /* NULL unless it is a symbolic link */
};

struct upload_check {
	uint64_t size, size_max;
	struct id_map by_name; /* digest_name() to an index in `entries` */
	struct checked_entry *entries;
	uint32_t count, capacity;
	bool is_quiet;          /* prints no warnings */
	bool has_repeated_name; /* other than that of a directory */
};

void upload_check_init(struct upload_check *check, uint64_t size_max);
/* Fails if another file has the name, and once the files exceed `size_max`, with their holes. */
bool upload_check_add(struct upload_check *check, const char *path, const char *name,
		      const struct stat *st);
/* Warn about links whose target is not among the entries. */
void upload_check_links(const struct upload_check *check);
void upload_check_fini(struct upload_check *check);
