/* `scontrol create`, `update` and `delete`, for maintenance reservations. */
#pragma once

#include "cli/slurm/strings.h"

/* Whether the words after the verb are about a reservation. */
bool scontrol_names_reservation(const struct words *settings);

/* These return the exit code. */
int scontrol_create_reservation(const struct words *settings);
int scontrol_update_reservation(const struct words *settings);
int scontrol_delete_reservation(const struct words *settings);
