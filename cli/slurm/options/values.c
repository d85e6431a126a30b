/* Parsing and formatting of values. */
#include "cli/slurm/options/values.h"

#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

#include "core/base/limits.h"
#include "core/base/signal_name.h"

#define DIGITS "0123456789"
#define DAY_S  86400u

/* --- Times --- */

bool slurm_parse_time_limit(const char *text, uint32_t *minutes)
{
	static const uint32_t units[][3] = {{60}, {60, 1}, {3600, 60, 1}};
	const char *dash = strchr(text, '-');
	const struct words parts = words_split(dash ? dash + 1 : text, ":");
	uint32_t days = 0, number;

	*minutes = 0;
	if (!strcasecmp(text, "unlimited") || !strcasecmp(text, "infinite") || !strcmp(text, "-1"))
		return true;
	if (words_have_empty(dash ? dash + 1 : text, ":") || parts.count > 3 ||
	    (dash && !slurm_parse_number(slurm_copy(bytes_of(text, (size_t)(dash - text))), &days)))
		return false;
	uint64_t seconds = (uint64_t)days * DAY_S;

	for (uint32_t i = 0; i < parts.count; i++) {
		if (!slurm_parse_number(parts.items[i], &number))
			return false;
		seconds += (uint64_t)number * units[dash ? 2 : parts.count - 1][i];
	}
	*minutes = (uint32_t)((seconds + 59) / 60);
	return seconds <= (uint64_t)36500 * DAY_S;
}

/* What follows `now`. */
static bool parse_offset(const char *text, time_t *when)
{
	static const struct {
		const char *name;
		time_t seconds;
	} units[] = {{"seconds", 1},
		     {"minutes", 60},
		     {"hours", 3600},
		     {"days", DAY_S},
		     {"weeks", 604800}};

	if (text[0] != '+' && text[0] != '-')
		return !text[0];
	const size_t len = strspn(text + 1, DIGITS);
	const char *unit = text + 1 + len;

	for (size_t i = 0; len > 0 && len < 9 && i < sizeof(units) / sizeof(*units); i++)
		if (strncasecmp(units[i].name, unit, strlen(unit)) == 0) {
			*when += strtol(text, NULL, 10) * units[i].seconds;
			return true;
		}
	return false;
}

/* A day and a time of day, each of which may be missing. */
struct calendar_time {
	struct tm fields;
	bool has_day, has_time, lacks_year;
};

/* These return the rest of the text, or NULL if it does not begin with such a part. */

static const char *after_word(const char *text, const char *word)
{
	return strncasecmp(text, word, strlen(word)) == 0 ? text + strlen(word) : NULL;
}

static const char *after_format(const char *text, const char *format, struct tm *fields)
{
	struct tm changed = *fields;
	const char *rest = strptime(text, format, &changed);

	if (!rest || (*rest && strchr(DIGITS ":/.", *rest)))
		return NULL;
	*fields = changed;
	return rest;
}

static const char *after_time_of_day(const char *text, struct tm *fields)
{
	static const struct {
		const char *name;
		int hour;
	} names[] = {
		{"midnight", 0}, {"elevenses", 11}, {"noon", 12}, {"fika", 15}, {"teatime", 16}};
	static const char *const formats[] = {"%I:%M:%S %p", "%I:%M %p", "%H:%M:%S", "%H:%M"};
	const char *rest = NULL;

	for (size_t i = 0; !rest && i < sizeof(names) / sizeof(*names); i++) {
		rest = after_word(text, names[i].name);
		if (rest)
			fields->tm_hour = names[i].hour;
	}
	for (size_t i = 0; !rest && i < sizeof(formats) / sizeof(*formats); i++)
		rest = after_format(text, formats[i], fields);
	return rest;
}

static const char *after_day(const char *text, struct calendar_time *out)
{
	static const struct {
		const char *format;
		size_t first_digits; /* 0 for any number */
	} forms[] = {{"%Y-%m-%d", 4}, {"%m/%d/%y", 0}, {"%m.%d.%y", 0}, {"%m%d%y", 6},
		     {"%m/%d", 0},    {"%m.%d", 0},    {"%m%d", 4}};
	const char *rest = after_word(text, "tomorrow");

	if (rest)
		out->fields.tm_mday++;
	else
		rest = after_word(text, "today");
	for (size_t i = 0; !rest && i < sizeof(forms) / sizeof(*forms); i++) {
		if (forms[i].first_digits && forms[i].first_digits != strspn(text, DIGITS))
			continue;
		rest = after_format(text, forms[i].format, &out->fields);
		out->lacks_year = rest && !strpbrk(forms[i].format, "Yy");
		if (rest &&
		    strchr(forms[i].format, 'y')) /* strptime() puts 69 to 99 in the 1900s */
			out->fields.tm_year = 100 + out->fields.tm_year % 100;
	}
	return rest;
}

