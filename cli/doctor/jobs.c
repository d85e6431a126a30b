/* Doctor's checks of whether jobs can start, here and on the other workers. */
#include <stdio.h>
#include <string.h>

#include "cli/doctor/doctor.h"
#include "cli/format/listing_reader.h"
#include "cli/format/row.h"
#include "sched/director/model/worker_table.h"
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

void doctor_check_workers(struct doctor *d)
{
	char text[WORKER_ENTRY_REASON_MAX], name[NAME_MAX_LEN + 1];
	struct bytes listing;
	struct table workers;

	if (!d->node_responds || !d->has_director ||
	    doctor_request(d, RPC_WORKERS, &listing) != EXIT_OK ||
	    table_decode(listing, &workers) != OK)
		return;
	for (uint32_t row = 0; row < workers.row_count; row++) {
		if (strcmp(table_text(&workers, row, "STATE", text, sizeof(text)),
			   worker_status_name(WORKER_STATUS_UNHEALTHY)) != 0 ||
		    strcmp(table_text(&workers, row, "ID", text, sizeof(text)), id_text(d->id).s) ==
			    0)
			continue;
		finding_failed(&d->findings, "workers", "run `witan doctor` on that machine",
			       "%s: %s", table_text(&workers, row, "NAME", name, sizeof(name)),
			       table_text(&workers, row, "WHY", text, sizeof(text)));
	}
	table_fini(&workers);
}
