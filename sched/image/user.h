/* The user that a container's command runs as, and its privileges. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct image_user {
	uint32_t uid, gid;
	char home[256];
};

/* Look up the image's USER[:GROUP] in the image in directory `image_fd`. Reports a failure. */
bool image_user_find(int image_fd, const char *text, struct image_user *out);
/* Make chown succeed without effect, in this process and its descendants. Sets errno on failure. */
bool ignore_chown(void);
/* Before exec: give up the capabilities that could change the container's mounts, and as root ignore chown.
 * Reports a failure. */
bool image_user_restrict(void);
