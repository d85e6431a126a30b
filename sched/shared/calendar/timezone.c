/* The TZif reader, evaluation of POSIX TZ rules, and the encoding of zones in records. */
#include "sched/shared/calendar/timezone.h"

#include <byteswap.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "sched/shared/calendar/civil.h"

#define HISTORY_SECONDS     (366 * (int64_t)DAY_SECONDS)
#define OFFSET_MAX          93600              /* 26 h, the TZif limit */
#define TIME_MAX            604800             /* one week; bounds tz_day.time */
#define TRANSITION_TIME_MAX (INT64_C(1) << 40) /* 34,000 years; rules out overflow */
#define HEADER_SIZE         44u
#define TYPE_SIZE           6u

const struct time_zone timezone_utc = {0};

/* --- offset lookup --- */

static int64_t resolve_day(const struct tz_day *rule_day, int64_t year)
{
	int64_t first = civil_to_days((struct civil_date){year, 1, 1}), day;
	bool is_leap_year = civil_month_days(year, 2) == 29;

	if (rule_day->kind == TZ_DAY_ZERO_BASED)
		return first + rule_day->day;
	if (rule_day->kind == TZ_DAY_JULIAN)
		return first + rule_day->day - 1 + (is_leap_year && rule_day->day >= 60);
	day = civil_to_days((struct civil_date){year, rule_day->month, 1});
	day += (7 + rule_day->weekday - civil_weekday(day)) % 7 + 7 * ((int64_t)rule_day->day - 1);
	return day - (civil_from_days(day).month == rule_day->month ? 0 : 7);
}

/* Find the rule's transitions on either side of `time_s`, searching the adjacent years too. */
static struct tz_span rule_span(const struct tz_rule *rule, int64_t time_s)
{
	struct tz_span span = {INT64_MIN, INT64_MAX, rule->std_offset, rule->std_offset};
	int64_t year =
		civil_from_days((time_s - (time_s < 0) * (DAY_SECONDS - 1)) / DAY_SECONDS).year;

	if (rule->std_offset == rule->dst_offset)
		return span;
	for (int64_t y = year - 1; y <= year + 1; y++)
		for (int dst = 0; dst < 2; dst++) {
			const struct tz_day *rule_day = dst ? &rule->dst_start : &rule->dst_end;
			int32_t previous_offset = dst ? rule->std_offset : rule->dst_offset;
			int64_t transition_s = resolve_day(rule_day, y) * DAY_SECONDS +
					       rule_day->time - previous_offset;

			if (transition_s <= time_s && transition_s > span.from)
				span = (struct tz_span){transition_s, span.until,
							dst ? rule->dst_offset : rule->std_offset,
							previous_offset};
			else if (transition_s > time_s && transition_s < span.until)
				span.until = transition_s;
		}
	return span;
}

struct tz_span timezone_span(const struct time_zone *zone, int64_t time_s)
{
	struct tz_span rule = rule_span(&zone->rule, time_s), span;
	uint32_t i = zone->transition_count;

	while (i > 0 && zone->transitions[i - 1].time_s > time_s)
		i--;
	if (zone->transition_count == 0)
		return rule;
	span.from = i ? zone->transitions[i - 1].time_s : INT64_MIN;
	span.offset = i ? zone->transitions[i - 1].offset : zone->initial_offset;
	span.previous_offset = i > 1 ? zone->transitions[i - 2].offset : zone->initial_offset;
	span.until = i < zone->transition_count ? zone->transitions[i].time_s : rule.until;
	if (i < zone->transition_count || rule.from <= span.from)
		return span;
	if (rule_span(&zone->rule, rule.from - 1).from <= span.from)
		rule.previous_offset = span.offset; /* first transition after the explicit ones */
	return rule;
}

/* --- POSIX TZ strings --- */

static bool accept_char(struct bytes *text, char c)
{
	return bytes_strip_prefix(text, bytes_of(&c, 1));
}

