/* Root writes the maps, so a job needs neither newuidmap nor the right to gain privileges. */
#include "sched/launcher/os/image_range.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/param.h>

#include "core/os/fd.h"
#include "sched/keeper/os/job_namespace.h"
#include "sched/launcher/os/settings.h"
#include "sched/launcher/subordinate_ids.h"

#define ID_FILE_MAX (64u << 20)

static void log_unused(const struct job_user *user, const char *path, const char *problem)
{
	fprintf(stderr, "an image gets only one user: account=%s file=%s why=\"%s\"\n", user->name,
		path, problem);
}

static bool find_span(const struct job_user *user, const char *path, const char *real_path,
		      struct id_span *out)
{
	AUTO_BUFFER ranges = BUFFER_INIT(ID_FILE_MAX);
	AUTO_BUFFER real_ids = BUFFER_INIT(ID_FILE_MAX);
	struct job_namespace isolated;

	if (!file_read_at(AT_FDCWD, path, &ranges) || !file_read_at(AT_FDCWD, real_path, &real_ids))
		return false;
	job_namespace_init(&isolated);
	const struct subordinate_query query = {
		.account = user->name,
		.uid = user->uid,
		.ranges = buffer_bytes(&ranges),
		.real_ids = buffer_bytes(&real_ids),
		.isolated = {isolated.first_uid, isolated.uid_count}};
	const char *problem = path_is_protected(path) ? subordinate_ids_find(&query, out)
						      : "the file must be writable only by root";

	if (problem)
		log_unused(user, path, problem);
	return !problem && out->count > 0;
}

int image_range_open(const struct job_user *user)
{
	struct id_span uids, gids;
	struct id_maps maps = {.action = "write its range to"};
	struct os_error error;

	if (!find_span(user, "/etc/subuid", "/etc/passwd", &uids))
		return -1;
	if (!find_span(user, "/etc/subgid", "/etc/group", &gids))
		return -1;
	const uint32_t count = MIN(uids.count, gids.count);

	snprintf(maps.uids, sizeof(maps.uids), "0 %u 1\n1 %u %u\n", user->uid, uids.first, count);
	snprintf(maps.gids, sizeof(maps.gids), "0 %u 1\n1 %u %u\n", user->gid, gids.first, count);
	const int fd = job_namespace_open(user->uid, user->gid, &maps, &error);

	if (fd < 0)
		log_unused(user, "/etc/subuid", error.text);
	return fd;
}
