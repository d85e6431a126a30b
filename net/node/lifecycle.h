/* The node's own state machine: startup, leadership tracking and graceful shutdown. */
#pragma once

#include "net/node/internal.h"
#include "net/node/unfinished_jobs.h"

/* Handle a signal, a notification, a wake-up or the completed write of the boot number. */
void lifecycle_step(struct node *n, const struct event *event);
/* Begin a graceful shutdown. A second call while the worker is stopping replaces the options; later
 * calls are ignored. */
void lifecycle_shutdown(struct node *n, const struct shutdown_options *options);
/* Update the role monitor, and request the role if this scheduler is preferred. Call after the
 * store's turn. */
void lifecycle_turn(struct node *n);
uint64_t lifecycle_deadline_us(const struct node *n);
struct unfinished_jobs lifecycle_unfinished_jobs(const struct node *n);
