#include "core/proto/fetch.h"

#include <string.h>

#include "core/base/must.h"

#define FETCH_FIELDS   15u
#define FETCHED_FIELDS 5u

struct fetch fetch_plain(const char *method, const char *url, uint32_t max_ms)
{
	return (struct fetch){.method = method,
			      .url = url,
			      .headers = "",
			      .file = "",
			      .authority = "",
			      .sign = "",
			      .user = "",
			      .secret = "",
			      .max_ms = max_ms};
}

void fetch_want(struct fetch *f, const char *path)
{
	must(f->wants < FETCH_WANTS_MAX);
	f->want[f->wants++] = path;
}

enum err fetch_put(const struct fetch *f, struct buffer *out)
{
	struct pack p;

	must(f->wants <= FETCH_WANTS_MAX);
	must(f->place == FETCH_NOWHERE || f->file[0] == '/');
	must(f->max_ms > 0);

	pack_init(&p, out);
	pack_array(&p, FETCH_FIELDS);
	pack_str(&p, f->method);
	pack_str(&p, f->url);
	pack_str(&p, f->headers);
	pack_bin(&p, f->body);
	pack_str(&p, f->file);
	pack_u64(&p, f->place);
	pack_str(&p, f->authority);
	pack_str(&p, f->sign);
	pack_str(&p, f->user);
	pack_str(&p, f->secret);
	pack_bool(&p, f->direct);
	pack_bool(&p, f->first_line);
	pack_u64(&p, f->form);
	pack_u64(&p, f->max_ms);
	pack_array(&p, f->wants);
	for (uint32_t i = 0; i < f->wants; i++)
		pack_str(&p, f->want[i]);
	return pack_end(&p);
}

/* Copies a text and ends it. Each was longer by its head in the packed form, so there is room for all ends. */
static const char *take_text(struct unpack *u, struct buffer *texts)
{
	struct bytes text = unpack_text(u, FETCH_ASK_MAX);
	char *at = (char *)texts->at + texts->len;

	must(texts->len + text.len < texts->room);
	memcpy(at, text.at, text.len);
	at[text.len] = '\0';
	texts->len += text.len + 1;
	return at;
}

static void take_wants(struct unpack *u, struct buffer *texts, struct fetch *f)
{
	uint32_t count = unpack_array(u, 0);

	if (count > FETCH_WANTS_MAX)
		unpack_refuse(u, ERR_TOO_BIG);
	for (uint32_t i = 0; i < count && unpack_err(u) == OK; i++)
		f->want[f->wants++] = take_text(u, texts);
}

static bool is_sound(const struct fetch *f)
{
	return f->place <= FETCH_IN_BODY && f->form <= FETCH_XML && f->max_ms > 0 &&
	       f->url[0] != '\0' && (f->place == FETCH_NOWHERE || f->file[0] == '/');
}

enum err fetch_get(struct bytes body, struct buffer *texts, struct fetch *out)
{
	struct fetch f = {0};
	struct unpack u;

	buffer_clear(texts);
	if (buffer_room(texts, body.len + FETCH_FIELDS + FETCH_WANTS_MAX) == NULL)
		return ERR_TOO_BIG;
	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, FETCH_FIELDS);
	f.method = take_text(&u, texts);
	f.url = take_text(&u, texts);
	f.headers = take_text(&u, texts);
	f.body = unpack_bin(&u, FETCH_ASK_MAX);
	f.file = take_text(&u, texts);
	f.place = unpack_u8(&u);
	f.authority = take_text(&u, texts);
	f.sign = take_text(&u, texts);
	f.user = take_text(&u, texts);
	f.secret = take_text(&u, texts);
	f.direct = unpack_bool(&u);
	f.first_line = unpack_bool(&u);
	f.form = unpack_u8(&u);
	f.max_ms = unpack_u32(&u);
	take_wants(&u, texts, &f);
	unpack_rest(&u, n - FETCH_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	if (!unpack_done(&u) || !is_sound(&f))
		return ERR_MALFORMED;
	*out = f;
	return OK;
}

void fetched_value_put(struct pack *p, uint32_t want, struct bytes text)
{
	must(want < FETCH_WANTS_MAX);
	pack_u64(p, want);
	pack_text(p, text);
}

enum err fetched_put(const struct fetched *f, uint32_t count, struct bytes values,
		     struct buffer *out)
{
	struct pack p;

	must(count == 0 || values.len > 0);
	pack_init(&p, out);
	pack_array(&p, FETCHED_FIELDS);
	pack_u64(&p, f->err);
	pack_u64(&p, f->status);
	pack_text(&p, f->why);
	pack_u64(&p, count);
	pack_bin(&p, values);
	return pack_end(&p);
}

static struct fetched_value take_value(struct unpack *u)
{
	struct fetched_value v = {.want = unpack_u32(u)};

	v.text = unpack_text(u, FETCH_VALUE_MAX);
	return v;
}

enum err fetched_get(struct bytes body, struct fetched *out)
{
	struct fetched f = {0};
	struct unpack u, values;

	unpack_init(&u, body);
	uint32_t n = unpack_array(&u, FETCHED_FIELDS);
	uint32_t err = unpack_u32(&u);
	f.status = unpack_u32(&u);
	f.why = unpack_text(&u, FETCH_WHY_MAX);
	f.values = unpack_u32(&u);
	unpack_init(&f.cursor, unpack_bin(&u, FETCH_ANSWER_MAX));
	unpack_rest(&u, n - FETCHED_FIELDS);
	if (unpack_err(&u) != OK)
		return unpack_err(&u);
	if (!unpack_done(&u) || err >= ERR_COUNT)
		return ERR_MALFORMED;
	f.err = (enum err)err;
	values = f.cursor;
	for (uint32_t i = 0; i < f.values && unpack_err(&values) == OK; i++)
		if (take_value(&values).want >= FETCH_WANTS_MAX)
			unpack_refuse(&values, ERR_MALFORMED);
	if (!unpack_done(&values))
		return ERR_MALFORMED;
	*out = f;
	return OK;
}

bool fetched_next(struct fetched *f, struct fetched_value *out)
{
	if (f->values == 0)
		return false;
	f->values--;
	*out = take_value(&f->cursor);
	must(unpack_err(&f->cursor) == OK);
	return true;
}
