/* Detects whether this process is the main one of a container. */
#pragma once

/* Whether every process that this one starts is killed when it exits. */
bool container_ends_with_this_process(void);
