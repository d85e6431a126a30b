/* Settings from the configuration file, and the text of the default file. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"
#include "core/base/suggest.h"
#include "core/base/text_file.h"
#include "core/base/text_value.h"
#include "core/config/config_internal.h"
#include "core/config/ini.h"
#include "core/config/policy.h"

static const char *const sections[] = {"node", "network", "discovery", "gossip", "store",
				       "jobs", "log",     "client",    NULL};

/* Copy `text` into a string, truncating it to fit. */
static const char *copy_string(struct bytes text, char *out, size_t size)
{
	bytes_to_string(text, out, size);
	return out;
}

static enum err check_section(const char *name, const char *location, char *error)
{
	for (size_t i = 0; sections[i]; i++)
		if (strcasecmp(sections[i], name) == 0)
			return OK;
	const char *suggestion = suggest_closest(name, sections);
	if (suggestion)
		return config_error(error, location, "unknown section [%s]: did you mean [%s]?",
				    name, suggestion);
	return config_error(error, location, "unknown section [%s]", name);
}

/* `;` always starts a comment. In free text, `#` could also be part of the value. */
static struct bytes without_comment(const struct setting *setting, struct bytes value)
{
	const struct bytes before_hash = text_trim(text_strip_comment(value, ";#"));
	const bool is_free_text = setting->type == TYPE_TEXT || setting->flags & PAIRS;

	return !is_free_text || text_is_quoted(before_hash)
		       ? before_hash
		       : text_trim(text_strip_comment(value, ";"));
}

static enum err apply_entry(struct config *c, const char *section, const struct ini_entry *entry,
			    const char *location, char *error)
{
	char name[64], value[CONFIG_FIELD_MAX];
	struct config_source source = {
		.origin = ORIGIN_FILE, .location = location, .line = entry->line};
	const struct setting *setting =
		config_find(copy_string(text_trim(entry->name), name, sizeof(name)));

	if (!setting)
		return config_error_unknown_name(error, location, name);
	if (section[0] == '\0')
		return config_error(error, location, "%s is outside any section; move it to [%s]",
				    setting->name, setting->section);
	if (strcasecmp(section, setting->section) != 0)
		return config_error(error, location, "%s does not belong in [%s]; move it to [%s]",
				    setting->name, section, setting->section);
	const struct bytes text = without_comment(setting, text_trim(entry->value));

	if (text.len >= sizeof(value))
		return config_error(error, location, "%s: longer than %zu bytes", setting->name,
				    sizeof(value) - 1);
	copy_string(setting->flags & SECRET ? text_unquote(text) : text, value, sizeof(value));
	if (!text_is_quoted(text) && strstr(value, " #"))
		return config_error(error, location,
				    "%s: a comment after a value must start with ; instead of #",
				    setting->name);
	if (setting == config_setting(SETTING_config))
		return config_error(error, location,
				    "config: cannot be set in a configuration file; use --config");
	return config_apply(c, setting, value, &source, error);
}

struct file_reader {
	struct config *config;
	const char *path;
	char section[32];
	struct config_needs needs; /* without `settings`, all are needed */
	char *error;
};

static enum err apply_line(struct file_reader *r, const struct ini_entry *entry)
{
	char location[CONFIG_LOCATION_MAX];

	(void)snprintf(location, sizeof(location), "%.*s:%u", (int)CONFIG_PATH_MAX, r->path,
		       entry->line);
	if (entry->kind == INI_INVALID)
		return config_error(r->error, location, "%s", entry->error);
	if (entry->kind == INI_SECTION)
		return check_section(copy_string(entry->name, r->section, sizeof(r->section)),
				     location, r->error);
	return apply_entry(r->config, r->section, entry, location, r->error);
}

/* The setting that an invalid line was probably meant for, or NULL. */
static const struct setting *intended_setting(const struct file_reader *r,
					      const struct ini_entry *entry)
{
	char name[64];

	if (entry->kind == INI_SECTION)
		return NULL;
	copy_string(text_trim(entry->kind == INI_INVALID ? entry->value : entry->name), name,
		    sizeof(name));
	if (entry->kind == INI_INVALID)
		name[strcspn(name, " \t")] = '\0';
	const struct setting *setting = config_find(name);

	if (setting || r->needs.is_later_file)
		return setting;
	const char *suggestion = suggest_closest(name, config_names());

	return suggestion ? config_find(suggestion) : NULL;
}

static bool is_needed(const struct file_reader *r, const struct ini_entry *entry)
{
	if (!r->needs.settings)
		return true;
	const struct setting *setting = intended_setting(r, entry);

	for (const enum setting_id *id = r->needs.settings; setting && *id != SETTING_COUNT; id++)
		if (*id == setting->id)
			return true;
	return false;
}

static enum err visit_entry(void *context, const struct ini_entry *entry)
{
	struct file_reader *r = context;
	const enum err err = apply_line(r, entry);

	if (err == OK || is_needed(r, entry))
		return err;
	if (r->config->skipped_error[0] == '\0')
		(void)snprintf(r->config->skipped_error, CONFIG_ERROR_MAX, "%s", r->error);
	return OK;
}

enum err config_parse_needed(struct config *c, const char *path, struct bytes text,
			     struct config_needs needs, char error[CONFIG_ERROR_MAX])
{
	struct file_reader reader = {.config = c, .path = path, .needs = needs, .error = error};
	AUTO_BUFFER normalized = {0};
	const char *problem = text_file_copy(text, &normalized);
	enum err err = problem ? config_error(error, path, "%s", problem)
			       : ini_read_all(buffer_bytes(&normalized), visit_entry, &reader);

	(void)snprintf(c->path, sizeof(c->path), "%.*s", (int)CONFIG_PATH_MAX, path);
	return err;
}

enum err config_parse_file(struct config *c, const char *path, struct bytes text,
			   char error[CONFIG_ERROR_MAX])
{
	return config_parse_needed(c, path, text, (struct config_needs){0}, error);
}

enum err config_write_default(struct buffer *out)
{
	static const char header[] =
		"# All witan settings, with their defaults. Uncomment a line to change it.\n"
		"# Separate list items with commas, or repeat the setting on several lines.\n"
		"# A comment after a value starts with a semicolon. See witan.conf(5).\n";
	const char *section = "";
	enum err err = buffer_append(out, bytes_str(header));

	for (size_t i = 0; i < SETTING_COUNT && err == OK; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);
		char text[512];

		if (setting == config_setting(SETTING_config) || (setting->flags & IGNORED))
			continue;
		if (strcmp(section, setting->section) != 0) {
			section = setting->section;
			(void)snprintf(text, sizeof(text), "\n[%s]\n", section);
			err = buffer_append(out, bytes_str(text));
		}
		if (err != OK)
			break;
		(void)snprintf(text, sizeof(text), "\n# %s%s\n#%s =%s%s\n", setting->help,
			       policy_includes(setting->id) ? " (cluster policy)" : "",
			       setting->name, setting->default_value[0] ? " " : "",
			       setting->default_value);
		err = buffer_append(out, bytes_str(text));
	}
	return err;
}
