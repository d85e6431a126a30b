/* Parsing, validating and storing the value of one setting. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "core/base/text_value.h"
#include "core/config/config_internal.h"
#include "core/config/host_spec.h"

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* A scratch copy of one field, so that an invalid value leaves the configuration unchanged. List
 * items are appended to what `data` already holds. */
struct config_field {
	const struct setting *setting;
	const char *location;
	char *error; /* CONFIG_ERROR_MAX bytes */
	union {
		char data[CONFIG_FIELD_MAX];
		uint32_t number; /* also a choice's index, or the bits of a set */
		uint64_t size;
		bool flag;
	};
};

/* Values that are planned but not implemented. */
static const struct {
	const char *name, *choice;
} reserved_choices[] = {
	{"discovery", "registry"},
	{"store", "memory"},
};

static void join_choices(const char *const *choices, char out[160])
{
	size_t len = 0;

	out[0] = '\0';
	for (; *choices && len < 150; choices++)
		len += (size_t)snprintf(out + len, 160 - len, "%s%s", len ? ", " : "", *choices);
}

static enum err find_choice(struct config_field *f, const char *value, uint32_t *out)
{
	const struct setting *setting = f->setting;
	const char *suggestion = suggest_closest(value, setting->choices);
	char choices[160];

	join_choices(setting->choices, choices);
	for (uint32_t i = 0; setting->choices[i]; i++) {
		if (strcasecmp(setting->choices[i], value) == 0) {
			*out = i;
			return OK;
		}
	}
	for (size_t i = 0; i < COUNT(reserved_choices); i++)
		if (strcmp(reserved_choices[i].name, setting->name) == 0 &&
		    strcmp(reserved_choices[i].choice, value) == 0)
			return config_error(f->error, f->location,
					    "%s: \"%s\" is not supported in this version (%s)",
					    setting->name, value, choices);
	if (suggestion)
		return config_error(f->error, f->location,
				    "%s: unknown value \"%.64s\": did you mean \"%s\"? (%s)",
				    setting->name, value, suggestion, choices);
	return config_error(f->error, f->location,
			    "%s: unknown value \"%.64s\": expected one of %s", setting->name, value,
			    choices);
}

/* A setting whose name ends in _s or _ms also takes a duration that is a whole number of those. */
static bool parse_duration(const struct setting *setting, const char *value, uint32_t *out)
{
	const char *suffix = strrchr(setting->name, '_');
	uint64_t us;

	if (!suffix || (strcmp(suffix, "_s") != 0 && strcmp(suffix, "_ms") != 0))
		return false;
	const uint64_t unit_us = strcmp(suffix, "_s") == 0 ? 1000000 : 1000;

	if (text_to_duration(value, &us) != OK || us % unit_us != 0 || us / unit_us > UINT32_MAX)
		return false;
	*out = (uint32_t)(us / unit_us);
	return true;
}

static enum err parse_number(struct config_field *f, const char *value)
{
	const struct setting *setting = f->setting;

	if ((text_to_u32(value, &f->number) != OK && !parse_duration(setting, value, &f->number)) ||
	    f->number < setting->min || f->number > setting->max)
		return config_error(f->error, f->location,
				    "%s: \"%.64s\" is not a number from %llu to %llu",
				    setting->name, value, (unsigned long long)setting->min,
				    (unsigned long long)setting->max);
	return OK;
}

static enum err parse_size(struct config_field *f, const char *value)
{
	const struct setting *setting = f->setting;

	if (text_to_size(value, &f->size) != OK || f->size < setting->min || f->size > setting->max)
		return config_error(f->error, f->location,
				    "%s: \"%.64s\" is not a size from %s to %s", setting->name,
				    value, text_size(setting->min).s, text_size(setting->max).s);
	return OK;
}

static enum err parse_bool(struct config_field *f, const char *value)
{
	if (text_to_bool(value, &f->flag) != OK)
		return config_error(f->error, f->location, "%s: \"%.64s\" is neither yes nor no",
				    f->setting->name, value);
	return OK;
}

static enum err parse_text(struct config_field *f, const char *value)
{
	size_t len = strlen(value);

	if (len > f->setting->max)
		return config_error(f->error, f->location,
				    "%s: the value has %zu bytes; the limit is %llu",
				    f->setting->name, len, (unsigned long long)f->setting->max);
	if (len < f->setting->min)
		return config_error(f->error, f->location, "%s: cannot be empty", f->setting->name);
	must(len < f->setting->size);
	memcpy(f->data, value, len + 1);
	return OK;
}

static enum err parse_ip(struct config_field *f, const char *value)
{
	struct addr a;

	if (value[0] && (addr_parse(value, 0, &a) != OK || a.port != 0))
		return config_error(f->error, f->location, "%s: \"%.64s\" is not an IP address",
				    f->setting->name, value);
	(void)snprintf(f->data, sizeof(f->data), "%s", value[0] ? addr_ip_text(a).s : "");
	return OK;
}

