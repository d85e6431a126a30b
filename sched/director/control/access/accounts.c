/* Writing the records of accounts and links. */
#include "sched/director/control/access/accounts.h"

#include "core/base/must.h"
#include "sched/director/control/context.h"

static void put_account(struct director *d, const char *account,
			const struct account_record *record)
{
	buffer_clear(&d->scratch.record);
	enum err err = account_record_encode(record, &d->scratch.record);
	must(err == OK);
	access_records_put(d, account_record_key(account), buffer_bytes(&d->scratch.record));
}

void accounts_register(struct director *d, const char *account, uint32_t local_uid)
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
	    kv_size(d->map) >= d->config.state_max || !access_records_has_space(d))
		return;
	access_records_begin(d);
	accounts_register(d, caller->account, caller->uid);
}