static time_t local_seconds(struct tm fields)
{
	fields.tm_isdst = -1;
	return mktime(&fields);
}

static bool parse_calendar_time(const char *text, bool is_future, time_t *when)
{
	const time_t now = *when;
	struct calendar_time parsed = {0};
	struct tm *fields = &parsed.fields;

	localtime_r(&now, fields);
	fields->tm_hour = fields->tm_min = fields->tm_sec = 0;
	do {
		if ((parsed.has_day || parsed.has_time) && strchr("T -", *text))
			text++;
		const char *rest = parsed.has_time ? NULL : after_time_of_day(text, fields);

		if (rest)
			parsed.has_time = true;
		else if (!parsed.has_day && (rest = after_day(text, &parsed)))
			parsed.has_day = true;
		else
			return false;
		text = rest;
	} while (*text);
	const bool has_passed = local_seconds(*fields) < now;

	if (!parsed.has_day && is_future && has_passed)
		fields->tm_mday++;
	if (parsed.lacks_year && is_future == has_passed)
		fields->tm_year += is_future ? 1 : -1;
	*when = local_seconds(*fields);
	return true;
}

bool slurm_parse_date(const char *text, bool is_future, uint64_t *wall_us)
{
	const struct words offset = words_split(after_word(text, "now"), " ");
	const char *epoch = after_word(text, "uts");
	time_t when = time(NULL);
	uint32_t seconds = 0;
	bool ok;

	if (after_word(text, "now")) {
		ok = parse_offset(words_join(&offset, ""), &when);
	} else if (epoch) {
		ok = slurm_parse_number(epoch, &seconds);
		when = seconds;
	} else {
		ok = parse_calendar_time(text, is_future, &when);
	}
	*wall_us = (uint64_t)MAX(when, 0) * 1000000;
	return ok && when <= (time_t)(UINT64_MAX / 1000000);
}

const char *slurm_duration_text(uint64_t seconds, bool always_hours)
{
	const unsigned h = (unsigned)(seconds / 3600 % 24), m = (unsigned)(seconds / 60 % 60),
		       s = (unsigned)(seconds % 60);

	if (seconds >= DAY_S)
		return slurm_printf("%" PRIu64 "-%02u:%02u:%02u", seconds / DAY_S, h, m, s);
	if (h > 0 || always_hours)
		return slurm_printf("%0*u:%02u:%02u", always_hours ? 2 : 1, h, m, s);
	return slurm_printf("%u:%02u", m, s);
}

const char *slurm_date_text(uint64_t wall_us)
{
	const time_t when = (time_t)(wall_us / 1000000);
	char *text = slurm_allocate(32, 1);
	struct tm fields;

	if (localtime_r(&when, &fields))
		(void)strftime(text, 32, "%Y-%m-%dT%H:%M:%S", &fields);
	return text;
}

/* --- Hosts --- */

/* Append each of `names` followed by each number of `ranges`, such as `01-03,7`. */
static bool expand_ranges(const struct words *names, const char *ranges, uint32_t count_max,
			  struct words *out)
{
	const struct words items = words_split(ranges, ",");

	for (uint32_t n = 0; n < names->count; n++)
		for (uint32_t i = 0; i < items.count; i++) {
			const struct words ends = words_split(items.items[i], "-");
			uint32_t first, last;

			if (items.items[i][0] == '-' || ends.count > 2 ||
			    strlen(ends.items[0]) > 10 ||
			    !slurm_parse_number(ends.items[0], &first) ||
			    !slurm_parse_number(ends.items[ends.count - 1], &last) ||
			    last < first || last - first >= count_max - out->count)
				return false;
			for (uint64_t number = first; number <= last; number++)
				words_add(out, slurm_printf("%s%0*" PRIu64, names->items[n],
							    (int)strlen(ends.items[0]), number));
		}
	return items.count > 0;
}

