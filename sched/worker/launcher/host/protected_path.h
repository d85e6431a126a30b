/* Tells whether only root can change a file. */
#pragma once

/* Whether `path` and all directories above it are root's, and writable by nobody else. */
bool path_is_protected(const char *path);
