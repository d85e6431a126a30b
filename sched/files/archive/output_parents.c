/* Descends by descriptors: under an image, an uploaded link may lead to the worker's own files. */
#include "sched/files/archive/output_parents.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "core/os/directory.h"
#include "core/os/fd.h"
#include "sched/shared/proto/files/path_pattern.h"

static bool create_parents(struct bytes pattern, struct bytes excluded)
{
	char path[PATH_MAX];
	size_t len = 0, start = 0;
	bool has_created = false;
	int parent = directory_open(AT_FDCWD, ".");

	for (size_t i = 0; i < pattern.len && len < sizeof(path) && parent >= 0; i++) {
		if (strchr("*?[", pattern.data[i]))
			break;
		if (pattern.data[i] == '\\' && i + 1 < pattern.len)
			i++;
		if (pattern.data[i] != '/') {
			path[len++] = (char)pattern.data[i];
			continue;
		}
		path[len] = '\0';
		if (download_patterns_match(excluded, path))
			break;
		has_created |= mkdirat(parent, path + start, 0777) == 0;
		const int child = directory_open(parent, path + start);

		fd_close(parent);
		parent = child;
		path[len++] = '/';
		start = len;
	}
	fd_close(parent);
	return has_created;
}

bool output_parents_create(struct bytes patterns, struct bytes excluded)
{
	bool has_created = false;

	while (patterns.len > 0) {
		const struct bytes pattern = bytes_split(patterns, '\n', &patterns);

		if (memchr(pattern.data, '/', pattern.len))
			has_created |= create_parents(pattern, excluded);
	}
	return has_created;
}