/* Read one item of the list, and advance `text` past it. */
static bool expand_host(const char **text, uint32_t count_max, struct words *names)
{
	words_add(names, "");
	for (;;) {
		const size_t len = strcspn(*text, "[], \n");
		struct words longer = {0};

		if (strlen(names->items[0]) + len > NAME_MAX_LEN)
			return false;
		for (uint32_t i = 0; i < names->count; i++)
			names->items[i] = slurm_printf("%s%.*s", names->items[i], (int)len, *text);
		*text += len;
		if (**text != '[')
			return **text != ']';
		const char *end = strchr(*text, ']');

		if (!end ||
		    !expand_ranges(names,
				   slurm_copy(bytes_of(*text + 1, (size_t)(end - *text - 1))),
				   count_max, &longer))
			return false;
		*names = longer;
		*text = end + 1;
	}
}

static bool expand_list(const char *text, uint32_t count_max, struct words *out)
{
	while (text && *(text += strspn(text, ", \n"))) {
		struct words names = {0};

		if (!expand_host(&text, count_max, &names) || out->count + names.count > count_max)
			return false;
		for (uint32_t i = 0; i < names.count; i++)
			words_add(out, names.items[i]);
	}
	return true;
}

bool slurm_parse_hosts(const char *text, struct words *out)
{
	return expand_list(text, WORKERS_MAX, out);
}

bool slurm_parse_job_ids(const char *text, struct words *out)
{
	return expand_list(text, JOBS_MAX, out);
}

const char *slurm_counts_text(const uint32_t *counts, uint32_t count)
{
	struct words runs = {0};

	for (uint32_t i = 0, len; i < count; i += len) {
		len = 1;
		while (i + len < count && counts[i + len] == counts[i])
			len++;
		words_add(&runs, len > 1 ? slurm_printf("%u(x%u)", counts[i], len)
					 : slurm_decimal(counts[i]));
	}
	return words_join(&runs, ",");
}

/* --- Exports --- */

static bool is_quote(char c)
{
	return c == '"' || c == '\'';
}

struct words slurm_split_exports(const char *text)
{
	struct words items = {0};

	if (!text)
		return items;
	for (text += strspn(text, ","); *text; text += strspn(text, ",")) {
		const char *end = text;

		for (; *end && *end != ','; end++)
			if (is_quote(*end) && strchr(end + 1, *end))
				end = strchr(end + 1, *end);
		const size_t len = (size_t)(end - text);
		const size_t quotes = len > 1 && is_quote(text[0]) && end[-1] == text[0];

		words_add(&items, slurm_copy(bytes_of(text + quotes, len - 2 * quotes)));
		text = end;
	}
	return items;
}

/* --- Signals --- */

/* The order is wire format. Twice as many must fit between FIRST_ENCODED and SIGRTMAX. */
static const int signals[] = {SIGHUP,  SIGINT,  SIGQUIT, SIGABRT, SIGKILL,
			      SIGTERM, SIGUSR1, SIGUSR2, SIGALRM, SIGSTOP,
			      SIGTSTP, SIGCONT, SIGURG,  SIGXCPU, SIGWINCH};

#define SIGNAL_COUNT  ((int)(sizeof(signals) / sizeof(*signals)))
#define FIRST_ENCODED 35

int slurm_parse_signal(const char *text)
{
	const char *name = strncasecmp(text, "SIG", 3) == 0 ? text + 3 : text;

	for (int i = 0; i < SIGNAL_COUNT; i++)
		if (!strcasecmp(name, signal_abbreviation(signals[i])) ||
		    !strcmp(text, slurm_decimal((uint64_t)signals[i])))
			return signals[i];
	return 0;
}

int slurm_signal_encode(struct slurm_signal decoded)
{
	for (int i = 0; i < SIGNAL_COUNT; i++)
		if (signals[i] == decoded.number)
			return FIRST_ENCODED + 2 * i + decoded.is_for_script;
	return 0;
}

bool slurm_signal_decode(int encoded, struct slurm_signal *out)
{
	const int offset = encoded - FIRST_ENCODED;

	if (offset < 0 || offset >= 2 * SIGNAL_COUNT)
		return false;
	*out = (struct slurm_signal){signals[offset / 2], offset % 2 == 1};
	return true;
}

