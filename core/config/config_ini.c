/* The configuration file: what core/ini reads, held against the table of settings. */
#include <stdio.h>
#include <string.h>

#include "core/base/suggest.h"
#include "core/config/config_set.h"
#include "core/config/ini.h"

#define WHERE_MAX (CONFIG_PATH_MAX + 16u)

static const char *const *sections(void)
{
	static const char *const names[] = {"node", "network", "discovery", "gossip", "store",
					    "jobs", "log",     "client",    NULL};

	return names;
}

/* Cut where it is longer than any that is known. */
static const char *text_of(struct bytes from, char *out, size_t size)
{
	size_t len = from.len < size - 1 ? from.len : size - 1;

	if (len)
		memcpy(out, from.at, len);
	out[len] = '\0';
	return out;
}

static enum err section_check(const char *name, const char *at, char *why)
{
	const char *near;

	for (size_t i = 0; sections()[i]; i++)
		if (strcmp(sections()[i], name) == 0)
			return OK;
	near = nearest(name, sections());
	if (near)
		return config_refuse(why, at, "no section [%s]: did you mean [%s]?", name, near);
	return config_refuse(why, at, "no section [%s]", name);
}

/* A comment may stand behind a value, from a ; with a blank before it. */
static struct bytes without_comment(struct bytes value)
{
	for (size_t i = 0; i < value.len; i++) {
		if (value.at[i] != ';' ||
		    (i > 0 && value.at[i - 1] != ' ' && value.at[i - 1] != '\t'))
			continue;
		while (i > 0 && (value.at[i - 1] == ' ' || value.at[i - 1] == '\t'))
			i--;
		value.len = i;
	}
	return value;
}

static enum err value_take(struct config *c, const char *section, const struct ini_entry *r,
			   const char *at, char *why)
{
	char name[64], value[FIELD_MAX];
	struct bytes text = without_comment(r->value);
	struct source from = {.origin = ORIGIN_FILE, .where = at, .line = r->line};
	const struct setting *s = config_find(text_of(r->name, name, sizeof(name)));

	if (!s)
		return config_refuse_name(why, at, name);
	if (section[0] == '\0')
		return config_refuse(why, at, "%s stands before any section: it belongs under [%s]",
				     s->name, s->section);
	if (strcmp(section, s->section) != 0)
		return config_refuse(why, at, "%s stands under [%s]: it belongs under [%s]",
				     s->name, section, s->section);
	if (text.len >= sizeof(value))
		return config_refuse(why, at, "%s: longer than %zu bytes", s->name,
				     sizeof(value) - 1);
	if (strstr(text_of(text, value, sizeof(value)), " #"))
		return config_refuse(why, at, "%s: a comment behind a value begins with ;",
				     s->name);
	if (s == config_setting(SETTING_config))
		return config_refuse(why, at, "config: a file can not name another one");
	return config_take(c, s, value, &from, why);
}

struct file_reader {
	struct config *config;
	const char *path;
	char section[32];
	char *why;
};

static enum err visit_entry(void *context, const struct ini_entry *entry)
{
	struct file_reader *r = context;
	char at[WHERE_MAX];

	(void)snprintf(at, sizeof(at), "%.*s:%u", (int)CONFIG_PATH_MAX, r->path, entry->line);
	if (entry->kind == INI_INVALID)
		return config_refuse(r->why, at, "%s", entry->error);
	if (entry->kind == INI_SECTION)
		return section_check(text_of(entry->name, r->section, sizeof(r->section)), at,
				     r->why);
	return value_take(r->config, r->section, entry, at, r->why);
}

enum err config_file(struct config *c, const char *path, struct bytes text,
		     char why[CONFIG_WHY_MAX])
{
	struct file_reader reader = {.config = c, .path = path, .why = why};
	enum err err = ini_read(text, visit_entry, &reader);

	(void)snprintf(c->path, sizeof(c->path), "%.*s", (int)CONFIG_PATH_MAX, path);
	return err;
}

enum err config_write_default(struct buffer *out)
{
	static const char head[] =
		"# witan: every setting, at its default. Take a line's # away to change it.\n"
		"# A list may be given on several lines, each with its name. A comment behind a "
		"value "
		"begins with ;\n";
	const char *section = "";
	enum err err = buffer_add(out, bytes_str(head));

	for (size_t i = 0; i < SETTINGS && err == OK; i++) {
		const struct setting *s = config_setting((enum setting_id)i);
		char text[512];

		if (s == config_setting(SETTING_config))
			continue;
		if (strcmp(section, s->section) != 0) {
			section = s->section;
			(void)snprintf(text, sizeof(text), "\n[%s]\n", section);
			err = buffer_add(out, bytes_str(text));
		}
		if (err != OK)
			break;
		(void)snprintf(text, sizeof(text), "\n# %s\n#%s =%s%s\n", s->help, s->name,
			       s->initial[0] ? " " : "", s->initial);
		err = buffer_add(out, bytes_str(text));
	}
	return err;
}