static bool parse_number(struct bytes *text, uint32_t max, uint32_t *out)
{
	uint32_t value = 0, digits = 0;

	while (text->len > 0 && text->data[0] >= '0' && text->data[0] <= '9' && digits < 4) {
		value = value * 10 + text->data[0] - '0';
		digits++;
		*text = bytes_of(text->data + 1, text->len - 1);
	}
	*out = value;
	return digits > 0 && value <= max;
}

/* [+-]hh[:mm[:ss]] */
static bool parse_time(struct bytes *text, int32_t *out)
{
	uint32_t hours, minutes = 0, seconds = 0;
	bool minus = accept_char(text, '-');

	if (!minus)
		(void)accept_char(text, '+');
	if (!parse_number(text, 167, &hours) ||
	    (accept_char(text, ':') && !parse_number(text, 59, &minutes)) ||
	    (accept_char(text, ':') && !parse_number(text, 59, &seconds)))
		return false;
	*out = (int32_t)(hours * 3600 + minutes * 60 + seconds) * (minus ? -1 : 1);
	return true;
}

/* CET, or <+03> */
static bool parse_name(struct bytes *text)
{
	bool quoted = accept_char(text, '<');
	size_t len = 0;

	while (len < text->len &&
	       (quoted ? text->data[len] != '>'
		       : ((text->data[len] | 0x20) >= 'a' && (text->data[len] | 0x20) <= 'z')))
		len++;
	*text = bytes_of(text->data + len, text->len - len);
	return len >= 3 && (!quoted || accept_char(text, '>'));
}

static bool parse_day(struct bytes *text, struct tz_day *rule_day)
{
	*rule_day = (struct tz_day){.time = 7200};
	if (!accept_char(text, ','))
		return false;
	if (accept_char(text, 'M')) {
		if (!parse_number(text, 12, &rule_day->month) || rule_day->month == 0 ||
		    !accept_char(text, '.') || !parse_number(text, 5, &rule_day->day) ||
		    rule_day->day == 0 || !accept_char(text, '.') ||
		    !parse_number(text, 6, &rule_day->weekday))
			return false;
	} else {
		rule_day->kind = accept_char(text, 'J') ? TZ_DAY_JULIAN : TZ_DAY_ZERO_BASED;
		if (!parse_number(text, 365, &rule_day->day) ||
		    (rule_day->kind == TZ_DAY_JULIAN && rule_day->day == 0))
			return false;
	}
	return !accept_char(text, '/') || parse_time(text, &rule_day->time);
}

/* TZ strings count offsets as positive west of Greenwich, so the sign is flipped. */
static bool parse_rule(struct bytes text, struct tz_rule *rule)
{
	int32_t west;

	*rule = (struct tz_rule){0};
	if (!parse_name(&text) || !parse_time(&text, &west))
		return false;
	rule->std_offset = rule->dst_offset = -west;
	if (text.len == 0)
		return true;
	if (!parse_name(&text))
		return false;
	rule->dst_offset = rule->std_offset + 3600;
	if (text.len > 0 && text.data[0] != ',') {
		if (!parse_time(&text, &west))
			return false;
		rule->dst_offset = -west;
	}
	return parse_day(&text, &rule->dst_start) && parse_day(&text, &rule->dst_end) &&
	       text.len == 0;
}

/* --- TZif files --- */

static uint32_t read_be32(const uint8_t *data)
{
	return bswap_32(get_u32(data));
}

static int64_t read_be64(const uint8_t *data)
{
	return (int64_t)bswap_64(get_u64(data));
}

/* A file has two data blocks: one with 32-bit times, then one with 64-bit times. */
struct data_block {
	const uint8_t *times, *type_indices, *types;
	uint32_t transition_count, type_count;
	size_t size; /* including the header */
};

