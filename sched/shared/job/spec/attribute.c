/* The names, members and values of job attributes. */
#include "sched/shared/job/spec/attribute.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"

/* --- names --- */

const struct job_attribute *job_attribute_named(const char *name)
{
	const struct job_attribute *attribute = job_attributes;

	while (attribute->name && strcmp(attribute->name, name) != 0)
		attribute++;
	must(attribute->name);
	return attribute;
}

bool job_attribute_is_scalar(const struct job_attribute *attribute)
{
	return attribute->type >= ATTRIBUTE_TEXT;
}

struct attribute_text job_attribute_flag(const struct job_attribute *attribute)
{
	const char *name = attribute->flag ? attribute->flag : attribute->name;
	struct attribute_text flag = {""};

	if (name[0])
		snprintf(flag.s, sizeof(flag.s), "--%s", name);
	for (char *c = flag.s; (c = strchr(c, '_'));)
		*c = '-';
	return flag;
}

const char *job_attribute_key(const struct job_attribute *attribute)
{
	return attribute->key ? attribute->key : attribute->name;
}

const char *job_attribute_api_name(const struct job_attribute *attribute)
{
	return attribute->api ? attribute->api : attribute->name;
}

/* --- members --- */

void *job_attribute_member(const struct job_attribute *attribute, const void *owner)
{
	return (char *)(uintptr_t)owner + attribute->offset;
}

uint64_t job_attribute_get(const struct job_attribute *attribute, const void *owner)
{
	const void *member = job_attribute_member(attribute, owner);

	if (attribute->type == ATTRIBUTE_BOOL)
		return *(const bool *)member;
	return attribute->size == sizeof(uint32_t) ? *(const uint32_t *)member
						   : *(const uint64_t *)member;
}

void job_attribute_set(const struct job_attribute *attribute, void *owner, uint64_t value)
{
	void *member = job_attribute_member(attribute, owner);

	must(value <= attribute->max);
	must(attribute->type == ATTRIBUTE_BOOL || attribute->size >= sizeof(uint32_t));
	if (attribute->type == ATTRIBUTE_BOOL)
		*(bool *)member = value;
	else if (attribute->size == sizeof(uint32_t))
		*(uint32_t *)member = (uint32_t)value;
	else
		*(uint64_t *)member = value;
}

/* --- numbers in text --- */

__attribute__((format(printf, 2, 3))) static bool expect(struct attribute_text *expected,
							 const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(expected->s, sizeof(expected->s), format, arguments);
	va_end(arguments);
	return false;
}

bool job_attribute_parse(const struct job_attribute *attribute, const char *text, uint64_t *out,
			 struct attribute_text *expected)
{
	const uint64_t min = attribute->min, max = attribute->max;
	uint64_t us, millicores;

	switch (attribute->unit) {
	case UNIT_COUNT:
		return (text_to_u64(text, out) == OK && *out >= min && *out <= max) ||
		       expect(expected, "a number from %" PRIu64 " to %" PRIu64, min, max);
	case UNIT_MS:
		if (text_to_duration(text, &us) != OK)
			return expect(expected, "a duration like 500ms, 30s or 5m");
		*out = us / 1000 + (us % 1000 != 0); /* 0 would mean unset */
		if (*out < min)
			return expect(expected, "a duration of at least %s",
				      text_duration(min * 1000).s);
		return *out <= max ||
		       expect(expected, "a duration of at most %s", text_duration(max * 1000).s);
	case UNIT_BYTES:
		if (text_to_size(text, out) != OK || (*out == 0 && min > 0))
			return expect(expected, "a size like 512M or 2G");
		if (*out < min)
			return expect(expected, "a size of at least %s, like 512M or 2G",
				      text_size(min).s);
		return *out <= max || expect(expected, "a size of at most %s", text_size(max).s);
	case UNIT_CPU_PERCENT:
		if (text_to_millicores(text, &millicores) != OK || millicores < min * 10)
			return expect(expected, "a number of cores like 2 or 0.5");
		*out = millicores / 10;
		return millicores <= max * 10 ||
		       expect(expected, "at most %" PRIu64 " cores", max / 100);
	case UNIT_WALL_US:
		return text_to_time(text, out) == OK ||
		       expect(expected, "a time like 2026-11-21T23:55:06Z");
	case UNIT_CHOICE:
		break;
	}
	never("each input matches choices in its own way");
}

struct attribute_text job_attribute_format(const struct job_attribute *attribute, uint64_t value)
{
	struct attribute_text text;

	if (attribute->type == ATTRIBUTE_BOOL)
		snprintf(text.s, sizeof(text.s), "%s", value ? "yes" : "no");
	else if (attribute->unit == UNIT_CHOICE)
		snprintf(text.s, sizeof(text.s), "%s", attribute->choices[value]);
	else if (attribute->unit == UNIT_MS)
		snprintf(text.s, sizeof(text.s), "%s",
			 text_duration(min_u64(value, UINT64_MAX / 1000) * 1000).s);
	else if (attribute->unit == UNIT_BYTES)
		snprintf(text.s, sizeof(text.s), "%s", text_size(value).s);
	else if (attribute->unit == UNIT_CPU_PERCENT)
		snprintf(text.s, sizeof(text.s), "%.10g", (double)value / 100);
	else if (attribute->unit == UNIT_WALL_US)
		snprintf(text.s, sizeof(text.s), "%s", text_time(value).s);
	else
		snprintf(text.s, sizeof(text.s), "%" PRIu64, value);
	return text;
}
