/* Schedules the operator's `health_check` command, and keeps its latest result.
 *
 * witan-fetch runs it (CHECK in core/proto/fetch.h), so a check that hangs or floods its output
 * cannot affect the agent. */
#pragma once

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "sched/shared/proto/messages/self_test.h"

struct health_check_config {
	const char *command; /* NULL or "": none */
	uint32_t interval_s, timeout_s;
};

/* Zeroed, it has no command. */
struct health_check {
	char *command; /* owned; NULL if there is none */
	uint32_t interval_s, timeout_s;
	uint64_t token; /* of the run in progress; 0: none */
	uint64_t last_token;
	uint64_t ended_us;                  /* of the last run */
	bool is_stale;                      /* the command has changed since the last run started */
	bool is_requested;                  /* likewise, a run has been asked for */
	bool job_failed;                    /* since the last run started */
	char problem[SELF_TEST_DETAIL_MAX]; /* "" while the worker is healthy */
};

/* The worker counts as unhealthy until the first run has passed. */
void health_check_init(struct health_check *check, const struct health_check_config *config);
void health_check_fini(struct health_check *check);
/* The command runs at once, even if it is the same. The previous result stands until then. */
void health_check_configure(struct health_check *check, const struct health_check_config *config);
/* Run the check now, or as soon as the run in progress has ended. */
void health_check_request(struct health_check *check);
/* Start a run if one is due. */
void health_check_turn(struct health_check *check, const char *node_name, const char *data_dir,
		       uint64_t now_us, struct outbox *outbox);
uint64_t health_check_deadline_us(const struct health_check *check);
/* Word the response to a CHECK or a HOOK as "NAME: cause", or "" if the command has succeeded.
 * Returns its exit code, if it has one. */
uint32_t health_check_describe(const char *name, struct bytes body, char out[SELF_TEST_DETAIL_MAX]);
/* Handle EVENT_FETCHED. */
void health_check_handle_result(struct health_check *check, const struct event *event,
				struct outbox *outbox);
