/* Doctor's checks of whether jobs can start, here and on the other workers. */
#include <stdio.h>
#include <string.h>

#include "cli/doctor/internal.h"
#include "cli/format/listing_reader.h"
#include "sched/api/cells.h"
#include "sched/api/columns.h"
#include "sched/proto/self_test.h"

/* A keeper answers within this time of the node's start, even on a slow machine. */
#define KEEPER_START_S 10u

void doctor_check_self_test(struct doctor *d, struct bytes status)
{
	char result[16], detail[SELF_TEST_DETAIL_MAX], limits[64], fix[PATH_MAX + 96];
	struct findings *f = &d->findings;

	if (!row_text(status, 0, "self_test", result, sizeof(result)) || result[0] == '\0')
		return; /* an older node, or one that runs no jobs */
	(void)row_text(status, 0, "self_test_detail", detail, sizeof(detail));
	(void)row_text(status, 0, "limits", limits, sizeof(limits));
	if (strcmp(result, self_test_result_name(SELF_TEST_PASSED)) == 0) {
		finding_ok(f, "jobs", "a trial job ran; limits: %s", limits);
	} else if (strcmp(result, self_test_result_name(SELF_TEST_FAILED)) == 0) {
		finding_failed(f, "jobs", "fix the cause; the node repeats the test by itself",
			       "%s", detail);
	} else if (strcmp(result, self_test_result_name(SELF_TEST_DEGRADED)) == 0) {
		snprintf(fix, sizeof(fix),
			 "check job_cgroup and witan-keeper@%s.socket, then restart the node",
			 d->unit);
		finding_failed(f, "jobs", fix, "%s", detail);
	} else if (strcmp(result, SELF_TEST_PENDING) != 0) {
		finding_skipped(f, "jobs", "%s",
				detail[0] ? detail
					  : "the previous version's keeper is still running");
	} else if (row_number(status, 0, "uptime_s") < KEEPER_START_S) {
		finding_skipped(f, "jobs", "the keeper is starting");
	} else {
		snprintf(fix, sizeof(fix),
			 "see journalctl -u witan-keeper@%s, or %s/keeper.sock.log", d->unit,
			 d->install.data_dir);
		finding_failed(f, "jobs", fix, "the keeper does not answer");
	}
}

static bool is_unhealthy(const struct table *workers, uint32_t row)
{
	char text[CELL_STRING_MAX];
	struct worker_state_cell state;

	table_text(workers, row, COLUMN_STATE, text, sizeof(text));
	return worker_state_cell_parse(text, &state) && state.status == WORKER_STATUS_UNHEALTHY;
}

void doctor_check_workers(struct doctor *d, struct bytes listing)
{
	char reason[FINDING_MAX], name[NAME_MAX_LEN + 1];
	struct table workers;

	if (table_decode(listing, &workers) != OK)
		return;
	uint32_t own_row = table_find_row(&workers, COLUMN_ID, id_text(d->id).s);
	for (uint32_t row = 0; row < workers.row_count; row++) {
		if (row == own_row || !is_unhealthy(&workers, row))
			continue;
		finding_failed(&d->findings, "workers", "run `witan doctor` on that machine",
			       "%s: %s", table_text(&workers, row, COLUMN_NAME, name, sizeof(name)),
			       table_text(&workers, row, COLUMN_WHY, reason, sizeof(reason)));
	}
	table_fini(&workers);
}
