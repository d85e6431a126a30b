/* Locates the helper programs, which are installed next to witan. */
#ifndef NET_OS_HELPER_PATH_H
#define NET_OS_HELPER_PATH_H

#define HELPER_PATH_MAX 400u

/* The path of `name` in the directory of the running program. */
void helper_path(const char *name, char path[HELPER_PATH_MAX]);

#endif
