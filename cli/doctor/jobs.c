/* Doctor's checks of whether jobs can start on this node. */
#include <stdio.h>
#include <string.h>

#include "cli/doctor/internal.h"
#include "cli/format/listing_reader.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/messages/self_test.h"

/* A keeper answers within this time of the node's start, even on a slow machine. */
#define KEEPER_START_S 10u

static void check_isolation(struct doctor *d, struct bytes status, const char *isolation,
			    const char *other_users)
{
	char cause[SELF_TEST_DETAIL_MAX] = "";

	(void)row_text(status, 0, status_columns[STATUS_ISOLATION_PROBLEM].name, cause,
		       sizeof(cause));
	if (strcmp(other_users, OTHER_USERS_ISOLATED) == 0)
		finding_ok(&d->findings, "isolation", "other users' jobs are isolated");
	else if (strcmp(other_users, OTHER_USERS_REFUSED) == 0)
		finding_ok(&d->findings, "isolation",
			   "its own user's jobs need none, but no others run here, because this "
			   "node %s",
			   cause);
	else if (strcmp(isolation, ISOLATION_ON) == 0)
		finding_ok(&d->findings, "isolation", "every owner's jobs are isolated");
	else if (strcmp(isolation, ISOLATION_OFF) == 0)
		finding_warning(&d->findings, "isolation",
				"jobs are not isolated from this node or from each other; see "
				"job_isolation and job_user");
	else if (strcmp(isolation, ISOLATION_FAILED) == 0)
		finding_failed(&d->findings, "isolation",
			       "if its users trust each other, set job_isolation = no and restart "
			       "the node",
			       "required but unavailable, so no job starts here");
}

/* Not a failure, because a cluster may not use images. */
static void check_images(struct doctor *d, struct bytes status)
{
	const uint64_t capabilities = row_number(status, 0, status_columns[STATUS_IMAGES].name);

	if (capabilities == EXEC_CAPS_IMAGE)
		finding_ok(&d->findings, "images", "a trial container was created");
	else if (capabilities & EXEC_NO_IMAGE_WITH_FILES)
		finding_warning(&d->findings, "images",
				"this node " LACKS_IMAGE_WITH_FILES "; see `" FILES_HELPER
				" check`; after installing this version's AppArmor "
				"profile, " DOCTOR_REPLACE_KEEPER);
	else if (capabilities & EXEC_CAP_IMAGE_TOOLS)
		finding_warning(&d->findings, "images",
				"this node " LACKS_IMAGE_KERNEL "; see `" IMAGE_HELPER " check`");
	else
		finding_skipped(&d->findings, "images",
				"this node " LACKS_IMAGE_TOOLS
				"; after installing them, " DOCTOR_REPLACE_KEEPER);
	if (capabilities & EXEC_CAP_IMAGE_KERNEL)
		doctor_check_image_users(d);
}

/* Returns whether the keeper is old. That is not a failure, because it follows every upgrade. */
static bool check_keeper(struct doctor *d, struct bytes status)
{
	AUTO_TABLE table = table_decode_or_empty(status);
	const bool is_old = column_read(&table, 0, &status_columns[STATUS_OLD_KEEPER]).number != 0;

	if (is_old)
		finding_warning(
			&d->findings, "keeper",
			"the keeper of an earlier release still runs, so jobs here lack newer "
			"features. It is replaced once the worker is idle; to get there, run "
			"`witan node drain NAME --wait --force`, then `witan node enable NAME`");
	return is_old;
}

void doctor_check_self_test(struct doctor *d, struct bytes status)
{
	char result[16], detail[SELF_TEST_DETAIL_MAX], limits[64], fix[PATH_MAX + 96];
	char isolation[16], other_users[16];
	struct findings *f = &d->findings;

	if (!row_text(status, 0, status_columns[STATUS_SELF_TEST].name, result, sizeof(result)) ||
	    result[0] == '\0')
		return; /* the node runs no jobs */
	(void)row_text(status, 0, status_columns[STATUS_SELF_TEST_DETAIL].name, detail,
		       sizeof(detail));
	(void)row_text(status, 0, status_columns[STATUS_LIMITS].name, limits, sizeof(limits));
	if (strcmp(result, self_test_result_name(SELF_TEST_PASSED)) == 0) {
		finding_ok(f, "jobs", "a trial job ran; limits: %s", limits);
	} else if (strcmp(result, self_test_result_name(SELF_TEST_FAILED)) == 0) {
		finding_failed(f, "jobs", "fix the cause; the node repeats the test by itself",
			       "%s", detail);
	} else if (strcmp(result, self_test_result_name(SELF_TEST_DEGRADED)) == 0) {
		snprintf(fix, sizeof(fix),
			 "check job_cgroup and witan-keeper@%s.socket, then " DOCTOR_REPLACE_KEEPER,
			 d->unit);
		finding_failed(f, "jobs", fix, "%s", detail);
	} else if (strcmp(result, SELF_TEST_PENDING) != 0) {
		finding_skipped(f, "jobs", "%s",
				detail[0] ? detail
					  : "the previous version's keeper is still running");
	} else if (row_number(status, 0, status_columns[STATUS_UPTIME_S].name) < KEEPER_START_S) {
		finding_skipped(f, "jobs", "the keeper is starting");
	} else {
		if (d->starter != STARTER_UNIT)
			snprintf(fix, sizeof(fix), "see %s/keeper.sock.log", d->install.data_dir);
		else
			snprintf(fix, sizeof(fix),
				 "see journalctl -u witan-keeper@%s, or %s/keeper.sock.log",
				 d->unit, d->install.data_dir);
		finding_failed(f, "jobs", fix, "the keeper does not answer");
	}
	(void)row_text(status, 0, status_columns[STATUS_ISOLATION].name, isolation,
		       sizeof(isolation));
	if (isolation[0] == '\0')
		return; /* a node knows this and the rest only from its keeper */
	(void)row_text(status, 0, status_columns[STATUS_OTHER_USERS].name, other_users,
		       sizeof(other_users));
	const bool isolates_all = strcmp(isolation, ISOLATION_ON) == 0 &&
				  strcmp(other_users, OTHER_USERS_ISOLATED) != 0 &&
				  strcmp(other_users, OTHER_USERS_REFUSED) != 0;

	if (!doctor_check_launcher(d, status))
		check_isolation(d, status, isolation, other_users);
	check_images(d, status);
	const bool has_old_keeper = check_keeper(d, status);
	char job_rlimits[64] = "";

	(void)row_text(status, 0, status_columns[STATUS_JOB_RLIMITS].name, job_rlimits,
		       sizeof(job_rlimits));
	doctor_check_host(d, job_rlimits, has_old_keeper, isolates_all);
}
