/* Finds the host's CA bundle, for a libcurl that was built without a default. */
#pragma once

/* Return the bundle's path. If the host has none, return Debian's, for use in an error message. */
const char *system_ca_file(void);
