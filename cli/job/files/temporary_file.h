/* Creates a file without a name, for output that a command cannot print or store yet. */
#pragma once

/* $TMPDIR, or else /var/tmp if that is writable, or else /tmp. */
const char *temporary_file_directory(void);
/* In that directory. Returns its descriptor, or -1. */
int temporary_file_create(void);