static enum err check_item(struct config_field *f, const char *item)
{
	struct cidr range;
	struct host_spec host;

	if (f->setting->type == TYPE_CIDRS && cidr_parse(item, &range) != OK)
		return config_error(f->error, f->location,
				    "%s: \"%.64s\" is not a range such as 10.0.0.0/8 or fd00::/8",
				    f->setting->name, item);
	if (f->setting->type == TYPE_HOSTS && host_spec_parse(item, 1, &host) != OK)
		return config_error(
			f->error, f->location,
			"%s: \"%.128s\" is not host or host:port (IPv6: [fd00::1]:8081)",
			f->setting->name, item);
	return OK;
}

static enum err list_add(struct config_field *f, const char *item)
{
	size_t len = strlen(f->data), item_len = strlen(item);
	bool counted = f->setting->type == TYPE_CIDRS || f->setting->type == TYPE_HOSTS;
	enum err err = check_item(f, item);

	if (err != OK)
		return err;
	if (counted && config_item_count(f->data) >= f->setting->max)
		return config_error(f->error, f->location, "%s: more than %llu items",
				    f->setting->name, (unsigned long long)f->setting->max);
	if (len + item_len + 2 > f->setting->size)
		return config_error(f->error, f->location, "%s: the list is longer than %zu bytes",
				    f->setting->name, f->setting->size - 1);
	if (len > 0)
		f->data[len++] = ',';
	memcpy(f->data + len, item, item_len + 1);
	return OK;
}

static enum err set_add(struct config_field *f, const char *item)
{
	uint32_t index = 0;
	enum err err = find_choice(f, item, &index);

	if (err == OK)
		f->number |= 1u << index;
	return err;
}

/* The items of these lists are name=value pairs, which may contain spaces. */
static bool has_pairs(const struct setting *setting)
{
	return setting->flags & PAIRS;
}

static enum err add_item(struct config_field *f, struct bytes text)
{
	char item[CONFIG_HOST_MAX + 1];
	struct bytes value, name = bytes_split(text, '=', &value);

	if (text.len >= sizeof(item))
		return config_error(f->error, f->location,
				    "%s: \"%.40s...\" is longer than %u bytes", f->setting->name,
				    (const char *)text.data, CONFIG_HOST_MAX);
	if (has_pairs(f->setting) && name.len < text.len) {
		name = text_plain(name);
		value = text_plain(value);
		(void)snprintf(item, sizeof(item), "%.*s=%.*s", BYTES_ARG(name), (int)value.len,
			       value.len ? (const char *)value.data : "");
	} else {
		(void)snprintf(item, sizeof(item), "%.*s", BYTES_ARG(text));
	}
	return f->setting->type == TYPE_SET ? set_add(f, item) : list_add(f, item);
}

static enum err parse_items(struct config_field *f, const char *value)
{
	const enum text_list_separator separator =
		has_pairs(f->setting) ? LIST_COMMAS : LIST_COMMAS_OR_BLANKS;
	struct bytes rest = text_trim(bytes_str(value)), item;
	enum err err = OK;

	if (f->setting->min > 0 && rest.len == 0)
		return config_error(f->error, f->location, "%s: cannot be empty", f->setting->name);
	while (err == OK && text_list_next(&rest, separator, &item))
		err = item.len > 0 ? add_item(f, item)
				   : config_error(f->error, f->location,
						  "%s: an empty item in \"%.128s\"",
						  f->setting->name, value);
	return err;
}

static enum err parse_field(struct config_field *f, const char *value)
{
	must(f->setting->type <= TYPE_IP);
	switch (f->setting->type) {
	case TYPE_NUMBER:
		return parse_number(f, value);
	case TYPE_SIZE:
		return parse_size(f, value);
	case TYPE_FLAG:
		return parse_bool(f, value);
	case TYPE_TEXT:
		return parse_text(f, value);
	case TYPE_IP:
		return parse_ip(f, value);
	case TYPE_CHOICE:
		return find_choice(f, value, &f->number);
	case TYPE_SET:
	case TYPE_LIST:
	case TYPE_CIDRS:
	case TYPE_HOSTS:
		return parse_items(f, value);
	}
	return ERR_USAGE;
}

/* Quotes are removed whatever the source, because environment files often keep them. A password is
 * taken as it is. */
static enum err parse_unquoted(struct config_field *f, const char *value)
{
	const struct bytes text = bytes_str(value);
	const struct bytes content = f->setting->flags & SECRET ? text : text_unquote(text);
	char *copy = must_strndup((const char *)content.data, content.len);

	enum err err = parse_field(f, copy);
	free(copy);
	return err;
}

/* A stored value must mean the same when it is written to a file and read again. */
static enum err check_round_trip(const struct config_field *f)
{
	struct config_field again = {
		.setting = f->setting, .location = f->location, .error = f->error};

