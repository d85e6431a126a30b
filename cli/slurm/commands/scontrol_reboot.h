/* scontrol reboot and cancel_reboot. Each takes the words after its verb. */
#pragma once

#include "cli/slurm/strings.h"

int scontrol_reboot(const struct words *words);
int scontrol_cancel_reboot(const struct words *words);
