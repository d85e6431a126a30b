/* Starts under way. Who starts a process stands still until that has called exec. Here threads do, and not the keeper: so several
 * begin at one time, and a program on a server that does not answer holds up neither leases nor other jobs.
 *
 * Four threads are as quick as more. Another one is begun only when none of those has come back for a while; and all live as long as
 * we do, for with them their children would die. */
#ifndef SCHED_KEEPER_OS_SPAWN_POOL_H
#define SCHED_KEEPER_OS_SPAWN_POOL_H

#include <stdbool.h>

#include "sched/keeper/os/exec.h"

struct starts;

/* `launcher` is borrowed. */
struct starts *starts_open(struct launcher *launcher);
/* When none is under way. */
void starts_close(struct starts *s);

/* Begins now or when a thread is free. `with` comes back with the result. The names of its files must stay until then; the rest
 * of `spawn` is copied. */
void starts_begin(struct starts *s, const struct spawn *spawn, void *with, uint64_t now_us);
/* The result of one; false when there is none (for now). */
bool starts_next(struct starts *s, uint64_t now_us, struct launched *out, void **with);
/* When to ask for that again, in milliseconds; -1: none is under way. */
int starts_look_ms(const struct starts *s, uint64_t now_us);
/* This child of ours is one of those under way. */
bool starts_have(const struct starts *s, int32_t pid);

#endif
