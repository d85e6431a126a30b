/* Writing users and tokens (sched/shared/auth/records.h), and collecting expired tokens.
 *
 * Changes are decided on a view that includes the uncommitted ones, so concurrent requests cannot
 * take the same name, exceed a limit or bring back a removed user. Tokens are verified only against
 * the committed map. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/auth/records.h"

struct director;

extern const struct director_module access_records_module;

/* Valid until the next change. */
const struct kv *access_records_view(const struct director *d);
/* Whether one more record fits. Required before a put. */
bool access_records_has_space(const struct director *d);

/* Start a change. All its writes go to one batch, which the first of them chooses. */
void access_records_begin(struct director *d);
struct pending_batch *access_records_batch(struct director *d);

/* These write to access_records_batch(). */
void access_records_put(struct director *d, struct state_key key, struct bytes record);
void access_records_put_user(struct director *d, const char *name, const struct user_record *user);
void access_records_put_token(struct director *d, const struct token_hash *hash,
			      const struct token_record *token);
void access_records_delete(struct director *d, struct state_key key);
/* Delete the named token, or the user's sessions. Returns how many there were. */
uint32_t access_records_delete_tokens(struct director *d, const char *name);

/* Whether a change to these records is uncommitted. */
bool access_records_are_staged(const struct director *d);