/* --- File names --- */

static const char *variable_or(const char *name, const char *fallback)
{
	const char *value = getenv(name);

	return value ? value : fallback;
}

/* NULL for an unknown letter. */
static const char *replacement(char letter, const struct slurm_file_job *job,
			       const struct slurm_file_owner *owner)
{
	switch (letter) {
	case 'A':
		return job->array_number ? job->array_number : job->number;
	case 'a':
		return job->index ? job->index : "4294967294";
	case 'J':
		return owner->step ? slurm_printf("%s.%s", job->number, owner->step) : job->number;
	case 'j':
		return job->number;
	case 'N':
		return owner->node_name;
	case 'n':
		return slurm_decimal(owner->node);
	case 's':
		return owner->step ? owner->step : "batch";
	case 't':
		return slurm_decimal(owner->task);
	case 'u':
		return job->user;
	case 'x':
		return job->name;
	case '%':
		return "%";
	default:
		return NULL;
	}
}

const char *slurm_file_name(const char *pattern, const struct slurm_file_owner *owner)
{
	const struct slurm_file_job job = {.number = variable_or("SLURM_JOB_ID", "0"),
					   .name = variable_or("SLURM_JOB_NAME", ""),
					   .user = variable_or("SLURM_JOB_USER", ""),
					   .array_number = variable_or("SLURM_ARRAY_JOB_ID", NULL),
					   .index = variable_or("SLURM_ARRAY_TASK_ID", NULL)};

	return slurm_file_name_of(&job, pattern, owner);
}

const char *slurm_file_name_of(const struct slurm_file_job *job, const char *pattern,
			       const struct slurm_file_owner *owner)
{
	struct words parts = {0};

	if (strchr(pattern, '\\')) { /* turns all replacements off */
		parts = words_split(pattern, "\\");
		return words_join(&parts, "");
	}
	/* Another user's pattern could expand to gigabytes. A path that is cut here is too long anyway. */
	for (size_t total = 0; *pattern && total <= PATH_MAX;) {
		const size_t digits = *pattern == '%' ? strspn(pattern + 1, DIGITS) : 0;
		const char *value =
			*pattern == '%' ? replacement(pattern[1 + digits], job, owner) : NULL;

		if (!value) {
			const size_t len = 1 + strcspn(pattern + 1, "%");

			words_add(&parts, slurm_copy(bytes_of(pattern, len)));
			pattern += len;
			continue;
		}
		const bool is_padded = digits > 0 && !strchr("Nux", pattern[1 + digits]);
		const size_t width = is_padded ? strtoul(pattern + 1, NULL, 10) : 0;

		for (size_t len = strspn(value, DIGITS); len > 0 && len < MIN(width, 10); len++)
			words_add(&parts, "0");
		words_add(&parts, value);
		total += strlen(value);
		pattern += digits + 2;
	}
	return words_join(&parts, "");
}

bool slurm_bind_gpus(const char *text, uint32_t task, uint32_t gpu_count, uint64_t *mask)
{
	const struct words parts =
		words_split(text && strncmp(text, "verbose,", 8) == 0 ? text + 8 : text, ":,");
	uint32_t number = 0;

	if (parts.count == 0)
		return true;
	const char *kind = parts.items[0];

	/* Slurm ignores the rest of `closest,1`. */
	if (parts.count == 1 || strcmp(kind, "closest") == 0) {
		*mask = UINT64_MAX;
		return strcmp(kind, "none") == 0 || strcmp(kind, "closest") == 0;
	}
	for (uint32_t i = 1; i < parts.count; i++) {
		if (!slurm_parse_number(parts.items[i], &number))
			return false;
		if (i - 1 == task % (parts.count - 1))
			*mask = UINT64_C(1) << (number % gpu_count);
	}
	if (strcmp(kind, "map_gpu") == 0)
		return true;
	if (parts.count > 2 || number == 0)
		return false;
	if (strcmp(kind, "single") == 0) {
		*mask = UINT64_C(1) << (task / number % gpu_count);
		return true;
	}
	*mask = 0;
	for (uint32_t i = 0; i < number && i < gpu_count; i++)
		*mask |= UINT64_C(1) << (((uint64_t)task * number + i) % gpu_count);
	return strcmp(kind, "per_task") == 0;
}
