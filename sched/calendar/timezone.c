#include "sched/calendar/timezone.h"

#include <string.h>

#include "core/base/must.h"
#include "sched/calendar/civil.h"

#define KEPT_SECONDS (366 * (int64_t)DAY_SECONDS)
#define OFFSET_MAX   93600              /* 26 h, as the format has it */
#define TIME_MAX     604800             /* of a rule's day: a week */
#define TURN_MAX     (INT64_C(1) << 40) /* 34,000 years: no sum comes near its limits */
#define HEAD         44u
#define TYPE_SIZE    6u

const struct zone zone_utc = {0};

/* --- the rule --- */

static int64_t day_of(const struct zone_day *d, int64_t year)
{
	int64_t first = civil_day((struct civil){year, 1, 1}), day;
	bool leaps = civil_month_days(year, 2) == 29;

	if (d->kind == ZONE_DAY_COUNTED)
		return first + d->day;
	if (d->kind == ZONE_DAY_JULIAN)
		return first + d->day - 1 + (leaps && d->day >= 60);
	day = civil_day((struct civil){year, d->month, 1});
	day += (7 + d->weekday - civil_weekday(day)) % 7 + 7 * ((int64_t)d->day - 1);
	return day - (civil_of(day).month == d->month ? 0 : 7);
}

/* Of the turns of three years those two that lie around the moment. */
static struct zone_span rule_span(const struct zone_rule *r, int64_t at)
{
	struct zone_span s = {INT64_MIN, INT64_MAX, r->winter, r->winter};
	int64_t year = civil_of((at - (at < 0) * (DAY_SECONDS - 1)) / DAY_SECONDS).year;

	if (r->winter == r->summer)
		return s;
	for (int64_t y = year - 1; y <= year + 1; y++)
		for (int summer = 0; summer < 2; summer++) {
			const struct zone_day *d = summer ? &r->begins : &r->ends;
			int32_t before = summer ? r->winter : r->summer;
			int64_t turn = day_of(d, y) * DAY_SECONDS + d->time - before;

			if (turn <= at && turn > s.from)
				s = (struct zone_span){turn, s.until,
						       summer ? r->summer : r->winter, before};
			else if (turn > at && turn < s.until)
				s.until = turn;
		}
	return s;
}

struct zone_span zone_span(const struct zone *z, int64_t at)
{
	struct zone_span rule = rule_span(&z->rule, at), s;
	uint32_t i = z->turns;

	while (i > 0 && z->turn[i - 1].at > at)
		i--;
	if (z->turns == 0)
		return rule;
	s.from = i ? z->turn[i - 1].at : INT64_MIN;
	s.offset = i ? z->turn[i - 1].offset : z->first;
	s.before = i > 1 ? z->turn[i - 2].offset : z->first;
	s.until = i < z->turns ? z->turn[i].at : rule.until;
	if (i < z->turns || rule.from <= s.from)
		return s;
	if (rule_span(&z->rule, rule.from - 1).from <= s.from)
		rule.before = s.offset; /* the first turn by the rule */
	return rule;
}

/* --- its text --- */

static bool take_char(struct bytes *t, char c)
{
	if (t->len == 0 || t->at[0] != (uint8_t)c)
		return false;
	*t = bytes_of(t->at + 1, t->len - 1);
	return true;
}

static bool take_number(struct bytes *t, uint32_t most, uint32_t *out)
{
	uint32_t v = 0, digits = 0;

	while (t->len > 0 && t->at[0] >= '0' && t->at[0] <= '9' && digits < 4) {
		v = v * 10 + t->at[0] - '0';
		digits++;
		*t = bytes_of(t->at + 1, t->len - 1);
	}
	*out = v;
	return digits > 0 && v <= most;
}

/* [+-]hh[:mm[:ss]] */
static bool take_time(struct bytes *t, int32_t *out)
{
	uint32_t h, m = 0, s = 0;
	bool minus = take_char(t, '-');

	if (!minus)
		(void)take_char(t, '+');
	if (!take_number(t, 167, &h) || (take_char(t, ':') && !take_number(t, 59, &m)) ||
	    (take_char(t, ':') && !take_number(t, 59, &s)))
		return false;
	*out = (int32_t)(h * 3600 + m * 60 + s) * (minus ? -1 : 1);
	return true;
}

/* CET, or <+03> */
static bool take_name(struct bytes *t)
{
	bool quoted = take_char(t, '<');
	size_t len = 0;

	while (len < t->len &&
	       (quoted ? t->at[len] != '>'
		       : ((t->at[len] | 0x20) >= 'a' && (t->at[len] | 0x20) <= 'z')))
		len++;
	*t = bytes_of(t->at + len, t->len - len);
	return len >= 3 && (!quoted || take_char(t, '>'));
}