static bool parse_data_block(struct bytes file, uint32_t time_size, struct data_block *block)
{
	uint64_t size;
	uint32_t char_count, leap_count, is_std_count, is_ut_count;

	if (file.len < HEADER_SIZE || memcmp(file.data, "TZif", 4) != 0)
		return false;
	is_ut_count = read_be32(file.data + 20);
	is_std_count = read_be32(file.data + 24);
	leap_count = read_be32(file.data + 28);
	block->transition_count = read_be32(file.data + 32);
	block->type_count = read_be32(file.data + 36);
	char_count = read_be32(file.data + 40);
	size = (uint64_t)HEADER_SIZE + (uint64_t)block->transition_count * (time_size + 1) +
	       (uint64_t)block->type_count * TYPE_SIZE + char_count +
	       (uint64_t)leap_count * (time_size + 4) + is_std_count + is_ut_count;
	if (size > file.len || block->type_count == 0 || block->type_count > 256)
		return false;
	block->size = (size_t)size;
	block->times = file.data + HEADER_SIZE;
	block->type_indices = block->times + (size_t)block->transition_count * time_size;
	block->types = block->type_indices + block->transition_count;
	return true;
}

/* Drop trailing transitions that the rule also produces. */
static void drop_redundant_transitions(struct time_zone *zone)
{
	while (zone->transition_count > 0) {
		struct tz_transition last = zone->transitions[zone->transition_count - 1];
		struct tz_span span = rule_span(&zone->rule, last.time_s);
		int64_t previous_s = zone->transition_count > 1
					     ? zone->transitions[zone->transition_count - 2].time_s
					     : INT64_MIN;

		if (span.from != last.time_s || span.offset != last.offset ||
		    rule_span(&zone->rule, last.time_s - 1).from > previous_s)
			return;
		zone->transitions[--zone->transition_count] = (struct tz_transition){0};
	}
}

static enum err read_transitions(const struct data_block *block, int64_t from,
				 struct time_zone *zone)
{
	int32_t offset = (int32_t)read_be32(block->types);

	for (uint32_t i = 0; i < block->transition_count; i++) {
		int64_t time_s = read_be64(block->times + (size_t)i * 8);
		int32_t previous_offset = offset;

		if (block->type_indices[i] >= block->type_count ||
		    (i > 0 && time_s <= read_be64(block->times + ((size_t)i - 1) * 8)))
			return ERR_MALFORMED;
		offset = (int32_t)read_be32(block->types +
					    (size_t)block->type_indices[i] * TYPE_SIZE);
		if (offset > OFFSET_MAX || offset < -OFFSET_MAX || time_s > TRANSITION_TIME_MAX)
			return ERR_MALFORMED;
		if (offset == previous_offset)
			continue; /* the UTC offset is unchanged */
		if (time_s <= from)
			zone->initial_offset = offset;
		else if (zone->transition_count < TIMEZONE_TRANSITIONS_MAX)
			zone->transitions[zone->transition_count++] =
				(struct tz_transition){time_s, offset};
	}
	return OK;
}

enum err timezone_parse(struct bytes file, int64_t now_s, struct time_zone *out)
{
	struct time_zone zone = {0};
	struct data_block block;

	if (!parse_data_block(file, 4, &block))
		return ERR_MALFORMED;
	if (file.data[4] < '2')
		return ERR_VERSION; /* version 1, superseded in 2005 */
	file = bytes_of(file.data + block.size, file.len - block.size);
	if (!parse_data_block(file, 8, &block))
		return ERR_MALFORMED;
	file = bytes_of(file.data + block.size, file.len - block.size);
	zone.initial_offset = (int32_t)read_be32(block.types);
	enum err err = read_transitions(&block, now_s - HISTORY_SECONDS, &zone);
	if (err != OK)
		return err;
	if (!accept_char(&file, '\n'))
		return ERR_MALFORMED;
	struct bytes rule = bytes_split(file, '\n', &file);
	if (rule.len == 0) /* no rule: keep the last offset */
		zone.rule.std_offset = zone.rule.dst_offset =
			zone.transition_count ? zone.transitions[zone.transition_count - 1].offset
					      : zone.initial_offset;
	else if (!parse_rule(rule, &zone.rule))
		return ERR_MALFORMED;
	drop_redundant_transitions(&zone);
	*out = zone;
	return OK;
}

