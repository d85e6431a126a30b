#include "core/proto/user_event.h"

#include <assert.h>

#include "core/base/must.h"

#define NOTICE_FIELDS   9u
#define RESPONSE_FIELDS 7u

static bool is_letter(uint8_t c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

static bool is_name(struct bytes name)
{
	if (name.len == 0 || name.len > NAME_MAX_LEN || !is_letter(name.at[0]))
		return false;
	for (size_t i = 1; i < name.len; i++)
		if (!is_letter(name.at[i]) && !(name.at[i] >= '0' && name.at[i] <= '9') &&
		    name.at[i] != '-' && name.at[i] != '_' && name.at[i] != '.')
			return false;
	return true;
}

static bool has_nul(struct bytes text)
{
	return text.len > 0 && memchr(text.at, '\0', text.len) != NULL;
}

static_assert(NAME_MAX_LEN == 64 && NOTICE_MAX == 400 && NOTICE_WAIT_MAX_MS == 300000,
	      "the sentences say so");

const char *notice_wrong(const struct notice *n)
{
	if (!is_name(n->name))
		return "a name begins with a letter, and has letters, digits, - _ . and no more "
		       "than 64 of them";
	if (n->name.len + n->on.len + n->text.len > NOTICE_MAX)
		return "name, text and --on have no more than 400 bytes together: put the rest "
		       "where all can read it, and say where";
	if (has_nul(n->on) || has_nul(n->text))
		return "a text has no byte that is 0";
	if (n->wait_ms > NOTICE_WAIT_MAX_MS)
		return "answers are waited for no longer than 5m";
	return NULL;
}

void notice_put(struct pack *p, const struct notice *n)
{
	must(!notice_wrong(n));
	must(!id_is_none(n->origin));

	pack_array(p, NOTICE_FIELDS);
	pack_id(p, n->origin);
	pack_u64(p, n->boot);
	pack_u64(p, n->time);
	pack_u64(p, n->uid);
	pack_u64(p, n->age_ms);
	pack_u64(p, n->wait_ms);
	pack_text(p, n->name);
	pack_text(p, n->on);
	pack_text(p, n->text);
}

void notice_get(struct unpack *u, struct notice *out)
{
	uint32_t n = unpack_array(u, NOTICE_FIELDS);

	*out = (struct notice){0};
	out->origin = unpack_id(u);
	out->boot = unpack_u64(u);
	out->time = unpack_u64(u);
	out->uid = unpack_u32(u);
	out->age_ms = unpack_u32(u);
	out->wait_ms = unpack_u32(u);
	out->name = unpack_text(u, NOTICE_MAX);
	out->on = unpack_text(u, NOTICE_MAX);
	out->text = unpack_text(u, NOTICE_MAX);
	if (unpack_err(u) == OK &&
	    (notice_wrong(out) || id_is_none(out->origin) || out->time > NOTICE_TIME_MAX))
		unpack_refuse(u, ERR_MALFORMED);
	unpack_rest(u, n - NOTICE_FIELDS);
}

void response_put(struct pack *p, const struct response *r)
{
	must(r->text.len <= RESPONSE_MAX);

	pack_array(p, RESPONSE_FIELDS);
	pack_id(p, r->asker);
	pack_u64(p, r->boot);
	pack_u64(p, r->time);
	pack_id(p, r->from);
	pack_u64(p, r->code);
	pack_bool(p, r->cut);
	pack_bin(p, r->text);
}

void response_get(struct unpack *u, struct response *out)
{
	uint32_t n = unpack_array(u, RESPONSE_FIELDS);

	*out = (struct response){0};
	out->asker = unpack_id(u);
	out->boot = unpack_u64(u);
	out->time = unpack_u64(u);
	out->from = unpack_id(u);
	out->code = unpack_u8(u);
	out->cut = unpack_bool(u);
	out->text = unpack_bin(u, RESPONSE_MAX);
	if (id_is_none(out->asker) || id_is_none(out->from))
		unpack_refuse(u, ERR_MALFORMED);
	unpack_rest(u, n - RESPONSE_FIELDS);
}