	if (parse_unquoted(&again, f->data) == OK && strcmp(again.data, f->data) == 0)
		return OK;
	return config_error(f->error, f->location, "%s: the quotes are nested or do not match",
			    f->setting->name);
}

static bool is_list(const struct setting *setting)
{
	return setting->type == TYPE_LIST || setting->type == TYPE_CIDRS ||
	       setting->type == TYPE_HOSTS || setting->type == TYPE_SET;
}

static enum err error_duplicate(const struct config *c, const struct setting *setting,
				const struct config_source *source, char error[CONFIG_ERROR_MAX])
{
	if (source->origin == ORIGIN_FILE)
		return config_error(error, source->location, "%s is given twice, first in line %u",
				    setting->name, c->line[setting->id]);
	return config_error(error, source->location, "%s is given twice", setting->name);
}

/* A profile changes only defaults, so a value from any source takes precedence. */
static void apply_detection_profile(struct config *c)
{
	static const struct {
		enum setting_id id;
		const char *fast;
	} timings[] = {{SETTING_probe_every_ms, "250"},
		       {SETTING_probe_timeout_ms, "125"},
		       {SETTING_gossip_every_ms, "50"}};
	const struct config_source source = {.origin = ORIGIN_DEFAULT, .location = "default"};
	const bool is_fast = c->failure_detection == FAILURE_DETECTION_FAST;
	char error[CONFIG_ERROR_MAX];

	for (size_t i = 0; i < sizeof(timings) / sizeof(timings[0]); i++) {
		const struct setting *setting = config_setting(timings[i].id);

		must_ok(config_apply(c, setting, is_fast ? timings[i].fast : setting->default_value,
				     &source, error));
	}
}

static void apply_hold_default(struct config *c)
{
	const struct setting *setting = config_setting(SETTING_hold_timeout_s);
	const struct config_source source = {.origin = ORIGIN_DEFAULT, .location = "default"};
	char error[CONFIG_ERROR_MAX];

	if (c->on_stop != ON_STOP_HOLD)
		must_ok(config_apply(c, setting, setting->default_value, &source, error));
	else if (c->origin[SETTING_hold_timeout_s] == ORIGIN_DEFAULT)
		c->hold_timeout_s = ON_STOP_HOLD_S;
}

enum err config_apply(struct config *c, const struct setting *setting, const char *value,
		      const struct config_source *source, char error[CONFIG_ERROR_MAX])
{
	enum setting_id id = setting->id;
	struct config_field f = {.setting = setting, .location = source->location, .error = error};
	char *field = (char *)c + setting->offset;
	bool repeated = source->origin == c->origin[id] && source->origin != ORIGIN_DEFAULT;

	must(id < SETTING_COUNT);
	for (const char *p = value; *p; p++)
		if (((unsigned char)*p < ' ' || *p == 0x7f) &&
		    !(*p == '\t' && is_list(setting) && !has_pairs(setting)))
			return config_error(error, source->location,
					    "%s: the value contains a control character",
					    setting->name);
	if (repeated && !is_list(setting))
		return error_duplicate(c, setting, source, error);
	if (repeated)
		memcpy(f.data, field, setting->size);
	enum err err = parse_unquoted(&f, value);
	if (err == OK && source->origin != ORIGIN_DEFAULT &&
	    (setting->type == TYPE_TEXT || setting->type == TYPE_LIST))
		err = check_round_trip(&f);
	if (err != OK)
		return err;
	if (c->origin[id] > source->origin)
		return OK;
	memcpy(field, f.data, setting->size);
	c->origin[id] = (uint8_t)source->origin;
	c->line[id] = source->line;
	if (id == SETTING_failure_detection)
		apply_detection_profile(c);
	if (id == SETTING_on_stop)
		apply_hold_default(c);
	return OK;
}

enum err config_parse_value(const struct setting *setting, const char *text, void *field)
{
	char error[CONFIG_ERROR_MAX];
	struct config_field f = {.setting = setting, .location = "", .error = error};
	const enum err err = parse_unquoted(&f, text);

	if (err == OK)
		memcpy(field, f.data, setting->size);
	return err;
}

void config_init(struct config *c)
{
	const struct config_source source = {.origin = ORIGIN_DEFAULT, .location = "default"};
	char error[CONFIG_ERROR_MAX];

	memset(c, 0, sizeof(*c));
	for (enum setting_id id = 0; id < SETTING_COUNT; id++)
		must(config_apply(c, config_setting(id), config_setting(id)->default_value, &source,
				  error) == OK);
}

enum err config_set(struct config *c, const char *name, const char *value,
		    enum config_origin origin, char error[CONFIG_ERROR_MAX])
{
	const struct config_source source = {.origin = origin, .location = ""};
	const struct setting *setting = config_find(name);

	if (!setting)
		return config_error_unknown_name(error, "", name);
	return config_apply(c, setting, value, &source, error);
}
