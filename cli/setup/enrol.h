/* A new machine's side of enrolment in a secure cluster (net/node/enrolment.h), as a blocking client.
 *
 * The invite's secret goes only to a peer that has proved to be a scheduler of the invite's CA.
 * Functions leave any message in the search's `error`. */
#pragma once

#include "cli/setup/contact.h"
#include "core/proto/credentials.h"
#include "core/proto/enrol_info.h"
#include "core/proto/invite.h"

struct enrol {
	struct contact_search *search;
	bool or_spare; /* for enrol_request(); see struct credentials_request */

	/* Set by enrol_find_scheduler(). */
	struct addr scheduler;
	struct enrol_info info; /* from that scheduler */
	struct addr source;     /* our address as it sees it, or none */
};

/* Search for any member, and follow its referral to a scheduler. */
bool enrol_find_scheduler(struct enrol *e, uint32_t discovery_ms);
/* Get the selected scheduler, at index 0, or one of those that it knows. False after the last. */
bool enrol_scheduler_at(const struct enrol *e, uint32_t index, struct addr *out);
/* Exchange the invite for credentials. Repeating it with the same identity is not another use.
 * Selects the scheduler that grants them. Returns an exit code. */
int enrol_request(struct enrol *e, const struct identity *identity, uint8_t roles,
		  struct credentials *out);
