/* Writing the records of accounts and links (sched/auth/account_records.h). All writes belong to
 * the change that access_records_begin() started. */
#ifndef SCHED_DIRECTOR_CONTROL_ACCESS_ACCOUNTS_H
#define SCHED_DIRECTOR_CONTROL_ACCESS_ACCOUNTS_H

#include "sched/auth/account_records.h"

struct director;

/* Fix the uid of an account, unless it has one. For `local_uid`, see account_uid(). */
void accounts_register(struct director *d, const char *account, uint32_t local_uid);
/* Register the account of a caller, if the state can be written. A change of its own. */
void accounts_register_caller(struct director *d, const struct principal *caller);

#endif
