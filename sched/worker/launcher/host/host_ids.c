/* An account can act as every id in its range, so a range is used only if it has nobody else's id. We
 * can check that against /etc/passwd and /etc/group. A name service need not list its accounts, and
 * can add one at any time, so there the admin has to say which ids are free. */
#include "sched/worker/launcher/host/host_ids.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "sched/worker/launcher/host/protected_path.h"
#include "sched/worker/launcher/name_services.h"
#include "sched/worker/os/job_namespace.h"

#define ID_FILE_MAX     (64u << 20)
#define NSSWITCH        "/etc/nsswitch.conf"
#define VENDOR_NSSWITCH "/usr/etc/nsswitch.conf" /* openSUSE's, unless there is the other */
/* What the source `systemd` serves besides dynamic users: its own records and those of other programs. */
#define SYSTEMD_RECORDS "{/etc,/run,/run/host,/usr/lib,/usr/local/lib}/userdb/*.{user,group}"
#define SYSTEMD_HOMES   "/var/lib/systemd/home/*.identity"
#define SYSTEMD_SOCKETS "/run/systemd/userdb/"

static void fail_to_read(struct host_ids *host, const char *path)
{
	snprintf(host->problem, sizeof(host->problem), "cannot read %s: %s", path, strerror(errno));
}

static void add_id(struct id_table *table, uint32_t id)
{
	GROW(table->real_ids, table->real_capacity, table->real_count + 1, 64);
	table->real_ids[table->real_count++] = id;
}

/* Call when fgetpwent() or fgetgrent() has returned NULL. A partial list would hide accounts. */
static void close_account_file(struct host_ids *host, FILE *file, const char *path)
{
	if (!feof(file))
		fail_to_read(host, path);
	fclose(file);
}

/* These two return whether a line begins with +, by which `compat` includes a directory's entries. */
static bool read_user_file(struct host_ids *host)
{
	FILE *file = fopen("/etc/passwd", "re");
	bool includes_directory = false;

	if (!file) {
		fail_to_read(host, "/etc/passwd");
		return false;
	}
	for (const struct passwd *user; (user = fgetpwent(file));) {
		includes_directory |= user->pw_name[0] == '+';
		add_id(&host->users, user->pw_uid);
		add_id(&host->groups, user->pw_gid); /* it needs no entry of its own */
	}
	close_account_file(host, file, "/etc/passwd");
	return includes_directory;
}

static bool read_group_file(struct host_ids *host)
{
	FILE *file = fopen("/etc/group", "re");
	bool includes_directory = false;

	if (!file) {
		fail_to_read(host, "/etc/group");
		return false;
	}
	for (const struct group *group; (group = fgetgrent(file));) {
		includes_directory |= group->gr_name[0] == '+';
		add_id(&host->groups, group->gr_gid);
	}
	close_account_file(host, file, "/etc/group");
	return includes_directory;
}

static int stop_unless_missing(const char *path, int error)
{
	(void)path;
	return error != ENOENT && error != ENOTDIR;
}

/* Its list cannot prove this, because it ends without an error if one of its services is down. A
 * directory that cannot be read may have accounts. */
static bool systemd_has_accounts(void)
{
	bool has_accounts = false;
	glob_t paths;
	const int result = glob("{" SYSTEMD_RECORDS "," SYSTEMD_HOMES "," SYSTEMD_SOCKETS "*}",
				GLOB_BRACE, stop_unless_missing, &paths);

	if (result != 0)
		return result != GLOB_NOMATCH;
	for (size_t i = 0; i < paths.gl_pathc; i++)
		has_accounts |= !text_has_prefix(paths.gl_pathv[i], SYSTEMD_SOCKETS "io.systemd.");
	globfree(&paths);
	return has_accounts;
}

static void read_accounts(struct host_ids *host, const struct name_services *services)
{
	const bool includes_users = read_user_file(host);
	const bool includes_groups = read_group_file(host);
	struct bytes service = services->directory;

	if (host->reserved.kind == RESERVED_IDS_LISTED)
		return;
	if (service.len == 0 && (includes_users || includes_groups))
		service = BYTES("compat");
	if (service.len == 0 && services->uses_systemd && systemd_has_accounts())
		service = BYTES("systemd");
	if (service.len > 0)
		snprintf(host->problem, sizeof(host->problem),
			 "the worker has accounts from the name service \"%.*s\", so an admin must "
			 "set job_subordinate_ids there to ids that no account has",
			 BYTES_ARG(text_prefix(service, 48)));
}

