/* Prints the output of an array's elements in the order of their positions, although it arrives in any
 * order, and faster than it is read. What cannot be printed at once waits in a temporary file.
 *
 * The head is the first element whose output has not arrived in full. If the file has no room, the
 * head's writes wait for the reader, and another element's fail. */
#pragma once

#include <signal.h>

#include "cli/job/follow/printer.h"

struct segment_table;

struct ordered_output {
	const volatile sig_atomic_t *interrupted;
	struct printer printer; /* once that is closed, nothing more is accepted */
	bool may_block[STREAM_COUNT];
	uint32_t head;
	uint64_t head_backlog; /* bytes that have been kept for a head since all were printed */

	int fd; /* -1 if there is no file */
	uint64_t file_size, held_size;
	struct segment_table *table; /* shared with child processes */
	uint32_t segments_max;
};

struct element_writer;

struct element_stream {
	struct element_writer *writer;
	uint32_t stream;
};

/* Takes one element's output. It must not move while it is open. */
struct element_writer {
	FILE *files[STREAM_COUNT];
	bool has_failed;

	struct ordered_output *out;
	uint32_t position;
	struct element_stream streams[STREAM_COUNT];
};

/* Whether a write can wait for a reader. After poll(), one of PIPE_BUF bytes does not. */
bool ordered_output_may_block(int fd);

void ordered_output_init(struct ordered_output *o, const volatile sig_atomic_t *interrupted);
void ordered_output_fini(struct ordered_output *o);

/* Whether all of that element's output has arrived. */
bool ordered_output_has(const struct ordered_output *o, uint32_t position);
/* Whether the file could take this much more. */
bool ordered_output_has_room(struct ordered_output *o, uint64_t size);
/* No more will arrive for the elements before this one. */
void ordered_output_skip_to(struct ordered_output *o, uint32_t position);

/* An element that has not succeeded can be retried while its output waits. The head stops at such an
 * element until it is settled. */
void ordered_output_mark_provisional(struct ordered_output *o, uint32_t position, uint32_t attempt);
/* With `only_due`, those that wait for no other element's output. Returns their number. */
uint32_t ordered_output_list_provisional(const struct ordered_output *o, bool only_due,
					 uint32_t *positions, uint32_t count_max);
/* Drops the element's output, unless it is that of this attempt. */
void ordered_output_settle(struct ordered_output *o, uint32_t position, uint32_t ended_attempt);
#define ATTEMPT_UNKNOWN   UINT32_MAX /* it has left the history, so keep the output */
#define ATTEMPT_NOT_ENDED (UINT32_MAX - 1)

/* The element must not have arrived, and have no other writer. */
void element_writer_open(struct element_writer *w, struct ordered_output *o, uint32_t position);
/* Unless it is complete and has not failed, what an element behind the head has written is dropped. */
void element_writer_close(struct element_writer *w, bool is_complete);

/* Whether some output waits only for the reader. */
bool ordered_output_has_backlog(const struct ordered_output *o);
/* Prints the backlog until the monotonic deadline, or until `wake_fd` is readable, which may be -1. */
void ordered_output_print(struct ordered_output *o, int64_t deadline_ms, int wake_fd);
/* Prints all of the backlog, unless the user interrupts. */
void ordered_output_drain(struct ordered_output *o);

/* For the child of a command that has died, perhaps during a change. It may then use the next two. */
void ordered_output_recover(struct ordered_output *o);
/* These two are for a command that prints no more. */
bool ordered_output_holds_any(const struct ordered_output *o);
typedef bool ordered_output_sink(void *context, uint32_t position, uint32_t stream,
				 struct bytes data);
/* Passes on all that has not been printed, in order. Returns false if a read or the sink fails. */
MUST_USE bool ordered_output_take_rest(struct ordered_output *o, ordered_output_sink *sink,
				       void *context);
