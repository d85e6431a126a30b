/* The identity of a caller: a local user, or a named user or token of the public interface.
 *
 * Users and tokens share one namespace. Jobs, services, calendar entries and audit records store
 * that name next to the uid; it is empty for a local user. For ownership, see owner.h. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/proto/rpc_methods.h"

struct principal {
	uint32_t uid;                /* of the account, or principal_uid(name) */
	char name[NAME_MAX_LEN + 1]; /* empty for a local user */
	enum access_role role;       /* ACCESS_NONE for a local user in shared-key mode */
	/* The Unix account that a node authenticated or an admin linked. Empty for root. */
	char account[NAME_MAX_LEN + 1];
	bool is_job; /* it acts through a job's token */
};

const char *access_role_name(enum access_role role);
/* Returns ACCESS_NONE unless `name` is viewer, operator or admin. */
enum access_role access_role_parse(const char *name);

#define PRINCIPAL_NAME_RULE                                                                        \
	"a name has up to 64 letters, digits and . _ - @, and starts with a letter"
bool principal_name_is_valid(const char *name);

/* The uid that stands for a named principal wherever only a number fits, as in the fair queue. It
 * is a hash above 2^31, where Linux allocates no accounts. Ownership never rests on it alone. */
uint32_t principal_uid(const char *name);

/* The owner of a stored record. It has no role. */
struct principal principal_of(uint32_t uid, const char *name);
bool principal_is_local(const struct principal *principal);

struct principal_text {
	char s[NAME_MAX_LEN + 1];
};
/* For display: the name, or `uid 1000`. */
struct principal_text principal_text(uint32_t uid, const char *name);
