#include "sched/job/dependency.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"

static const char OK_MARK[] = "ok:";

uint32_t after_count(struct bytes all)
{
	struct unpack u;

	if (all.len == 0)
		return 0;
	unpack_init(&u, all);
	return unpack_array(&u, 0);
}

/* False when it is none: too long, or nothing behind `ok:`. */
static bool take(struct unpack *u, struct after *out)
{
	size_t mark = strlen(OK_MARK);
	struct bytes text = unpack_text(u, mark + ID_TEXT_LEN);

	*out = (struct after){.ok = text.len >= mark && memcmp(text.at, OK_MARK, mark) == 0};
	if (out->ok)
		text = bytes_of(text.at + mark, text.len - mark);
	if (text.len == 0 || text.len > ID_TEXT_LEN)
		return false;
	memcpy(out->job, text.at, text.len);
	return true;
}

struct after after_at(struct bytes all, uint32_t i)
{
	struct after one;
	struct unpack u;

	must(i < after_count(all));
	unpack_init(&u, all);
	(void)unpack_array(&u, 0);
	unpack_rest(&u, i);
	must(take(&u, &one)); /* after_get has read them all */
	return one;
}

struct bytes after_get(struct unpack *u)
{
	struct bytes from = u->left;
	uint32_t n = unpack_array(u, 1);
	struct after one;

	if (n > AFTER_MAX)
		unpack_refuse(u, ERR_TOO_BIG);
	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i++)
		if (!take(u, &one))
			unpack_refuse(u, ERR_MALFORMED);
	if (unpack_err(u) != OK)
		return (struct bytes){0};
	from.len -= u->left.len;
	return from;
}

enum err after_put(const struct after *after, uint32_t count, struct buffer *out)
{
	struct pack p;

	must(count <= AFTER_MAX);
	if (count == 0)
		return OK;
	pack_init(&p, out);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++) {
		char text[sizeof(OK_MARK) + ID_TEXT_LEN] = "";

		strcat(text, after[i].ok ? OK_MARK : "");
		strcat(text, after[i].job);
		pack_str(&p, text);
	}
	return pack_end(&p);
}
