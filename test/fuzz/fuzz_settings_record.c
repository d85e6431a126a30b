/* The record of a node's settings. A refusal has a message, and doctor's own flags stay. */
#include <stdlib.h>
#include <string.h>

#include "cli/doctor/settings_record.h"
#include "core/base/must.h"
#include "test/fuzz/default_config.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct config config;
	char *text = must_calloc(1, size + 1);
	char error[CONFIG_ERROR_MAX] = "";
	const char *secret = NULL;
	struct settings_record record;

	if (size > 0)
		memcpy(text, data, size);
	config = *default_config();
	must_ok(config_set(&config, "name", "own", ORIGIN_FLAG, error));
	if (settings_record_decode(text, &record) == OK &&
	    (settings_record_apply(&record, &config, &secret, error) != OK ||
	     config_check(&config, error) != OK))
		must(error[0] != '\0');
	must(strcmp(config.name, "own") == 0);
	must(!secret || config_find(secret));
	free(text);
	return 0;
}
