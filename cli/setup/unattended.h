/* Enrolment of a starting agent from its invite_file. */
#pragma once

#include "core/config/config.h"
#include "core/proto/identity.h"
#include "net/os/log_queue.h"

/* Obtain credentials, or the shared key, and write them to `data_dir`. Waits for the file and for the cluster without a
 * time limit; a stop signal meanwhile exits the process. Prints any error and returns the exit
 * code. */
int unattended_enrol(const struct config *config, const char *data_dir,
		     const struct identity *identity, struct addr local_addr,
		     struct log_queue *log);
/* If no discovery method has been chosen, make the addresses in the invite_file the seeds. */
void unattended_default_seeds(struct config *config);
