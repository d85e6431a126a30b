/* Path operations confined to the data directory. Symbolic links are never followed. Callers must
 * pass names without ".." components (see data_dir_name_is_valid()). */
#pragma once

#include <stdint.h>

/* The parents of newly created directories, which still need an fsync. */
#define SAFE_PATH_NEW_DIRS_MAX 4u
struct safe_path_new_dirs {
	int parent_fds[SAFE_PATH_NEW_DIRS_MAX];
	uint32_t count;
};

/* Open the directory that contains `name`, and point `leaf` at the last component. Returns a
 * descriptor for the caller to close, or -1 with errno set. */
int safe_path_open_parent(int root_fd, const char *name, const char **leaf);
/* Like safe_path_open_parent(), but create missing directories (0700). On success the caller must
 * finish with safe_path_sync_new_dirs(). Do that after all other syncs: by then the file system's
 * journal has usually committed the directories. */
int safe_path_create_parent(int root_fd, const char *name, const char **leaf,
			    struct safe_path_new_dirs *new_dirs);
/* Close the recorded directories, syncing them first if `sync`. Returns 0, or -1 with errno set. */
int safe_path_sync_new_dirs(struct safe_path_new_dirs *new_dirs, bool sync);
/* Remove the temporary files of interrupted puts and removes from the root and its immediate
 * subdirectories. Deeper levels hold jobs' own files, and leftovers there are removed with their
 * attempt. */
void safe_path_remove_leftovers(int root_fd);
