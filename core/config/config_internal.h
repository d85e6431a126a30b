/* Declarations shared by the config*.c files. */
#pragma once

#include "core/config/config.h"

struct config_source {
	enum config_origin origin;
	const char *location; /* prefix for error messages: `FILE:12`, `WITAN_SLOTS`, `--slots` */
	uint32_t line;        /* for ORIGIN_FILE */
};

#define CONFIG_FIELD_MAX    8448u /* fits the largest field, a list of hosts */
#define CONFIG_LOCATION_MAX (CONFIG_PATH_MAX + 32u)
#define KILL_AFTER_ERROR    "kill_after_s = %u is more than half of lease_s = %u"

/* For a value that is not stored as text. The longest is a set with all its choices. */
struct value_storage {
	char s[160];
};

/* The result may borrow from `field` or from `storage`. */
const char *config_value_text(const struct setting *setting, const void *field,
			      struct value_storage *storage);
/* The reverse, into a field of the setting's type. */
MUST_USE enum err config_parse_value(const struct setting *setting, const char *text, void *field);

/* Validate `value` and store it, unless a source of higher precedence has set the setting. */
MUST_USE enum err config_apply(struct config *c, const struct setting *setting, const char *value,
			       const struct config_source *source, char error[CONFIG_ERROR_MAX]);
/* Write `location: message` to `error`. Always returns ERR_USAGE. */
enum err config_error(char error[CONFIG_ERROR_MAX], const char *location, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Like config_error(), for a name that is not a setting. */
enum err config_error_unknown_name(char error[CONFIG_ERROR_MAX], const char *location,
				   const char *name);
/* Convert to lower case and replace '-' with '_', truncating to fit. */
void config_normalize_name(const char *name, char *out, size_t size);
/* The names of all settings and aliases, NULL-terminated. */
const char *const *config_names(void);

/* Where the value came from: `FILE:12`, `environment`, `flag` or `default`. Returns `out`. */
const char *config_origin_text(const struct config *c, enum setting_id id,
			       char out[CONFIG_LOCATION_MAX]);
/* Returns ERR_MALFORMED unless `item` is a multicast address without a port. */
MUST_USE enum err config_parse_group(struct bytes item, uint32_t port, struct addr *out);
