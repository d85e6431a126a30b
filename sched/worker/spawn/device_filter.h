/* Denies jobs the GPUs that they have not reserved, with BPF programs on their cgroup v2 group.
 *
 * Loading a program needs root, but attaching it to a group that one owns does not (from Linux
 * 5.19, or earlier if unprivileged BPF is enabled). The keeper therefore loads one program for each
 * GPU before it gives up its privileges. */
#pragma once

#include <stdint.h>

/* Call once, at the start. Does nothing without GPUs, or without the privilege. */
void device_filter_load(void);
/* If so, each job needs a new cgroup, because the programs stay attached. */
bool device_filter_is_loaded(void);
/* Bit N of `denied` is the Nth GPU of gpu_detect(). Returns false with errno if the kernel refuses,
 * but true where the keeper cannot filter at all. */
bool device_filter_apply(int cgroup_fd, uint64_t denied);
