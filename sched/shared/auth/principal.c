/* Names, roles and uids of principals. */
#include "sched/shared/auth/principal.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

static const char *const role_names[] = {"none", "viewer", "operator", "admin"};

const char *access_role_name(enum access_role role)
{
	return role_names[role];
}

enum access_role access_role_parse(const char *name)
{
	for (enum access_role role = ACCESS_VIEWER; role <= ACCESS_ADMIN; role++)
		if (strcmp(name, role_names[role]) == 0)
			return role;
	return ACCESS_NONE;
}

bool principal_name_is_valid(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && strchr(LETTERS, name[0]) &&
	       strspn(name, LETTERS "0123456789._-@") == len;
}

uint32_t principal_uid(const char *name)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	crypto_generichash(hash, sizeof(hash), (const uint8_t *)name, strlen(name), NULL, 0);
	return UINT32_C(1) << 31 | get_u32(hash) >> 2;
}

struct principal principal_of(uint32_t uid, const char *name)
{
	struct principal principal = {.uid = uid};

	memcpy(principal.name, name, strnlen(name, NAME_MAX_LEN));
	return principal;
}

bool principal_is_local(const struct principal *principal)
{
	return principal->name[0] == '\0';
}

struct principal_text principal_text(uint32_t uid, const char *name)
{
	struct principal_text text;

	if (name[0])
		snprintf(text.s, sizeof(text.s), "%s", name);
	else
		snprintf(text.s, sizeof(text.s), "uid %" PRIu32, uid);
	return text;
}
