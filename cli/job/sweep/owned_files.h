/* Creates files and directories for results. As in any download, what root creates belongs to the owner
 * of the directory that it is in. Functions that return a descriptor return -1 with errno set. */
#pragma once

void owned_give_to_owner(int fd, int parent);
/* It must not exist. */
int owned_create_file(int parent, const char *name);
/* Creates it if it does not exist. Follows no link. */
int owned_open_directory(int parent, const char *name);
/* The same, but a new one has the permissions of `model`, if that descriptor is not -1. */
int owned_open_directory_like(int parent, const char *name, int model);
/* Whether anything has that path, even a link that leads nowhere. */
bool name_exists_at(int parent, const char *path);
/* A link is not the same as its target. */
bool is_same_file_at(int a_parent, const char *a_path, int b_parent, const char *b_path);