static bool take_day(struct bytes *t, struct zone_day *d)
{
	*d = (struct zone_day){.time = 7200};
	if (!take_char(t, ','))
		return false;
	if (take_char(t, 'M')) {
		if (!take_number(t, 12, &d->month) || d->month == 0 || !take_char(t, '.') ||
		    !take_number(t, 5, &d->day) || d->day == 0 || !take_char(t, '.') ||
		    !take_number(t, 6, &d->weekday))
			return false;
	} else {
		d->kind = take_char(t, 'J') ? ZONE_DAY_JULIAN : ZONE_DAY_COUNTED;
		if (!take_number(t, 365, &d->day) || (d->kind == ZONE_DAY_JULIAN && d->day == 0))
			return false;
	}
	return !take_char(t, '/') || take_time(t, &d->time);
}

/* West is positive there. */
static bool take_rule(struct bytes t, struct zone_rule *r)
{
	int32_t west;

	*r = (struct zone_rule){0};
	if (!take_name(&t) || !take_time(&t, &west))
		return false;
	r->winter = r->summer = -west;
	if (t.len == 0)
		return true;
	if (!take_name(&t))
		return false;
	r->summer = r->winter + 3600;
	if (t.len > 0 && t.at[0] != ',') {
		if (!take_time(&t, &west))
			return false;
		r->summer = -west;
	}
	return take_day(&t, &r->begins) && take_day(&t, &r->ends) && t.len == 0;
}

/* --- the file --- */

static uint32_t big32(const uint8_t *at)
{
	uint32_t v;

	memcpy(&v, at, sizeof(v));
	return be32toh(v);
}

static int64_t big64(const uint8_t *at)
{
	uint64_t v;

	memcpy(&v, at, sizeof(v));
	return (int64_t)be64toh(v);
}

/* One of the two bodies: where its parts stand. */
struct body {
	const uint8_t *times, *kinds, *types;
	uint32_t turns, type_count;
	size_t size; /* with its head */
};

static bool body_at(struct bytes f, uint32_t time_size, struct body *b)
{
	uint64_t size;
	uint32_t chars, leaps, standards, utcs;

	if (f.len < HEAD || memcmp(f.at, "TZif", 4) != 0)
		return false;
	utcs = big32(f.at + 20);
	standards = big32(f.at + 24);
	leaps = big32(f.at + 28);
	b->turns = big32(f.at + 32);
	b->type_count = big32(f.at + 36);
	chars = big32(f.at + 40);
	size = (uint64_t)HEAD + (uint64_t)b->turns * (time_size + 1) +
	       (uint64_t)b->type_count * TYPE_SIZE + chars + (uint64_t)leaps * (time_size + 4) +
	       standards + utcs;
	if (size > f.len || b->type_count == 0 || b->type_count > 256)
		return false;
	b->size = (size_t)size;
	b->times = f.at + HEAD;
	b->kinds = b->times + (size_t)b->turns * time_size;
	b->types = b->kinds + b->turns;
	return true;
}

/* What the rule says itself need not stand before it. */
static void drop_ruled(struct zone *z)
{
	while (z->turns > 0) {
		struct zone_turn last = z->turn[z->turns - 1];
		struct zone_span s = rule_span(&z->rule, last.at);
		int64_t before = z->turns > 1 ? z->turn[z->turns - 2].at : INT64_MIN;

		if (s.from != last.at || s.offset != last.offset ||
		    rule_span(&z->rule, last.at - 1).from > before)
			return;
		z->turn[--z->turns] = (struct zone_turn){0};
	}
}

static enum err read_turns(const struct body *b, int64_t from, struct zone *z)
{
	int32_t offset = (int32_t)big32(b->types);

	for (uint32_t i = 0; i < b->turns; i++) {
		int64_t at = big64(b->times + (size_t)i * 8);
		int32_t was = offset;

		if (b->kinds[i] >= b->type_count ||
		    (i > 0 && at <= big64(b->times + ((size_t)i - 1) * 8)))
			return ERR_MALFORMED;
		offset = (int32_t)big32(b->types + (size_t)b->kinds[i] * TYPE_SIZE);
		if (offset > OFFSET_MAX || offset < -OFFSET_MAX || at > TURN_MAX)
			return ERR_MALFORMED;
		if (offset == was)
			continue; /* another name only */
		if (at <= from)
			z->first = offset;
		else if (z->turns < ZONE_TURNS_MAX)
			z->turn[z->turns++] = (struct zone_turn){at, offset};
	}
	if (b->turns == 0)
		z->first = offset;
	return OK;
}

