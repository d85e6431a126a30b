/* Doctor's check of the accounts that jobs run as. */
#include <string.h>

#include "cli/doctor/account_warnings.h"
#include "cli/doctor/internal.h"
#include "cli/format/listing_reader.h"
#include "core/proto/node_columns.h"
#include "sched/shared/api/launcher_accounts.h"
#include "sched/shared/proto/messages/self_test.h"

static void check_setting(struct doctor *d, const char *check, bool wanted, bool works,
			  const char *problem, const char *effect)
{
	if (works)
		finding_ok(&d->findings, check, "%s", effect);
	else if (wanted && problem[0] != '\0' && d->starter != STARTER_UNIT)
		finding_failed(&d->findings, check,
			       "leave out the setting, or install a node: see `witan help init`",
			       "%s", problem);
	else if (wanted && problem[0] != '\0')
		finding_failed(&d->findings, check, "see systemctl status witan-launcher.socket",
			       "%s", problem);
	else if (wanted)
		finding_failed(&d->findings, check,
			       "restart the node; the keeper is replaced once its jobs have ended",
			       "the setting is not in effect yet");
}

bool doctor_check_launcher(struct doctor *d, struct bytes status)
{
	const bool wants_accounts = d->config->job_account == JOB_ACCOUNT_SUBMITTER;
	char runs_as[32] = "", problem[SELF_TEST_DETAIL_MAX] = "";

	(void)row_text(status, 0, status_columns[STATUS_RUNS_AS].name, runs_as, sizeof(runs_as));
	(void)row_text(status, 0, status_columns[STATUS_LAUNCHER_PROBLEM].name, problem,
		       sizeof(problem));
	const struct launcher_accounts accounts = launcher_accounts_parse(bytes_str(runs_as));

	check_setting(d, "accounts", wants_accounts, accounts.submitter, problem,
		      "jobs run as their submitters");
	check_setting(d, "root jobs", d->config->job_root, accounts.root, problem,
		      "admins may run jobs as root here");
	check_setting(d, "reboots", d->config->reboot_command[0] != '\0',
		      row_number(status, 0, status_columns[STATUS_CAN_REBOOT].name) != 0, problem,
		      "admins may reboot this machine");
	return wants_accounts || accounts.submitter;
}

void doctor_check_accounts(struct doctor *d)
{
	if (!d->is_secure || !account_warnings_apply(&d->client))
		return;
	if (!account_warnings_for_calendar(&d->client, &d->findings) ||
	    !account_warnings_for_queue(&d->client, &d->findings))
		finding_skipped(&d->findings, "owners", "%s", d->client.error);
}
