/* Counts the jobs of a listing that are not the caller's, and names their owners. */
#include "cli/job/other_owners.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"

static struct owner read_owner(const struct table *jobs, uint32_t row)
{
	struct owner owner = {
		.uid = (uint32_t)column_read(jobs, row, &job_columns[JOB_COLUMN_UID]).number};
	const struct bytes login = column_read(jobs, row, &job_columns[JOB_COLUMN_OWNER]).text;
	const struct bytes account = column_read(jobs, row, &job_columns[JOB_COLUMN_ACCOUNT]).text;

	if (account.len > 0)
		snprintf(owner.account, sizeof(owner.account), "%.*s", BYTES_ARG(account));
	else if (login.len > 0)
		snprintf(owner.login, sizeof(owner.login), "%.*s", BYTES_ARG(login));
	else if (owner.uid == 0)
		strcpy(owner.account, "root");
	return owner;
}

void other_owners_count(struct other_owners *others, const struct table *jobs, uint32_t row)
{
	const struct owner owner = read_owner(jobs, row);

	if (owner_is_caller(&owner, &others->caller))
		return;
	const struct principal_text name =
		principal_text(owner.uid, owner.account[0] ? owner.account : owner.login);

	others->job_count++;
	for (uint32_t i = 0; i < others->name_count; i++)
		if (strcmp(others->names[i].s, name.s) == 0)
			return;
	if (others->name_count < OTHER_OWNERS_NAMED_MAX)
		others->names[others->name_count++] = name;
	else
		others->has_more_names = true;
}

struct other_owners_text other_owners_text(const struct other_owners *others)
{
	struct other_owners_text text;

	snprintf(text.s, sizeof(text.s), "%" PRIu32 " of other owners (", others->job_count);
	for (uint32_t i = 0; i < others->name_count; i++)
		text_append(text.s, sizeof(text.s), "%s%s", i > 0 ? ", " : "", others->names[i].s);
	text_append(text.s, sizeof(text.s), "%s)", others->has_more_names ? " and more" : "");
	return text;
}
