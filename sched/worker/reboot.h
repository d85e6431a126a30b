/* Passes the director's order to reboot on to the keeper, and its failure back. */
#pragma once

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/messages/reboot_protocol.h"

struct worker;

/* The last order that was passed on. The director repeats it until the machine has booted. */
struct passed_reboot {
	uint64_t serial;
	char failure[128]; /* "" unless it has failed */
};

/* Handle FRAME_REBOOT. An order that comes while the worker is not idle is ignored. */
void reboot_handle_order(struct worker *w, const struct event *event, bool is_idle,
			 struct outbox *outbox);
/* Returns false if the keeper's message is not about a reboot. */
bool reboot_handle_keeper_message(struct worker *w, struct bytes body, struct outbox *outbox);