/* --- encoding ---
 *
 *     zone   [initial_offset, [time_s, offset, …], std_offset, dst_offset, dst_start, dst_end]
 *     day    [kind, month, day, weekday, time] */

CODEC_TABLE(day, tz_day,
	    FIELD_ENUM(kind, TZ_DAY_ZERO_BASED + 1),
	    FIELD_U32(month),
	    FIELD_U32(day),
	    FIELD_U32(weekday),
	    FIELD_I32(time));

void timezone_encode(struct pack *p, const struct time_zone *zone)
{
	pack_array(p, 6);
	pack_i64(p, zone->initial_offset);
	pack_array(p, 2 * zone->transition_count);
	for (uint32_t i = 0; i < zone->transition_count; i++) {
		pack_i64(p, zone->transitions[i].time_s);
		pack_i64(p, zone->transitions[i].offset);
	}
	pack_i64(p, zone->rule.std_offset);
	pack_i64(p, zone->rule.dst_offset);
	codec_pack(p, day_table(), &zone->rule.dst_start);
	codec_pack(p, day_table(), &zone->rule.dst_end);
}

static int32_t decode_bounded(struct unpack *u, int32_t max)
{
	int64_t value = unpack_i64(u);

	if (value > max || value < -max)
		unpack_fail(u, ERR_MALFORMED);
	return unpack_err(u) == OK ? (int32_t)value : 0;
}

static struct tz_day decode_day(struct unpack *u)
{
	struct tz_day day = {0};
	struct unpack header = *u;

	if (unpack_array(&header, 0) > 5)
		unpack_fail(u, ERR_VERSION);
	codec_unpack(u, day_table(), &day);
	if (day.month > 12 || day.day > 365 || day.weekday > 6 || day.time > TIME_MAX ||
	    day.time < -TIME_MAX)
		unpack_fail(u, ERR_MALFORMED);
	return day;
}

/* Only checked for zones with DST; the others leave their days zeroed. */
static bool is_valid_day(const struct tz_day *rule_day)
{
	return rule_day->kind == TZ_DAY_MONTHLY
		       ? rule_day->month > 0 && rule_day->day > 0 && rule_day->day <= 5
		       : rule_day->kind == TZ_DAY_ZERO_BASED || rule_day->day > 0;
}

void timezone_decode(struct unpack *u, struct time_zone *out)
{
	struct time_zone zone = {0};

	if (unpack_array(u, 6) != 6)
		unpack_fail(u, ERR_VERSION);
	zone.initial_offset = decode_bounded(u, OFFSET_MAX);
	uint32_t n = unpack_array(u, 0);
	if (n % 2 != 0 || n / 2 > TIMEZONE_TRANSITIONS_MAX)
		unpack_fail(u, ERR_MALFORMED);
	for (uint32_t i = 0; i < n / 2 && unpack_err(u) == OK; i++) {
		zone.transitions[i].time_s = unpack_i64(u);
		zone.transitions[i].offset = decode_bounded(u, OFFSET_MAX);
		if (zone.transitions[i].time_s > TRANSITION_TIME_MAX ||
		    zone.transitions[i].time_s < -TRANSITION_TIME_MAX ||
		    (i > 0 && zone.transitions[i].time_s <= zone.transitions[i - 1].time_s))
			unpack_fail(u, ERR_MALFORMED);
	}
	zone.transition_count = n / 2;
	zone.rule.std_offset = decode_bounded(u, OFFSET_MAX);
	zone.rule.dst_offset = decode_bounded(u, OFFSET_MAX);
	zone.rule.dst_start = decode_day(u);
	zone.rule.dst_end = decode_day(u);
	if (unpack_err(u) == OK && zone.rule.std_offset != zone.rule.dst_offset &&
	    (!is_valid_day(&zone.rule.dst_start) || !is_valid_day(&zone.rule.dst_end)))
		unpack_fail(u, ERR_MALFORMED);
	*out = unpack_err(u) == OK ? zone : timezone_utc;
}
