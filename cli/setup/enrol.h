/* A new machine's side of enrolment in a secure cluster (net/node/enrolment.h), as a blocking client.
 *
 * The invite's secret goes only to a peer that has proved to be a scheduler of the invite's CA.
 * Functions return an exit code, and leave any message in `error`. */
#pragma once

#include "cli/client/remote.h"
#include "core/config/config.h"
#include "core/proto/credentials.h"
#include "core/proto/enrol_info.h"
#include "core/proto/invite.h"

struct enrol {
	const struct config *config;
	const struct invite *invite;
	struct addr local_addr;

	/* Set by enrol_find_scheduler(). */
	struct addr scheduler;
	struct enrol_info info; /* from that scheduler */
	bool used_discovery;    /* the invite's addresses did not lead to it */

	char error[LOG_LINE_MAX];
	struct addr failed_addr;           /* if the error is a failed connection */
	enum connect_result failed_result; /* otherwise CONNECT_OK */
};

/* Try the invite's addresses, then the configured discovery methods. */
int enrol_find_scheduler(struct enrol *e);
/* Exchange the invite for credentials. Repeating it with the same identity is not another use. */
int enrol_request(struct enrol *e, const struct identity *identity, uint8_t roles,
		  struct credentials *out);
