/* Root writes the maps, so a job needs neither newuidmap nor the right to gain privileges. */
#include "sched/worker/launcher/os/image_range.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/worker/launcher/host/host_ids.h"
#include "sched/worker/os/job_namespace.h"

#define ENVIRONMENT_MAX (4u << 20)

/* The keeper's unit can move the ids of isolated jobs. A keeper that lies about them gains nothing,
 * because it can already act as those jobs. */
static void find_isolated_ids(pid_t keeper_pid, struct host_ids *host)
{
	AUTO_BUFFER environment = BUFFER_INIT(ENVIRONMENT_MAX);
	char path[32], value[32];
	struct job_namespace ns;

	snprintf(path, sizeof(path), "/proc/%d/environ", (int)keeper_pid);
	if (!file_read_at(AT_FDCWD, path, &environment)) {
		snprintf(host->problem, sizeof(host->problem),
			 "the launcher cannot read the keeper's " JOB_UIDS_VARIABLE " in %s: %s",
			 path, strerror(errno));
		return;
	}
	for (struct bytes rest = buffer_bytes(&environment); rest.len > 0;) {
		struct bytes entry = bytes_split(rest, '\0', &rest);

		if (bytes_strip_prefix(&entry, BYTES(JOB_UIDS_VARIABLE "=")) &&
		    bytes_to_string(entry, value, sizeof(value)) &&
		    job_namespace_parse_uids(value, &ns))
			host->isolated = (struct id_span){ns.first_uid, ns.uid_count};
	}
}

static int open_namespace(const struct job_user *user, struct account_range *range)
{
	const uint32_t count = MIN(range->uids.count, range->gids.count);
	struct id_maps maps = {.action = "write its range to"};
	struct os_error error;

	snprintf(maps.uids, sizeof(maps.uids), "0 %u 1\n1 %u %u\n", user->uid, range->uids.first,
		 count);
	snprintf(maps.gids, sizeof(maps.gids), "0 %u 1\n1 %u %u\n", user->gid, range->gids.first,
		 count);
	const int fd = job_namespace_open(user->uid, user->gid, &maps, &error);

	if (fd < 0)
		(void)bytes_to_string(bytes_str(error.text), range->problem,
				      sizeof(range->problem));
	return fd;
}

static int open_explanation(const char *text)
{
	const int fd = memfd_create("range", MFD_CLOEXEC);

	if (fd >= 0 && fd_write_all(fd, bytes_str(text)))
		return fd;
	fd_close(fd);
	return -1;
}

struct image_range image_range_open(const struct job_user *user, struct reserved_ids reserved,
				    pid_t keeper_pid)
{
	struct account_range range;
	struct host_ids host;

	host_ids_init(&host, reserved);
	find_isolated_ids(keeper_pid, &host);
	const enum range_verdict verdict =
		host_ids_find_range(&host, user->name, user->uid, &range);

	host_ids_fini(&host);
	const int fd = verdict == RANGE_USABLE ? open_namespace(user, &range) : -1;

	if (fd >= 0)
		return (struct image_range){.fd = fd, .is_namespace = true};
	if (verdict != RANGE_ABSENT)
		fprintf(stderr, "an image gets only one user: account=%s why=\"%s\"\n", user->name,
			range.problem);
	return (struct image_range){.fd = open_explanation(range.problem)};
}
