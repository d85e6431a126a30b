/* A bounded queue in front of the log output, so that a blocked log cannot block the node.
 *
 * A thread does the writing. O_NONBLOCK would not do: it has no effect on files, and would change
 * stderr for every process that shares it. Entries keep their order, and none is lost until
 * LOG_QUEUE_MAX bytes are waiting. Call all functions from one thread. */
#pragma once

#include "net/os/log_output.h"

/* At exit, a log that accepts no entry for this long counts as blocked. */
#define LOG_QUEUE_STALL_MS 5000u

struct log_queue;

/* See log_output_open() for the arguments. Returns NULL with a message in `error` on failure. */
struct log_queue *log_queue_open(const char *target, bool json, char error[200]);
/* Flush and free the queue. If the log is blocked, the remaining entries are lost. */
void log_queue_close(struct log_queue *queue, uint32_t stall_ms);
/* Wait until the queue is empty. Returns false once no entry has been written for `stall_ms`. */
bool log_queue_flush(struct log_queue *queue, uint32_t stall_ms);
/* Copy an entry into the queue, or drop it if the queue is full. Never waits for the log. */
void log_queue_write(struct log_queue *queue, enum log_level level, uint64_t wall_us,
		     const char *fields, const char *text);
/* Reopen the log file before the next write. On failure the old file stays in use. */
void log_queue_reopen(struct log_queue *queue);
/* The number of entries lost to a full queue or a failed write. */
uint64_t log_queue_dropped(struct log_queue *queue);
/* If the log works again after a loss, return the number of entries lost, once. Otherwise 0. */
uint64_t log_queue_take_gap(struct log_queue *queue);
