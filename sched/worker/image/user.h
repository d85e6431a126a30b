/* The user that a container's command runs as, and its privileges. */
#pragma once

#include <stdint.h>

struct image_user {
	uint32_t uid, gid;
	char home[256];
};

/* Copy the account files from IMAGE_ROOT in `merged_fd`, so that a lookup needs no overlay. Sets errno
 * on failure. */
bool image_user_save_accounts(int merged_fd, int image_fd);
/* Look up the image's USER[:GROUP] in the image in directory `image_fd`. Reports a failure. */
bool image_user_find(int image_fd, const char *text, struct image_user *out);
/* Whether USER[:GROUP] is root in any image. */
bool image_user_is_root(const char *text);
/* Before exec: give up the capabilities that could change the container's mounts, and as root
 * ignore chown to the ids that it lacks. Reports a failure. */
bool image_user_restrict(void);
