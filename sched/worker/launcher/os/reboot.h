/* Runs root's reboot_command, for a scheduler's ticket. */
#pragma once

#include "sched/worker/launcher/os/job_start.h"

/* Waits for the command. Returns LAUNCHER_READY unless it is certain that the reboot has failed. */
struct launcher_reply reboot_run(struct job_starter *s, struct bytes order);
