/* Parse the default settings only once, because they take much longer to parse than an input. */
#pragma once

#include "core/config/config.h"

static inline const struct config *default_config(void)
{
	static struct config config;
	static bool is_parsed;

	if (!is_parsed)
		config_init(&config);
	is_parsed = true;
	return &config;
}
