/* Keeps a job's variables for the dynamic loader, such as LD_PRELOAD, from acting on witan's helpers.
 * They pass through the helpers under reserved names, which later releases must still restore. */
#pragma once

/* The entry under its reserved name, which the caller frees; NULL if it is not for the loader. */
char *loader_variable_defer(const char *entry);
/* Give them their own names in this process, unless `next`, which it executes, is a helper. */
void loader_variables_restore(const char *next);
