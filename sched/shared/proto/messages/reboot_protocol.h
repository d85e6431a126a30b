/* The messages that carry a reboot from the director to a worker's launcher.
 *
 *   director --FRAME_REBOOT--> agent --KEEPER_REBOOT--> keeper --LAUNCHER_REBOOT--> launcher
 *            <--FRAME_REBOOT_FAILED--  <--KEEPER_REBOOT_FAILED--  <--REFUSED or FAILED--
 *
 * Success has no message: the director sees another boot id in the worker's ATTACH. It repeats the
 * order until then, always with the same serial, which the launcher accepts only once. */
#pragma once

#include "sched/shared/proto/messages/launch_ticket.h"
#include "sched/shared/proto/messages/worker_protocol.h"

/* Like KEEPER_RLIMITS, these are not of enum keeper_message_type: the keeper's core has no part. */
#define KEEPER_REBOOT        110u
#define KEEPER_REBOOT_FAILED 111u

/* Between the agent and the keeper, and as the `order` of LAUNCHER_REBOOT. */
struct reboot_message {
	uint32_t type; /* KEEPER_REBOOT or KEEPER_REBOOT_FAILED */
	uint64_t serial;
	struct bytes ticket; /* KEEPER_REBOOT */
	char failure[128];   /* KEEPER_REBOOT_FAILED */
};

/* FRAME_REBOOT and FRAME_REBOOT_FAILED. */
struct reboot_frame {
	struct fence fence;
	struct reboot_message message;
};

/* What the ticket of a reboot names. No job's description has the same hash. */
void reboot_digest(uint64_t serial, uint8_t out[LAUNCH_DIGEST_SIZE]);

/* The decoded ticket borrows from `body`. Decoding fails for the keeper's other messages. */
MUST_USE enum err reboot_message_encode(const struct reboot_message *message, struct buffer *out);
MUST_USE enum err reboot_message_decode(struct bytes body, struct reboot_message *out);
MUST_USE enum err reboot_frame_encode(const struct reboot_frame *frame, struct buffer *out);
MUST_USE enum err reboot_frame_decode(struct bytes body, struct reboot_frame *out);