static void read_ranges(struct host_ids *host, struct id_table *table)
{
	if (!file_read_at(AT_FDCWD, table->path, &table->ranges)) {
		if (errno != ENOENT)
			fail_to_read(host, table->path);
	} else if (!path_is_protected(table->path)) {
		snprintf(host->problem, sizeof(host->problem), "%s must be writable only by root",
			 table->path);
	}
}

/* Without the file, glibc uses the local accounts. */
static bool read_nsswitch(struct buffer *out)
{
	if (file_read_at(AT_FDCWD, NSSWITCH, out))
		return true;
	if (errno != ENOENT)
		return false;
	return file_read_at(AT_FDCWD, VENDOR_NSSWITCH, out) || errno == ENOENT;
}

void host_ids_init(struct host_ids *host, struct reserved_ids reserved)
{
	AUTO_BUFFER nsswitch = BUFFER_INIT(ID_FILE_MAX);
	struct job_namespace isolated;

	job_namespace_init(&isolated);
	*host = (struct host_ids){
		.users = {.path = "/etc/subuid", .ranges = BUFFER_INIT(ID_FILE_MAX)},
		.groups = {.path = "/etc/subgid", .ranges = BUFFER_INIT(ID_FILE_MAX)},
		.reserved = reserved,
		.isolated = {isolated.first_uid, isolated.uid_count}};
	if (reserved.kind == RESERVED_IDS_NONE)
		return;
	if (!read_nsswitch(&nsswitch)) {
		fail_to_read(host, NSSWITCH);
		return;
	}
	const struct name_services services = name_services_parse(buffer_bytes(&nsswitch));

	if (services.subid.len > 0) {
		snprintf(
			host->problem, sizeof(host->problem),
			"the worker's nsswitch.conf has \"subid: %.*s\", and witan can take ranges "
			"only from /etc/subuid and /etc/subgid",
			BYTES_ARG(text_prefix(services.subid, 48)));
		return;
	}
	read_ranges(host, &host->users);
	read_ranges(host, &host->groups);
	read_accounts(host, &services);
}

void host_ids_fini(struct host_ids *host)
{
	buffer_fini(&host->users.ranges);
	buffer_fini(&host->groups.ranges);
	free(host->users.real_ids);
	free(host->groups.real_ids);
}

/* A line for 1502 applies both to that uid and to an account of that name. */
static bool names_two_accounts(struct bytes owner)
{
	char name[16];
	uint32_t uid;

	if (!bytes_to_string(owner, name, sizeof(name)) || text_to_u32(name, &uid) != OK)
		return false;
	const struct passwd *named = getpwnam(name);

	return named && named->pw_uid != uid && getpwuid(uid);
}

static enum range_verdict find_span(const struct host_ids *host, const struct id_table *table,
				    struct subordinate_query query, struct id_span *out,
				    char problem[RANGE_PROBLEM_MAX])
{
	struct subordinate_range range;

	query.ranges = buffer_bytes(&table->ranges);
	query.real_ids = table->real_ids;
	query.real_count = table->real_count;
	query.reserved = host->reserved;
	query.isolated = host->isolated;
	const char *flaw = subordinate_ids_find(&query, &range);

	*out = range.ids;
	if (range.ids.count == 0) {
		snprintf(problem, RANGE_PROBLEM_MAX, "%s has no range in the worker's %s",
			 query.account, table->path);
		return RANGE_ABSENT;
	}
	if (!flaw && names_two_accounts(range.owner))
		flaw = "belongs to a number that is one account's name and another's uid";
	if (!flaw)
		return RANGE_USABLE;
	snprintf(problem, RANGE_PROBLEM_MAX, "the range of %s in the worker's %s %s", query.account,
		 table->path, flaw);
	return RANGE_REFUSED;
}

enum range_verdict host_ids_find_range(const struct host_ids *host, const char *account,
				       uint32_t uid, struct account_range *out)
{
	const struct subordinate_query query = {.account = account, .uid = uid};

	*out = (struct account_range){0};
	if (host->reserved.kind == RESERVED_IDS_NONE) {
		strcpy(out->problem, "the worker has job_subordinate_ids = none");
		return RANGE_ABSENT;
	}
	if (host->problem[0]) {
		memcpy(out->problem, host->problem, sizeof(out->problem));
		return RANGE_REFUSED;
	}
	const enum range_verdict verdict =
		find_span(host, &host->users, query, &out->uids, out->problem);

	if (verdict != RANGE_USABLE)
		return verdict;
	return find_span(host, &host->groups, query, &out->gids, out->problem);
}
