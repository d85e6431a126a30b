/* Writing the records of accounts and links. */
#include "sched/director/control/access/accounts.h"

#include <stdio.h>

#include "sched/director/control/access/access_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"

#define LINK_ROWS_SIZE_MAX 2048u

bool accounts_have_space(const struct director *d)
{
	return kv_has_space(access_records_view(d), LINK_ROWS_SIZE_MAX);
}

static void put_account(struct director *d, const char *account,
			const struct account_record *record)
{
	access_records_put(d, account_record_key(account),
			   ENCODE_RECORD(d, account_record_encode, record));
}

/* Fix the uid of an account, unless it has one. For `local_uid`, see account_uid(). */
static void accounts_register(struct director *d, const char *account, uint32_t local_uid)
{
	struct account_record record;
	char holder[NAME_MAX_LEN + 1];

	if (account_record_read(access_records_view(d), account, &record))
		return;
	record.uid = account_uid(access_records_view(d), account, local_uid);
	put_account(d, account, &record);
	if (!uid_record_read(access_records_view(d), record.uid, "", holder))
		access_records_put(d, uid_record_key(record.uid, ""), bytes_str(account));
}

void accounts_register_caller(struct director *d, const struct principal *caller)
{
	if (!caller->account[0] || failover_check_writable(d) ||
	    kv_size(d->map) >= d->config.state_max || !accounts_have_space(d))
		return;
	access_records_begin(d);
	accounts_register(d, caller->account, caller->uid);
}

static void put_link(struct director *d, const char *login, const struct link_record *link)
{
	access_records_put(d, link_record_key(login), ENCODE_RECORD(d, link_record_encode, link));
}

void accounts_link(struct director *d, const char *login, const char *account, uint32_t local_uid)
{
	struct account_record record;
	struct former_login *former = record.former_logins;
	struct link_record link;

	accounts_register(d, account, local_uid);
	account_record_read(access_records_view(d), account, &record);
	link_record_read(access_records_view(d), login, &link);
	const uint32_t uid = login_unlinked_uid(login, &link);

	/* A retry writes the records again, because the first write may still fail. */
	if (!link.account[0]) {
		memmove(former + 1, former, (FORMER_LOGINS_MAX - 1) * sizeof(*former));
		former->uid = uid;
		snprintf(former->name, sizeof(former->name), "%s", login);
	}
	put_account(d, account, &record);
	access_records_put(d, uid_record_key(uid, login), bytes_str(account));
	snprintf(link.account, sizeof(link.account), "%s", account);
	put_link(d, login, &link);
}

/* The login's record as it is after an unlink. Returns false if the login has none. */
static bool read_unlinked(const struct director *d, const char *login, struct link_record *out)
{
	const bool has_record = link_record_read(access_records_view(d), login, out);

	*out = (struct link_record){.unlinks = out->unlinks + (out->account[0] != '\0')};
	return has_record;
}

void accounts_unlink(struct director *d, const char *login)
{
	struct link_record link;

	if (read_unlinked(d, login, &link))
		put_link(d, login, &link);
}

uint32_t accounts_unlinked_uid(const struct director *d, const char *login)
{
	struct link_record link;

	read_unlinked(d, login, &link);
	return login_unlinked_uid(login, &link);
}

void accounts_retire_login(struct director *d, const char *login)
{
	struct link_record link;

	link_record_read(access_records_view(d), login, &link);
	put_link(d, login, &(struct link_record){.unlinks = link.unlinks + 1});
}
