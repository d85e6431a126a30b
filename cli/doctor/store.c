/* Doctor's checks of this node's replica of the embedded store. They only read. */
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/doctor/internal.h"
#include "cli/format/listing_reader.h"
#include "core/config/database_config.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "net/os/data_dir.h"
#include "sched/shared/api/health.h"
#include "sched/store/embedded/salvage.h"

void doctor_check_running_replica(struct doctor *d, struct bytes status)
{
	char text[FINDING_MAX];

	if (row_text(status, 0, status_columns[STATUS_REPLICA].name, text, sizeof(text)) &&
	    strncmp(text, REPLICA_PREFIX_DAMAGED, strlen(REPLICA_PREFIX_DAMAGED)) == 0)
		finding_failed(&d->findings, "replica",
			       d->is_scheduler ? health_describe(CONDITION_STORE_DAMAGED)->fix
					       : "none is needed: the director replaces this "
						 "witness's copy, or uses another witness",
			       "%s", text + strlen(REPLICA_PREFIX_DAMAGED));
}

/* Takes no lock, so that doctor cannot keep the node from starting. */
static void check_stopped_replica(struct doctor *d)
{
	struct data_dir dir = {
		.root_fd = open(d->install.data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
	struct embedded_salvage found;
	char error[200];

	if (dir.root_fd < 0)
		return; /* the check of the data directory has reported it */
	const struct disk_reader disk = data_dir_disk(&dir);

	if (embedded_salvage(&d->ring, &disk, &found, error) != OK)
		finding_skipped(&d->findings, "replica", "%s", error);
	else if (found.damage[0] != '\0')
		finding_failed(&d->findings, "replica",
			       found.has_peers
				       ? "keep store/ and start this node: it recovers from "
					 "the other voters if they have a quorum"
				       : "keep store/, which may be the only copy; `witan store "
					 "salvage --check`, run as its owner or root, shows "
					 "what it holds",
			       "%s", found.damage);
	kv_close(found.map);
	close(dir.root_fd);
}

static void check_set_aside(struct doctor *d)
{
	char pattern[PATH_MAX + 160];
	glob_t folders;

	snprintf(pattern, sizeof(pattern), "%s/store-aside-*", d->install.data_dir);
	if (glob(pattern, 0, NULL, &folders) != 0)
		return;
	finding_warning(
		&d->findings, "replica set aside",
		"%s is not in use (%zu in all); keep it until you have checked the jobs and "
		"run `witan store backup FILE`",
		folders.gl_pathv[folders.gl_pathc - 1], folders.gl_pathc);
	globfree(&folders);
}

void doctor_check_store_files(struct doctor *d)
{
	if (!d->node_running && d->is_scheduler && d->has_ring && keyring_has_store_key(&d->ring) &&
	    !config_uses_database(d->config))
		check_stopped_replica(d);
	check_set_aside(d);
}
