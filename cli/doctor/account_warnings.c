/* Reads the listings of workers, calendar entries and owners. */
#include "cli/doctor/account_warnings.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/format/worker_row.h"
#include "sched/shared/api/limits.h"
#include "sched/shared/api/record_columns.h"

#define TIMEOUT_MS   4000
#define WARNINGS_MAX 20u /* for each listing */

/* Returns whether the row needs a warning, which is then in `out`. */
typedef bool row_check(const struct table *table, uint32_t row, char out[FINDING_MAX]);

static bool read_table(struct client *client, enum rpc_method method, struct bytes arguments,
		       struct table *out)
{
	struct pages pages = {.method = method, .arguments = arguments, .timeout_ms = TIMEOUT_MS};
	struct bytes listing;

	return pages_read_all(&pages, client, &listing) == EXIT_OK &&
	       table_decode(listing, out) == OK;
}

bool account_warnings_apply(struct client *client)
{
	AUTO_TABLE workers = {0};

	return read_table(client, RPC_WORKERS, RPC_NO_ARGUMENTS, &workers) &&
	       worker_rows_run_as_submitter(&workers);
}

static void report(struct findings *findings, const char *text)
{
	if (findings)
		finding_warning(findings, "owners", "%s", text);
	else
		print_warning("%s", text);
}

static bool check_rows(struct client *client, struct findings *findings, enum rpc_method method,
		       struct bytes arguments, row_check *check)
{
	char text[FINDING_MAX];
	AUTO_TABLE table = {0};
	uint32_t count = 0;

	if (!read_table(client, method, arguments, &table))
		return false;
	for (uint32_t row = 0; row < table.row_count; row++)
		if (check(&table, row, text) && ++count <= WARNINGS_MAX)
			report(findings, text);
	if (count > WARNINGS_MAX) {
		snprintf(text, sizeof(text), "%u more have such a problem", count - WARNINGS_MAX);
		report(findings, text);
	}
	return true;
}

static bool check_entry(const struct table *table, uint32_t row, char out[FINDING_MAX])
{
	const struct listing_cell cell =
		column_read(table, row, &calendar_columns[CALENDAR_ACCOUNT_PROBLEM]);
	char problem[256];

	table_cell_text(&cell, problem, sizeof(problem));
	snprintf(out, FINDING_MAX, "with job_account = submitter, calendar entry %s %s",
		 table_string(table, row, &calendar_columns[CALENDAR_NAME]).s, problem);
	return cell.text.len > 0;
}

static bool check_owner(const struct table *table, uint32_t row, char out[FINDING_MAX])
{
	static const char prefix[] = "login:";
	const uint64_t waiting = column_read(table, row, &quota_columns[QUOTA_QUEUED_USED]).number;
	char key[OWNER_KEY_MAX + 1];

	table_text(table, row, quota_columns[QUOTA_KEY].name, key, sizeof(key));
	if (waiting == 0 || strncmp(key, prefix, strlen(prefix)) != 0)
		return false;
	const char *login = key + strlen(prefix);

	snprintf(
		out, FINDING_MAX,
		"with job_account = submitter, the waiting jobs of %s fail, because that login has "
		"no Unix account; an admin can run `witan user link %s ACCOUNT`",
		login, login);
	return true;
}

bool account_warnings_for_calendar(struct client *client, struct findings *findings)
{
	return check_rows(client, findings, RPC_CALENDARS, RPC_NO_ARGUMENTS, check_entry);
}

bool account_warnings_for_queue(struct client *client, struct findings *findings)
{
	const struct limits_request all = {0};

	return check_rows(client, findings, RPC_LIMITS, ARGUMENTS(limits_request_encode, &all),
			  check_owner);
}
