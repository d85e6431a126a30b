/* How a source (file, environment, flags) sets a value. Inside of config only. */
#ifndef CORE_CONFIG_CONFIG_SET_H
#define CORE_CONFIG_CONFIG_SET_H

#include "core/config/config.h"

struct config_source {
	enum config_origin origin;
	const char *location; /* begins the sentence: `FILE:12`, `WITAN_SLOTS`, `--slots` */
	uint32_t line;        /* ORIGIN_FILE */
};

#define CONFIG_FIELD_MAX 8448u /* the largest field: a list of hosts */

/* A field being filled beside the configuration, so that a refused value changes nothing. A list's value is added to
 * what `at` holds. */
struct config_field {
	const struct setting *setting;
	const char *location;
	char *error; /* CONFIG_ERROR_MAX */
	_Alignas(8) char data[CONFIG_FIELD_MAX];
};

MUST_USE enum err config_field_parse(struct config_field *f, const char *value);

/* Checks the value and sets it, unless what stands there came from a stronger source. */
MUST_USE enum err config_apply(struct config *c, const struct setting *setting, const char *value,
			       const struct config_source *source, char error[CONFIG_ERROR_MAX]);
/* Writes the sentence `where: …`; ERR_USAGE always. */
enum err config_error(char error[CONFIG_ERROR_MAX], const char *location, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The sentence for a name that is no setting. */
enum err config_error_unknown_name(char error[CONFIG_ERROR_MAX], const char *location,
				   const char *name);
/* True for what other versions know and this one does not: `public_port`. */
bool config_is_reserved(const char *name);
/* Lower case, '-' as '_'; cut at size. */
void config_normalize_name(const char *name, char *out, size_t size);
/* Names of all settings and aliases, ends with NULL. */
const char *const *config_names(void);

#endif
