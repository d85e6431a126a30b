/* The table of settings, lookup by name, and the error messages that all sources share. */
#include "core/config/config.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/config/config_internal.h"

/* The values of CHOICE and SET settings, in the order of their enums. */
static const char *const choices_role[] = {"scheduler", "worker", "member", NULL};
static const char *const choices_discovery[] = {"multicast", "static", "none",       "aws",
						"gcp",       "azure",  "kubernetes", "exec",
						"dns",       "file",   "store",      NULL};
static const char *const choices_store[] = {"embedded", "etcd", "dynamodb", NULL};
static const char *const choices_failure_detection[] = {"default", "fast", NULL};
static const char *const choices_on_stop[] = {"auto", "hold", "hand-over", NULL};
static const char *const choices_in_process_worker[] = {"auto", "yes", "no", NULL};
static const char *const choices_job_isolation[] = {"auto", "yes", "no", NULL};
static const char *const choices_job_account[] = {"default", "submitter", NULL};
static const char *const choices_log_level[] = {"error", "warn", "info", "debug", NULL};
static const char *const choices_log_format[] = {"text", "json", NULL};

#define CHOICES_NUMBER(name) NULL
#define CHOICES_SIZE(name)   NULL
#define CHOICES_FLAG(name)   NULL
#define CHOICES_TEXT(name)   NULL
#define CHOICES_CHOICE(name) choices_##name
#define CHOICES_SET(name)    choices_##name
#define CHOICES_LIST(name)   NULL
#define CHOICES_CIDRS(name)  NULL
#define CHOICES_HOSTS(name)  NULL
#define CHOICES_IP(name)     NULL

static const struct setting settings[SETTING_COUNT] = {
#define X(section_, type_, name_, default_, min_, max_, flags_, help_)                             \
	{                                                                                          \
		.id = SETTING_##name_,                                                             \
		.name = #name_,                                                                    \
		.section = #section_,                                                              \
		.default_value = default_,                                                         \
		.help = help_,                                                                     \
		.choices = CHOICES_##type_(name_),                                                 \
		.min = min_,                                                                       \
		.max = max_,                                                                       \
		.offset = offsetof(struct config, name_),                                          \
		.size = sizeof(((struct config *)0)->name_),                                       \
		.type = TYPE_##type_,                                                              \
		.flags = flags_,                                                                   \
	},
	CONFIG_SETTINGS(X)
#undef X
};

#define X(section, type, name, default_value, min, max, flags, help)                               \
	static_assert(sizeof(((struct config *)0)->name) <= CONFIG_FIELD_MAX,                      \
		      "FIELD_MAX too small");
CONFIG_SETTINGS(X)
#undef X

const struct setting *config_setting(enum setting_id id)
{
	must((unsigned)id < SETTING_COUNT);
	return &settings[id];
}

void config_normalize_name(const char *name, char *out, size_t size)
{
	size_t i = 0;

	must(size > 0);
	for (; name[i] && i + 1 < size; i++)
		out[i] = name[i] == '-' ? '_' : (char)tolower((unsigned char)name[i]);
	out[i] = '\0';
}

const struct setting *config_find(const char *name)
{
	char normalized[64];

	config_normalize_name(name, normalized, sizeof(normalized));
	if (strcmp(normalized, "static_peers") == 0) /* an alias */
		return &settings[SETTING_seeds];
	for (size_t i = 0; i < SETTING_COUNT; i++)
		if (strcmp(settings[i].name, normalized) == 0)
			return &settings[i];
	return NULL;
}

const char *const *config_names(void)
{
	static const char *const names[] = {
#define X(section, type, name, default_value, min, max, flags, help) #name,
		CONFIG_SETTINGS(X)
#undef X
			"static_peers",
		NULL,
	};

	return names;
}

/* Skip the setting's name at the start of `text` if `location` is its flag, to avoid `--seeds:
 * seeds: ...`. */
static const char *strip_repeated_name(const char *location, const char *text)
{
	size_t len = strlen(location);
	bool repeated = len > 2 && !strncmp(location, "--", 2) &&
			!strncmp(text, location + 2, len - 2) && !strncmp(text + len - 2, ": ", 2);

	return repeated ? text + len : text;
}

enum err config_error(char error[CONFIG_ERROR_MAX], const char *location, const char *format, ...)
{
	char text[CONFIG_ERROR_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (location[0] == '\0')
		(void)snprintf(error, CONFIG_ERROR_MAX, "%s", text);
	else if (snprintf(error, CONFIG_ERROR_MAX, "%s: %s", location,
			  strip_repeated_name(location, text)) >= (int)CONFIG_ERROR_MAX)
		memcpy(error + CONFIG_ERROR_MAX - 4, "...", 4);
	return ERR_USAGE;
}

enum err config_error_unknown_name(char error[CONFIG_ERROR_MAX], const char *location,
				   const char *name)
{
	const char *suggestion = suggest_closest(name, config_names());

	if (suggestion)
		return config_error(error, location,
				    "unknown setting \"%.64s\": did you mean \"%s\"?", name,
				    suggestion);
	return config_error(error, location,
			    "unknown setting \"%.64s\": `witan config show` lists all settings",
			    name);
}

bool config_next_item(const char **cursor, struct bytes *item)
{
	size_t len = strcspn(*cursor, ",");

	if (len == 0)
		return false;
	*item = bytes_of(*cursor, len);
	*cursor += len + ((*cursor)[len] == ',');
	return true;
}

uint32_t config_item_count(const char *list)
{
	struct bytes item;
	uint32_t n = 0;

	while (config_next_item(&list, &item))
		n++;
	return n;
}

bool config_isolates_all_if_secure(const struct config *c)
{
	return c->job_isolation == ISOLATION_AUTO && c->keeper_socket[0] != '\0';
}

bool config_users_trust_each_other(const struct config *c)
{
	if (c->job_isolation != ISOLATION_AUTO)
		return c->job_isolation == ISOLATION_NO;
	return c->job_user[0] != '\0' && c->origin[SETTING_job_user] != ORIGIN_DEFAULT;
}
