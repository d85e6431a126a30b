#include "sched/job/service.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"

enum { ROW_FIELDS = 3, ASK_FIELDS = 2, SUBMIT_FIELDS = 4 };

static enum err close_array(struct unpack *u, uint32_t more)
{
	unpack_rest(u, more);
	if (unpack_err(u) == OK && !unpack_done(u))
		unpack_refuse(u, ERR_MALFORMED);
	return unpack_err(u);
}

bool service_is_name(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && !strchr("._-", name[0]) &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
		       len;
}

enum err service_put(const struct service *s, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, ROW_FIELDS);
	pack_u64(&p, s->uid);
	pack_u64(&p, s->put_us);
	pack_text(&p, s->text);
	return pack_end(&p);
}

enum err service_get(struct bytes row, struct service *out)
{
	struct service s;
	struct unpack u;
	uint32_t n;

	unpack_init(&u, row);
	n = unpack_array(&u, ROW_FIELDS);
	s.uid = unpack_u32(&u);
	s.put_us = unpack_u64(&u);
	s.text = unpack_text(&u, JOB_TEXT_MAX);
	if (close_array(&u, n - ROW_FIELDS) != OK)
		return unpack_err(&u);
	*out = s;
	return OK;
}

enum err service_ask_put(const struct service_ask *a, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, ASK_FIELDS);
	pack_str(&p, a->name);
	pack_text(&p, a->text);
	return pack_end(&p);
}

enum err service_ask_get(struct bytes arguments, struct service_ask *out)
{
	struct service_ask a;
	struct unpack u;
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, ASK_FIELDS);
	unpack_str(&u, a.name, sizeof(a.name));
	a.text = unpack_text(&u, JOB_TEXT_MAX);
	if (unpack_err(&u) == OK && !service_is_name(a.name))
		unpack_refuse(&u, ERR_MALFORMED);
	if (close_array(&u, n - ASK_FIELDS) != OK)
		return unpack_err(&u);
	*out = a;
	return OK;
}

enum err service_submit_put(const struct service_submit *s, struct buffer *out)
{
	struct pack p;

	must(s->settings.len > 0);
	pack_init(&p, out);
	pack_array(&p, SUBMIT_FIELDS);
	pack_str(&p, s->key);
	pack_str(&p, s->name);
	pack_raw(&p, s->settings);
	pack_u64(&p, s->not_before_us);
	return pack_end(&p);
}

enum err service_submit_get(struct bytes arguments, struct service_submit *out)
{
	struct service_submit s;
	struct unpack u;
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, SUBMIT_FIELDS);
	unpack_str(&u, s.key, sizeof(s.key));
	unpack_str(&u, s.name, sizeof(s.name));
	s.settings = texts_get(&u, 0);
	s.not_before_us = unpack_u64(&u);
	if (unpack_err(&u) == OK && !service_is_name(s.name))
		unpack_refuse(&u, ERR_MALFORMED);
	if (close_array(&u, n - SUBMIT_FIELDS) != OK)
		return unpack_err(&u);
	*out = s;
	return OK;
}
