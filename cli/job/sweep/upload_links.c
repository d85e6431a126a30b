/* Resolves a path one component at a time, up to the first absolute link. */
#include "cli/job/sweep/upload_links.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/job/files/upload_origin.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"

#define LINK_HOPS_MAX 40u /* as in the kernel */

static bool has_absolute_link(const char *directory, const char *name)
{
	char path[PATH_MAX], rest[PATH_MAX], target[PATH_MAX];
	uint32_t hop_count = 0;

	snprintf(path, sizeof(path), "%s", directory);
	snprintf(rest, sizeof(rest), "%s", name);
	for (struct bytes left = bytes_str(rest); left.len > 0 && hop_count < LINK_HOPS_MAX;) {
		const struct bytes component = bytes_split(left, '/', &left);
		const size_t parent_len = strlen(path);

		text_append(path, sizeof(path), "/%.*s", BYTES_ARG(component));
		const ssize_t len = readlink(path, target, sizeof(target) - 1);

		if (len <= 0)
			continue;
		if (target[0] == '/')
			return true;
		target[len] = '\0';
		text_append(target, sizeof(target), "/%.*s", BYTES_ARG(left));
		memcpy(rest, target, strlen(target) + 1);
		left = bytes_str(rest);
		path[parent_len] = '\0';
		hop_count++;
	}
	return false;
}

/* Finds the directory on this machine that `name` is relative to. An upload path from outside the
 * current directory keeps only its last component. */
static void find_start(const struct upload_origin *uploads, const char *name, char out[PATH_MAX])
{
	while (text_has_prefix(name, "./"))
		name += strlen("./");
	const struct bytes first = bytes_before(bytes_str(name), '/');

	snprintf(out, PATH_MAX, "%s", uploads->directory);
	for (struct bytes rest = buffer_bytes(&uploads->paths); rest.len > 0;) {
		struct bytes path = bytes_split(rest, '\0', &rest);

		while (path.len > 0 && path.data[path.len - 1] == '/')
			path.len--;
		if (path.len <= first.len)
			continue;
		const struct bytes parent = bytes_of(path.data, path.len - first.len);
		const bool is_absolute = parent.data[0] == '/';
		const bool is_outside = is_absolute || memmem(parent.data, parent.len, "../", 3);

		if (!is_outside || parent.data[parent.len - 1] != '/' ||
		    !bytes_equal(bytes_of(path.data + parent.len, first.len), first))
			continue;
		snprintf(out, PATH_MAX, "%s", is_absolute ? "" : uploads->directory);
		text_append(out, PATH_MAX, "/%.*s", BYTES_ARG(parent));
	}
}

bool upload_links_lead_out(const struct upload_origin *uploads, const char *name,
			   char out[PATH_MAX])
{
	char start[PATH_MAX];

	find_start(uploads, name, start);
	snprintf(out, PATH_MAX, "%s", start);
	text_append(out, PATH_MAX, "/%s", name);
	return file_is_regular(out) && has_absolute_link(start, name);
}
