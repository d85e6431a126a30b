/* Creates the file that a backup is written to until it is complete, and deletes those of killed commands. */
#pragma once

#define PARTIAL_BACKUP_SUFFIX ".witan-part-XXXXXX"

/* `path` ends with that suffix, and is changed as by mkstemp(). Returns a descriptor, or -1 with errno
 * set. Keep it open until the file is renamed: that protects it from other backups into the directory. */
int partial_backup_create(char *path);
