/* Doctor's check of a scheduler's HTTPS listener. */
#ifndef CLI_DOCTOR_HTTPS_CHECK_H
#define CLI_DOCTOR_HTTPS_CHECK_H

#include "cli/doctor/internal.h"

/* Reports nothing unless the local node responds and is meant to serve HTTPS. */
void doctor_check_https(struct doctor *d);

#endif
