#include "sched/calendar/calendar.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/service.h"
#include "sched/job/spec.h"

enum { ROW_FIELDS = 11, FIRED_FIELDS = 3, ASK_FIELDS = 2 };

const char *const catchup_names[] = {"last", "none", "all", NULL};

const char *const calendar_names[] = {
	"NAME",      "NEXT",     "LAST",     "CRON",    "TIMEZONE", "RUNS", "REASON", "+JOB",
	"+SETTINGS", "+CATCHUP", "+OVERLAP", "+PAUSED", "+PUT",     "+UID", "+FILE",  NULL};

static enum err close_array(struct unpack *u, uint32_t more)
{
	unpack_rest(u, more);
	if (unpack_err(u) == OK && !unpack_done(u))
		unpack_refuse(u, ERR_MALFORMED);
	return unpack_err(u);
}

bool calendar_is_zone(const char *name)
{
	size_t len = strlen(name);

	return len > 0 && len <= NAME_MAX_LEN && name[0] != '/' && !strstr(name, "..") &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+-/") ==
		       len;
}

static void put_row(struct pack *p, const struct calendar_row *r)
{
	must(r->settings.len > 0);
	pack_array(p, ROW_FIELDS);
	pack_str(p, r->cron);
	pack_str(p, r->zone_name);
	zone_put(p, &r->zone);
	pack_u64(p, r->catchup);
	pack_bool(p, r->alone);
	pack_bool(p, r->paused);
	pack_u64(p, r->uid);
	pack_u64(p, r->put_us);
	pack_str(p, r->service);
	pack_raw(p, r->settings);
	pack_text(p, r->text);
}

static void get_row(struct unpack *u, struct calendar_row *r)
{
	uint32_t n = unpack_array(u, ROW_FIELDS), catchup;

	unpack_str(u, r->cron, sizeof(r->cron));
	unpack_str(u, r->zone_name, sizeof(r->zone_name));
	zone_get(u, &r->zone);
	catchup = unpack_u32(u);
	r->alone = unpack_bool(u);
	r->paused = unpack_bool(u);
	r->uid = unpack_u32(u);
	r->put_us = unpack_u64(u);
	unpack_str(u, r->service, sizeof(r->service));
	r->settings = texts_get(u, 0);
	r->text = unpack_text(u, JOB_TEXT_MAX);
	if (catchup > CATCHUP_ALL || (unpack_err(u) == OK && !calendar_is_zone(r->zone_name)) ||
	    (r->service[0] ? !service_is_name(r->service) || r->text.len > 0 : r->text.len == 0))
		unpack_refuse(u, ERR_MALFORMED);
	r->catchup = (enum catchup)catchup;
	if (unpack_err(u) == OK)
		unpack_rest(u, n - ROW_FIELDS);
}

enum err calendar_put(const struct calendar_row *r, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	put_row(&p, r);
	return pack_end(&p);
}

enum err calendar_get(struct bytes row, struct calendar_row *out)
{
	struct calendar_row r;
	struct unpack u;

	unpack_init(&u, row);
	get_row(&u, &r);
	if (close_array(&u, 0) != OK)
		return unpack_err(&u);
	*out = r;
	return OK;
}

enum err fired_put(const struct fired_row *f, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, FIRED_FIELDS);
	pack_i64(&p, f->at);
	pack_id(&p, f->job);
	pack_str(&p, f->why);
	return pack_end(&p);
}

enum err fired_get(struct bytes row, struct fired_row *out)
{
	struct fired_row f;
	struct unpack u;
	uint32_t n;

	unpack_init(&u, row);
	n = unpack_array(&u, FIRED_FIELDS);
	f.at = unpack_i64(&u);
	f.job = unpack_id(&u);
	unpack_str(&u, f.why, sizeof(f.why));
	if (f.at < 0 || f.at > UINT32_MAX * INT64_C(8)) /* the year 3058 */
		unpack_refuse(&u, ERR_MALFORMED);
	if (close_array(&u, n - FIRED_FIELDS) != OK)
		return unpack_err(&u);
	*out = f;
	return OK;
}

enum err calendar_ask_put(const char *name, const struct calendar_row *r, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, ASK_FIELDS);
	pack_str(&p, name);
	put_row(&p, r);
	return pack_end(&p);
}

static void get_name(struct unpack *u, char name[NAME_MAX_LEN + 1])
{
	unpack_str(u, name, NAME_MAX_LEN + 1);
	if (unpack_err(u) == OK && !service_is_name(name))
		unpack_refuse(u, ERR_MALFORMED);
}

enum err calendar_ask_get(struct bytes arguments, char name[NAME_MAX_LEN + 1],
			  struct calendar_row *out)
{
	struct calendar_row r;
	char text[NAME_MAX_LEN + 1];
	struct unpack u;
	uint32_t n;

	unpack_init(&u, arguments);
	n = unpack_array(&u, ASK_FIELDS);
	get_name(&u, text);
	get_row(&u, &r);
	if (close_array(&u, n - ASK_FIELDS) != OK)
		return unpack_err(&u);
	memcpy(name, text, sizeof(text));
	*out = r;
	return OK;
}

enum err calendar_name_put(const char *name, bool paused, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, ASK_FIELDS);
	pack_str(&p, name);
	pack_bool(&p, paused);
	return pack_end(&p);
}

enum err calendar_name_get(struct bytes arguments, char name[NAME_MAX_LEN + 1], bool *paused)
{
	char text[NAME_MAX_LEN + 1];
	struct unpack u;
	uint32_t n;
	bool yes;

	unpack_init(&u, arguments);
	n = unpack_array(&u, ASK_FIELDS);
	get_name(&u, text);
	yes = unpack_bool(&u);
	if (close_array(&u, n - ASK_FIELDS) != OK)
		return unpack_err(&u);
	memcpy(name, text, sizeof(text));
	*paused = yes;
	return OK;
}
