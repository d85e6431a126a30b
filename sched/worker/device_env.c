/* Formats the variables for assigned resources. */
#include "sched/worker/device_env.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* Returns 1, the number of variables. */
static uint32_t encode_variable(struct pack *p, const char *prefix, const char *name,
				const char *value)
{
	char text[64 + sizeof(struct device_list_text)];

	snprintf(text, sizeof(text), "%s%s%s%s", prefix, name, name[0] ? "=" : "", value);
	for (char *c = text; *c; c++)
		*c = (char)toupper((unsigned char)*c);
	if (p)
		pack_str(p, text);
	return 1;
}

uint32_t device_env_encode(struct pack *p, const struct resource_set *assigned)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < assigned->count; i++) {
		const struct resource *item = &assigned->items[i];
		const struct device_list_text devices = device_list_text(item->devices);
		char units[16];

		snprintf(units, sizeof(units), "%u", item->count);
		count += encode_variable(p, "WITAN_RESOURCE_", item->name, units);
		if (item->devices)
			count += encode_variable(p, "WITAN_DEVICES_", item->name, devices.s);
		if (strcmp(item->name, RESOURCE_GPU) == 0)
			count += encode_variable(p, GPU_VARIABLE, "", devices.s);
	}
	return count;
}
