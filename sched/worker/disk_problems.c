/* What the worker knows of its disks beyond their free space: which job is taking it, and the disk of
 * launcher_dir. */
#include <inttypes.h>
#include <stdio.h>

#include "sched/shared/api/host_disk.h"
#include "sched/shared/api/problem.h"
#include "sched/shared/proto/files/disk_reserve.h"
#include "sched/worker/internal.h"
#include "sched/worker/needed_results.h"

static struct host_disk launcher_disk(const struct worker *w)
{
	const struct keeper_status *status = &w->keeper_status;

	return (struct host_disk){.total_bytes = status->launcher_disk.total_bytes,
				  .free_bytes = status->launcher_disk.free_bytes,
				  .total_inodes = status->launcher_disk.total_inodes,
				  .free_inodes = status->launcher_disk.free_inodes,
				  .has_byte_quota = status->launcher_disk.has_byte_quota,
				  .has_inode_quota = status->launcher_disk.has_inode_quota,
				  .failure = status->launcher_disk.is_read_only ? "is read-only"
										: NULL};
}

static bool launcher_disk_is_full(const struct worker *w)
{
	const struct host_disk disk = launcher_disk(w);

	return host_disk_lacks_room(&disk) ||
	       (disk.free_bytes < disk_reserve_bytes(disk.total_bytes) &&
		!id_is_none(needed_find_unpacked(&w->spool)));
}

void worker_set_has_quota(struct worker *w, bool has_quota)
{
	w->space.has_quota = has_quota;
}

const char *full_disk_reason(const struct worker *w)
{
	if (w->space.is_full)
		return w->space.has_quota ? QUOTA_FULL_REASON : DISK_FULL_REASON;
	if (!launcher_disk_is_full(w))
		return NULL;
	return launcher_disk(w).has_byte_quota ? "the disk quota of its launcher_dir is full"
					       : LAUNCHER_DISK_FULL_REASON;
}

/* `setting` names the directory that is on the disk. */
static void list_filler(const struct disk_filler *filler, const char *setting, bool is_quota,
			struct problem_list *list)
{
	const char *place = is_quota ? "in the disk quota" : "on the disk";
	struct problem *problem;

	if (id_is_none(filler->job))
		return;
	if (filler->inodes > 0)
		problem = problem_add(
			list, PROBLEM_INODES_LOW, "",
			"job %.8s has created %" PRIu64
			" files on the disk of %s, and is stopped if the inodes run out",
			id_text(filler->job).s, filler->inodes, setting);
	else
		problem = problem_add(list, PROBLEM_DISK_LOW, "",
				      "job %.8s holds %" PRIu64
				      " MiB %s of %s, and is stopped if that fills up",
				      id_text(filler->job).s, filler->bytes >> 20, place, setting);
	snprintf(problem->remedy, sizeof(problem->remedy),
		 "make room there, or see whose job it is: witan job show %.8s",
		 id_text(filler->job).s);
}

static void list_unpacked(const struct worker *w, struct problem_list *list)
{
	const struct id job = needed_find_unpacked(&w->spool);

	if (id_is_none(job))
		return;
	struct problem *problem = problem_add(
		list, PROBLEM_DISK_FULL, "",
		"job %.8s has left result files that could not be packed: see `witan job show`",
		id_text(job).s);

	snprintf(problem->remedy, sizeof(problem->remedy),
		 "have its owner fetch them, or copy them from where `witan job show %.8s` says; "
		 "then: witan job delete-results %.8s",
		 id_text(job).s, id_text(job).s);
}

void disk_problems_list(const struct worker *w, struct problem_list *list)
{
	const struct keeper_status *status = &w->keeper_status;
	const struct host_disk disk = launcher_disk(w);

	host_disk_list_problems(&disk, status->launcher_disk.path, list);
	if (spool_has_running(&w->spool)) {
		list_filler(&status->filler, "data_dir", w->space.has_quota, list);
		list_filler(&status->launcher_disk.filler, "launcher_dir", disk.has_byte_quota,
			    list);
	}
	if (full_disk_reason(w))
		list_unpacked(w, list);
}
