/* Doctor's check of the subordinate ranges that give an image several users. */
#include <pwd.h>
#include <string.h>

#include "cli/doctor/internal.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/worker/launcher/host/host_ids.h"

#define CHECK "image users"
/* Each one costs a pass over all ranges, and perhaps a request to a directory server. */
#define LINES_CHECKED_MAX 200u

static const struct passwd *find_owner(struct bytes line)
{
	char name[NAME_MAX_LEN + 1];
	uint32_t uid;

	if (!bytes_to_string(bytes_split(line, ':', &line), name, sizeof(name)))
		return NULL;
	const struct passwd *account = getpwnam(name);

	return !account && text_to_u32(name, &uid) == OK ? getpwuid(uid) : account;
}

static void check_ranges(struct findings *f, const struct host_ids *host)
{
	struct bytes rest = buffer_bytes(&host->users.ranges);
	bool has_usable = false;

	for (uint32_t i = 0; i < LINES_CHECKED_MAX && rest.len > 0; i++) {
		const struct passwd *owner = find_owner(bytes_split(rest, '\n', &rest));
		char name[NAME_MAX_LEN + 1];
		struct account_range range;

		if (!owner || !bytes_to_string(bytes_str(owner->pw_name), name, sizeof(name)))
			continue;
		if (host_ids_find_range(host, name, owner->pw_uid, &range) != RANGE_USABLE) {
			finding_warning(f, CHECK, "some containers get only one: %s",
					range.problem);
			return;
		}
		has_usable = true;
	}
	if (rest.len > 0)
		finding_ok(f, CHECK, "the first %u lines of /etc/subuid are usable",
			   LINES_CHECKED_MAX);
	else if (has_usable)
		finding_ok(f, CHECK, "several, for the accounts in /etc/subuid");
	else
		finding_ok(f, CHECK, "one, because no account has a range in /etc/subuid");
}

void doctor_check_image_users(struct doctor *d)
{
	const enum config_origin origin = d->config->origin[SETTING_job_subordinate_ids];
	struct reserved_ids reserved;
	struct host_ids host;

	if (d->config->job_account != JOB_ACCOUNT_SUBMITTER)
		return;
	if (origin != ORIGIN_DEFAULT && origin != ORIGIN_FILE) {
		finding_warning(&d->findings, CHECK,
				"the launcher reads job_subordinate_ids only from its file");
		return;
	}
	(void)reserved_ids_parse(d->config->job_subordinate_ids, &reserved);
	host_ids_init(&host, reserved);
	if (reserved.kind == RESERVED_IDS_NONE)
		finding_ok(&d->findings, CHECK, "one, because job_subordinate_ids is none");
	else if (host.problem[0])
		finding_warning(&d->findings, CHECK, "containers get only one: %s", host.problem);
	else
		check_ranges(&d->findings, &host);
	host_ids_fini(&host);
}
