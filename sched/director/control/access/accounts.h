/* Writing the records of accounts and links (sched/shared/auth/account_records.h). All writes belong to
 * the change that access_records_begin() started. */
#pragma once

#include "sched/shared/auth/account_records.h"

struct director;

/* Whether the records of a new account and link fit. Required before they are written. */
bool accounts_have_space(const struct director *d);
/* Register the account of a caller, if the state can be written. A change of its own. */
void accounts_register_caller(struct director *d, const struct principal *caller);
/* `login` must be unlinked, or linked to this account already. */
void accounts_link(struct director *d, const char *login, const char *account, uint32_t local_uid);
/* Changes nothing unless the login is linked. */
void accounts_unlink(struct director *d, const char *login);
/* The uid that the login has after accounts_unlink(). */
uint32_t accounts_unlinked_uid(const struct director *d, const char *login);
/* Unlink a removed user. A later one with that name is a new owner. */
void accounts_retire_login(struct director *d, const char *login);
