/* `witan-image sandbox`; see sched/worker/os/sandbox_protocol.h. */
#pragma once

/* The first process exits at once, and its child is the sandbox's init. */
[[noreturn]] void sandbox_init_main(const char *data_dir, char *const *private_paths);
