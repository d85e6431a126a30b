/* Knows where the live schedulers serve HTTPS, for witan-http to tell clients or to relay to.
 *
 * Gossip names the schedulers, but node info cannot be extended, so each is asked for its
 * https_status. Only a node that serves or relays HTTPS asks. */
#pragma once

#include "core/machine/event.h"
#include "core/proto/https_status.h"

struct node;

struct https_directory_entry {
	struct id node;
	uint64_t boot;
	struct https_scheduler https; /* without an address unless it serves */
	uint64_t ask_us;
	uint32_t retry_ms;
};

struct https_directory {
	struct https_schedulers *published;                         /* the driver's; may be NULL */
	struct https_directory_entry entries[HTTPS_SCHEDULERS_MAX]; /* sorted by id */
	uint32_t count;
	uint64_t scanned_revision, next_scan_us;
	uint64_t recorded_key_id; /* what this boot has written to HTTPS_RELAY_FILE */
	uint16_t recorded_port;
};

void https_directory_turn(struct node *n);
uint64_t https_directory_deadline_us(const struct node *n);
/* Call for each RPC_HTTPS_STATUS that this node gets. */
void https_directory_note_request(struct node *n, const struct event *event,
				  struct bytes arguments);
/* Returns false if the FRAME_RESPONSE is for another module. */
bool https_directory_take_response(struct node *n, const struct event *event);
