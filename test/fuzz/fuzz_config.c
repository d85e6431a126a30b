/* Configuration files: whatever is read ends in a sentence, or in settings that print as they were read. */
#include <string.h>

#include "core/base/must.h"
#include "core/config/config.h"
#include "test/fuzz/default_config.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct config c, again;
	static char value[8448];
	char why[CONFIG_ERROR_MAX] = "";

	static const enum setting_id needed[] = {SETTING_socket, SETTING_COUNT};

	c = *default_config();
	if (config_parse_needed(&c, "f", bytes_of(data, size),
				(struct config_needs){.settings = needed}, why) != OK)
		must(why[0] != '\0');
	why[0] = '\0';
	c = again = *default_config();
	if (config_parse_file(&c, "f", bytes_of(data, size), why) != OK) {
		must(why[0] != '\0');
		return 0;
	}
	if (config_check(&c, why) != OK)
		must(why[0] != '\0');
	for (size_t i = 0; i < SETTING_COUNT; i++) {
		const struct setting *s = config_setting((enum setting_id)i);

		must(config_get(&c, s->name, value, sizeof(value)) == OK);
		if (c.origin[i] == ORIGIN_FILE)
			must(config_set(&again, s->name, value, ORIGIN_FILE, why) == OK);
		must(memcmp((char *)&c + s->offset, (char *)&again + s->offset, s->size) == 0);
	}
	return 0;
}