enum err zone_read(struct bytes file, int64_t now, struct zone *out)
{
	struct zone z = {0};
	struct body b;
	struct bytes rule;
	enum err err;

	if (!body_at(file, 4, &b))
		return ERR_MALFORMED;
	if (file.at[4] < '2')
		return ERR_VERSION; /* of before 2005 */
	file = bytes_of(file.at + b.size, file.len - b.size);
	if (!body_at(file, 8, &b))
		return ERR_MALFORMED;
	file = bytes_of(file.at + b.size, file.len - b.size);
	z.first = (int32_t)big32(b.types);
	err = read_turns(&b, now - KEPT_SECONDS, &z);
	if (err != OK)
		return err;
	if (!take_char(&file, '\n'))
		return ERR_MALFORMED;
	rule = bytes_until(file, '\n', &file);
	if (rule.len == 0) /* nobody knows what comes behind the last turn */
		z.rule.winter = z.rule.summer = z.turns ? z.turn[z.turns - 1].offset : z.first;
	else if (!take_rule(rule, &z.rule))
		return ERR_MALFORMED;
	drop_ruled(&z);
	*out = z;
	return OK;
}

/* --- packed: [first, [at, offset, …], winter, summer, begins, ends], a day as [kind, month, day, weekday, time] --- */

static void put_day(struct pack *p, const struct zone_day *d)
{
	pack_array(p, 5);
	pack_u64(p, d->kind);
	pack_u64(p, d->month);
	pack_u64(p, d->day);
	pack_u64(p, d->weekday);
	pack_i64(p, d->time);
}

void zone_put(struct pack *p, const struct zone *z)
{
	pack_array(p, 6);
	pack_i64(p, z->first);
	pack_array(p, 2 * z->turns);
	for (uint32_t i = 0; i < z->turns; i++) {
		pack_i64(p, z->turn[i].at);
		pack_i64(p, z->turn[i].offset);
	}
	pack_i64(p, z->rule.winter);
	pack_i64(p, z->rule.summer);
	put_day(p, &z->rule.begins);
	put_day(p, &z->rule.ends);
}

static int32_t get_within(struct unpack *u, int32_t most)
{
	int64_t v = unpack_i64(u);

	if (v > most || v < -most)
		unpack_refuse(u, ERR_MALFORMED);
	return unpack_err(u) == OK ? (int32_t)v : 0;
}

static struct zone_day get_day(struct unpack *u)
{
	struct zone_day d;
	uint32_t kind;

	if (unpack_array(u, 5) != 5)
		unpack_refuse(u, ERR_VERSION);
	kind = unpack_u32(u);
	d.month = unpack_u32(u);
	d.day = unpack_u32(u);
	d.weekday = unpack_u32(u);
	d.time = get_within(u, TIME_MAX);
	d.kind = (enum zone_day_kind)kind;
	if (kind > ZONE_DAY_COUNTED || d.month > 12 || d.day > 365 || d.weekday > 6)
		unpack_refuse(u, ERR_MALFORMED);
	return d;
}

/* A day that says nothing is good only where nothing changes. */
static bool is_day(const struct zone_day *d)
{
	return d->kind == ZONE_DAY_MONTHLY ? d->month > 0 && d->day > 0 && d->day <= 5
					   : d->kind == ZONE_DAY_COUNTED || d->day > 0;
}

void zone_get(struct unpack *u, struct zone *out)
{
	struct zone z = {0};
	uint32_t n;

	if (unpack_array(u, 6) != 6)
		unpack_refuse(u, ERR_VERSION);
	z.first = get_within(u, OFFSET_MAX);
	n = unpack_array(u, 0);
	if (n % 2 != 0 || n / 2 > ZONE_TURNS_MAX)
		unpack_refuse(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n / 2 && unpack_err(u) == OK; i++) {
		z.turn[i].at = unpack_i64(u);
		z.turn[i].offset = get_within(u, OFFSET_MAX);
		if (z.turn[i].at > TURN_MAX || z.turn[i].at < -TURN_MAX ||
		    (i > 0 && z.turn[i].at <= z.turn[i - 1].at))
			unpack_refuse(u, ERR_MALFORMED);
	}
	z.turns = n / 2;
	z.rule.winter = get_within(u, OFFSET_MAX);
	z.rule.summer = get_within(u, OFFSET_MAX);
	z.rule.begins = get_day(u);
	z.rule.ends = get_day(u);
	if (unpack_err(u) == OK && z.rule.winter != z.rule.summer &&
	    (!is_day(&z.rule.begins) || !is_day(&z.rule.ends)))
		unpack_refuse(u, ERR_MALFORMED);
	*out = unpack_err(u) == OK ? z : zone_utc;
}
