/* Director API for rolling reboots: RPC_REBOOT and RPC_REBOOTS. */
#pragma once

#include "core/proto/column.h"
#include "sched/shared/job/records/worker_reboot.h"

#define REBOOT_NODES_MAX         4096u
#define REBOOT_TIMEOUT_DEFAULT_S 900u
#define REBOOT_TIMEOUT_MAX_S     86400u

/* Wire format. */
enum reboot_action {
	REBOOT_ACTION_START,
	REBOOT_ACTION_CANCEL,
	REBOOT_ACTION_RESUME,
	REBOOT_ACTION_COUNT,
};

struct reboot_request {
	enum reboot_action action;
	struct id id;       /* chosen by the client, to find its workers in the listing */
	struct bytes nodes; /* a msgpack array of names or id prefixes; if it is empty, all */
	bool skips;         /* leave out the workers that cannot be rebooted, instead of refusing */
	struct reboot_options options; /* only for REBOOT_ACTION_START */
};

MUST_USE enum err reboot_nodes_encode(const char *const *names, uint32_t count, struct buffer *out);
MUST_USE enum err reboot_request_encode(const struct reboot_request *request, struct buffer *out);
/* `nodes` borrows from `body`. */
MUST_USE enum err reboot_request_decode(struct bytes body, struct reboot_request *out);

/* clang-format off */

/* RPC_REBOOTS: the latest reboot of each worker that has had one. */
#define REBOOT_COLUMNS(X) \
	X(REBOOT_COLUMN_NAME, TEXT, "NAME", IN_TABLE, \
	  API("name", "The worker's name", .required = true)) \
	X(REBOOT_COLUMN_ID, TEXT, "ID", IN_WIDE, API("id", "Its node id", .required = true)) \
	X(REBOOT_COLUMN_STATE, TEXT, "STATE", IN_TABLE, \
	  API("state", "queued, draining, restarting, done, failed, stopped or cancelled", \
	      .required = true)) \
	X(REBOOT_COLUMN_SINCE, TIME, "SINCE", IN_TABLE, \
	  API("since", "When it entered that state", .required = true)) \
	X(REBOOT_COLUMN_REASON, TEXT, "REASON", IN_TABLE, API("reason", "As the admin gave it")) \
	X(REBOOT_COLUMN_DETAIL, TEXT, "DETAIL", IN_TABLE, \
	  API("detail", "What it waits for, or why it has failed")) \
	X(REBOOT_COLUMN_REQUEST, TEXT, "REQUEST", IN_CLIENT, NO_API)

/* clang-format on */

enum reboot_column { REBOOT_COLUMNS(COLUMN_ENUM) };
extern const struct column reboot_columns[];
extern const struct column_view reboot_view;
