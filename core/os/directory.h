/* Opens a directory without following a symbolic link at `name`. Failures set errno. */
#pragma once

#include <dirent.h>

int directory_open(int parent, const char *name);
DIR *directory_list(int parent, const char *name);
