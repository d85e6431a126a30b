/* Frames with descriptors on the blocking socket between the keeper and the launcher. */
#pragma once

#include "sched/shared/proto/messages/launcher_protocol.h"

/* All return false, with errno, on failure. The connection is then unusable. */

/* `fds` is NULL, or indexed by enum launcher_fd with -1 for none. Sets request->fd_mask. */
bool launcher_send_request(int fd, struct launcher_request *request, const int *fds);
/* `out` borrows from `storage`. The caller closes `fds`; after a failure, by exiting. With
 * EMFILE, the descriptors did not arrive: the request is dropped, and the connection stays usable. */
bool launcher_receive_request(int fd, struct buffer *storage, struct launcher_request *out,
			      int fds[LAUNCHER_FD_COUNT]);
bool launcher_send_reply(int fd, const struct launcher_reply *reply);
bool launcher_receive_reply(int fd, struct launcher_reply *out);
