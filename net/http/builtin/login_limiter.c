/* Rate limits for password logins. */
#include "net/http/builtin/login_limiter.h"

#include <sodium.h>
#include <stdio.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/limits.h"

static const struct limit {
	bool by_user, by_address;
	uint32_t burst;
	uint64_t interval_us;
} limits[LOGIN_LIMIT_COUNT] = {
	{.by_user = true, .by_address = true, .burst = 5, .interval_us = 12 * SECOND_US},
	{.by_user = true, .burst = 20, .interval_us = 3 * SECOND_US},
	{.by_address = true, .burst = 40, .interval_us = SECOND_US / 5},
};

static uint64_t *find_cell(struct login_limiter *limiter, uint32_t i, const char *user,
			   const char *client)
{
	struct {
		uint8_t network[8]; /* an IPv6 client usually controls a whole /64 */
		char user[NAME_MAX_LEN + 1];
	} key = {0};
	uint8_t hash[crypto_shorthash_BYTES];
	struct addr addr;

	if (limits[i].by_address && addr_parse(client, 0, &addr) == OK)
		memcpy(key.network, addr.ip, sizeof key.network);
	if (limits[i].by_user)
		snprintf(key.user, sizeof key.user, "%s", user);
	crypto_shorthash(hash, (const uint8_t *)&key, sizeof key, limiter->key);
	return &limiter->drained_us[i][get_u64(hash) % LOGIN_LIMITER_CELLS];
}

uint32_t login_limiter_charge(struct login_limiter *limiter, const char *user, const char *client,
			      uint64_t now_us)
{
	uint64_t *cells[LOGIN_LIMIT_COUNT], wait_us = 0;

	for (uint32_t i = 0; i < LOGIN_LIMIT_COUNT; i++) {
		uint64_t allowed_us = now_us + (limits[i].burst - 1) * limits[i].interval_us;

		cells[i] = find_cell(limiter, i, user, client);
		if (*cells[i] > allowed_us + wait_us)
			wait_us = *cells[i] - allowed_us;
	}
	if (wait_us > 0)
		return (uint32_t)((wait_us + SECOND_US - 1) / SECOND_US);
	for (uint32_t i = 0; i < LOGIN_LIMIT_COUNT; i++)
		*cells[i] = (*cells[i] > now_us ? *cells[i] : now_us) + limits[i].interval_us;
	return 0;
}

void login_limiter_refund(struct login_limiter *limiter, const char *user, const char *client)
{
	for (uint32_t i = 0; i < LOGIN_LIMIT_COUNT; i++)
		*find_cell(limiter, i, user, client) -= limits[i].interval_us;
}
