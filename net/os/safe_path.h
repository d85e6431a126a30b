/* Walking beneath the data directory: never through a symbolic link, never upwards. */
#ifndef NET_OS_SAFE_PATH_H
#define NET_OS_SAFE_PATH_H

#include <stdbool.h>
#include <stdint.h>

/* Directories whose new entries are yet to be synced. */
#define SAFE_PATH_NEW_DIRS_MAX 4u
struct safe_path_new_dirs {
	int parent_fds[SAFE_PATH_NEW_DIRS_MAX];
	uint32_t count;
};

/* Opens the directory that `name` stands in and points `leaf` at its last part. -1 with errno. */
int safe_path_open_parent(int root_fd, const char *name, const char **leaf);
/* The same; missing directories are made (0700) and `made` gathers where: the caller ends with safe_path_sync_new_dirs, last of
 * all syncs, because a journal that has just been written has them all. */
int safe_path_create_parent(int root_fd, const char *name, const char **leaf,
			    struct safe_path_new_dirs *new_dirs);
/* Syncs `made` and forgets it; only forgets it when `sync` is false. -1 with errno. */
int safe_path_sync_new_dirs(struct safe_path_new_dirs *new_dirs, bool sync);
/* Removes a file, or a directory with all in it; what resists is left. A missing one is fine. */
void safe_path_remove(int dir_fd, const char *leaf);
/* The same with all in a directory, which stays. */
void safe_path_clear(int dir_fd, const char *leaf);
/* Removes what a PUT or DROP that was under way left in the data directory and the directories in it. Not deeper: a job's
 * own files stand there; and what a PUT left in an attempt's directory goes with the attempt. */
void safe_path_remove_leftovers(int root_fd);

#endif
