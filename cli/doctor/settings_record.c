/* Splits the record into lines, in place. */
#include "cli/doctor/settings_record.h"

#include <string.h>

#include "core/base/text.h"

enum err settings_record_decode(char *text, struct settings_record *out)
{
	if (text_to_u32(strsep(&text, "\n"), &out->pid) != OK || !text)
		return ERR_USAGE;
	out->path = strsep(&text, "\n");
	out->lines = text;
	return OK;
}

/* Skips unknown names, which a later version may have written. */
enum err settings_record_apply(struct settings_record *record, struct config *config,
			       const char **secret, char error[CONFIG_ERROR_MAX])
{
	enum err err = OK;

	while (err == OK && record->lines) {
		char *value = strsep(&record->lines, "\n");
		const struct setting *setting = config_find(strsep(&value, "="));

		if (!setting || config->origin[setting->id] > ORIGIN_FILE)
			continue;
		if (value)
			err = config_set(config, setting->name, value, ORIGIN_ENVIRONMENT, error);
		else
			*secret = setting->name;
	}
	return err;
}
