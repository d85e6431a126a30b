/* Ends a command's holds on output (sched/shared/proto/exec/output_hold.h) when its process ends, for any reason.
 *
 * A worker cannot tell a reader that has gone from one that is slow, stopped or cut off. So the first
 * request with a hold starts a child process, which sleeps until the command has ended, and then ends the
 * holds that are still open. They only lapse if the child is killed too, or cannot reach their worker.
 *
 * The child is in a session of its own, so Ctrl-Z does not stop it. A task uses that to hold output for a
 * command that cannot. */
#pragma once

#include "cli/client/local.h"
#include "sched/shared/proto/messages/output_protocol.h"

/* Call for each request for output. All of a process's clients must lead to the same cluster. */
void open_holds_note_request(const struct client *c, struct id node,
			     const struct output_request *request);
/* The reader has read to the end, with which the worker has ended its hold. */
void open_holds_forget(struct id job, uint64_t reader);

/* Its functions run in the child, on a copy of the command's memory. */
struct open_holds_task {
	void (*run)(void *context, struct client *c); /* about once a second */
	void (*finish)(void *context,
		       struct client *c); /* if the command dies before it ends the task */
	void *context;
	int kept_fd; /* stays open in the child; may be -1 */
};

void open_holds_start_task(const struct client *c, const struct open_holds_task *task);
/* Also ends the task's holds. */
void open_holds_end_task(struct client *c);
