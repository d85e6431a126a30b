/* Creates a file without a name, for output that a command cannot print or store yet. */
#pragma once

/* In $TMPDIR, or else in /var/tmp or /tmp. Returns its descriptor, or -1. */
int temporary_file_create(void);
