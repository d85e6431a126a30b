/* Fuzzes the records and requests of accounts, links and login nodes, and the parser of owners. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/api/accounts.h"
#include "sched/shared/auth/account_records.h"
#include "sched/shared/auth/owner.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_codecs(struct bytes input)
{
	struct login_node_request change;
	struct link_request request;
	struct account_record account;
	struct link_record link;
	struct buffer out;

	buffer_init(&out, FRAME_MAX);
	if (account_record_decode(input, &account) == OK)
		must(account_record_encode(&account, &out) == OK);
	if (link_record_decode(input, &link) == OK)
		must(link_record_encode(&link, &out) == OK);
	if (link_request_decode(input, &request) == OK)
		must(link_request_encode(&request, &out) == OK);
	if (login_node_request_decode(input, &change) == OK)
		must(login_node_request_encode(&change, &out) == OK);
	buffer_fini(&out);
}

static void check_users(struct bytes list)
{
	struct login_user user;
	struct bytes entry;

	must(!login_users_find(list, BYTES("root"), &user));
	if (login_users_validate(list, &entry))
		return;
	for (struct bytes rest = list; login_users_next(&rest, &entry);)
		must(login_users_find(list, login_user_name(entry), &user));
}

static void check_owner(struct bytes input)
{
	struct kv *map = kv_open(1u << 20);
	struct owner owner, again;
	char text[128] = "";

	if (input.len > 0)
		memcpy(text, input.data, input.len < sizeof(text) ? input.len : sizeof(text) - 1);
	if (owner_parse(map, text, &owner))
		must(owner_parse(map, owner.key, &again) && strcmp(owner.key, again.key) == 0);
	kv_close(map);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);

	must(sodium_init() >= 0);
	check_codecs(input);
	check_users(input);
	check_owner(input);
	return 0;
}
