/* Whether systemd-logind removes an account's shared memory, semaphores and message queues after its
 * last logout. It does not know that a job still uses them. System accounts are exempt. */
#pragma once

/* Returns a warning with its remedy, or NULL if logind keeps them or is absent. The next call
 * overwrites it. */
const char *logind_ipc_warning(void);
