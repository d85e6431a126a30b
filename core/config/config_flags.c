/* Settings from command-line flags and environment variables, and their --help text. */
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/config/config_internal.h"

#define NAME_SIZE 64u

/* Find the boolean setting that a flag such as `--no_spread` turns off. */
static const struct setting *find_negated_flag(const char *name)
{
	const struct setting *setting = NULL;

	if (strncmp(name, "no_", 3) == 0)
		setting = config_find(name + 3);
	return setting && setting->type == TYPE_FLAG ? setting : NULL;
}

/* Apply the flag at argv[*i]. Advances *i if the value is the next argument. Returns ERR_NOT_FOUND
 * if the flag is not a setting. */
static enum err parse_flag(struct config *c, int argc, char *const *argv, int *i,
			   char error[CONFIG_ERROR_MAX])
{
	const char *flag = argv[*i], *equals = strchr(flag, '=');
	size_t len = equals ? (size_t)(equals - flag) : strlen(flag);
	char name[NAME_SIZE], location[NAME_SIZE + 2];
	struct config_source source = {.origin = ORIGIN_FLAG, .location = location};

	if (len >= sizeof(name))
		return ERR_NOT_FOUND;
	(void)snprintf(location, sizeof(location), "%.*s", (int)len, flag);
	config_normalize_name(location + 2, name, sizeof(name));
	if (!equals && find_negated_flag(name))
		return config_apply(c, find_negated_flag(name), "no", &source, error);
	const struct setting *setting = config_find(name);
	if (!setting)
		return ERR_NOT_FOUND;
	if (equals)
		return config_apply(c, setting, equals + 1, &source, error);
	if (setting->type == TYPE_FLAG)
		return config_apply(c, setting, "yes", &source, error);
	if (*i + 1 >= argc || strncmp(argv[*i + 1], "--", 2) == 0)
		return config_error(error, location, "missing value; use %s=...", location);
	return config_apply(c, setting, argv[++*i], &source, error);
}

enum err config_parse_flags(struct config *c, int argc, char *const *argv, char **rest,
			    int *rest_count, char error[CONFIG_ERROR_MAX])
{
	int count = 0;

	for (int i = 0; i < argc; i++) {
		enum err err = ERR_NOT_FOUND;

		if (strcmp(argv[i], "--") == 0) {
			while (i < argc)
				rest[count++] = argv[i++];
			break;
		}
		if (strncmp(argv[i], "--", 2) == 0)
			err = parse_flag(c, argc, argv, &i, error);
		if (err == ERR_NOT_FOUND)
			rest[count++] = argv[i];
		else if (err != OK)
			return err;
	}
	must(count <= argc);
	*rest_count = count;
	return OK;
}

/* Unknown WITAN_ variables are ignored, because jobs get WITAN_JOB and others. Likely typos
 * of a setting are errors. */
static enum err check_unknown_variable(const char *variable, const char *name,
				       char error[CONFIG_ERROR_MAX])
{
	const char *suggestion = suggest_closest(name, config_names());

	if (strncmp(name, "resource_", 9) == 0 || strncmp(name, "devices_", 8) == 0)
		return OK; /* a job's reservations */
	if (suggestion && strlen(name) > 6)
		return config_error_unknown_name(error, variable, name);
	return OK;
}

enum err config_parse_env(struct config *c, const char *const *environ,
			  char error[CONFIG_ERROR_MAX])
{
	enum err err = OK;

	for (; *environ && err == OK; environ++) {
		const char *equals = strchr(*environ, '=');
		char variable[NAME_SIZE], name[NAME_SIZE];
		struct config_source source = {.origin = ORIGIN_ENVIRONMENT, .location = variable};

		if (!equals || strncmp(*environ, "WITAN_", 6) != 0)
			continue;
		size_t len = (size_t)(equals - *environ);
		if (!bytes_to_string(bytes_of(*environ, len), variable, sizeof(variable)))
			continue;
		config_normalize_name(variable + 6, name, sizeof(name));
		const struct setting *setting = config_find(name);
		if (setting)
			err = config_apply(c, setting, equals + 1, &source, error);
		else
			err = check_unknown_variable(variable, name, error);
	}
	return err;
}

static const char *value_placeholder(const struct setting *setting)
{
	static const char *const placeholders[] = {
		[TYPE_NUMBER] = "=N",      [TYPE_SIZE] = "=SIZE",      [TYPE_FLAG] = "",
		[TYPE_TEXT] = "=TEXT",     [TYPE_CHOICE] = "=WORD",    [TYPE_SET] = "=WORD,...",
		[TYPE_LIST] = "=TEXT,...", [TYPE_CIDRS] = "=CIDR,...", [TYPE_HOSTS] = "=HOST,...",
		[TYPE_IP] = "=IP",
	};

	must(setting->type <= TYPE_IP);
	return placeholders[setting->type];
}

enum err config_help(struct buffer *out)
{
	const char *section = "";
	enum err err = OK;

	for (size_t i = 0; i < SETTING_COUNT && err == OK; i++) {
		const struct setting *setting = config_setting((enum setting_id)i);
		char flag[NAME_SIZE], text[512];
		bool starts_section = strcmp(section, setting->section) != 0;

		if (setting->flags & IGNORED)
			continue;
		section = setting->section;
		(void)snprintf(flag, sizeof(flag), "--%s%s", setting->name,
			       value_placeholder(setting));
		(void)snprintf(text, sizeof(text), "%s%s%s%s  %-32s %s%s%s%s\n",
			       starts_section && i > 0 ? "\n" : "", starts_section ? "[" : "",
			       starts_section ? section : "", starts_section ? "]\n" : "", flag,
			       setting->help, setting->default_value[0] ? " (" : "",
			       setting->default_value, setting->default_value[0] ? ")" : "");
		err = buffer_append(out, bytes_str(text));
	}
	return err;
}
