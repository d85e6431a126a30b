/* The timing, request and result of health checks. */
#include "sched/worker/health_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/fetch.h"

/* The least time between runs while jobs keep failing. */
#define AFTER_FAILURE_US (2 * SECOND_US)
#define LOCK_FILE        "health_check.lock"

void health_check_init(struct health_check *check, const struct health_check_config *config)
{
	*check = (struct health_check){0};
	health_check_configure(check, config);
	if (check->command)
		snprintf(check->problem, sizeof(check->problem),
			 "waiting for its first health check");
}

void health_check_fini(struct health_check *check)
{
	free(check->command);
	check->command = NULL;
}

void health_check_configure(struct health_check *check, const struct health_check_config *config)
{
	check->interval_s = config->interval_s;
	check->timeout_s = config->timeout_s;
	if (!config->command || config->command[0] == '\0') {
		health_check_fini(check);
		check->problem[0] = '\0';
		return;
	}
	health_check_request(check);
	if (check->command && strcmp(check->command, config->command) == 0)
		return;
	free(check->command);
	check->command = must_strdup(config->command);
	check->is_stale = true;
}

void health_check_request(struct health_check *check)
{
	check->is_requested = true;
}

uint64_t health_check_deadline_us(const struct health_check *check)
{
	const uint64_t interval_us = check->interval_s * SECOND_US;

	if (!check->command || check->token != 0)
		return UINT64_MAX;
	if (check->is_requested)
		return 0;
	return check->ended_us +
	       (check->job_failed ? min_u64(AFTER_FAILURE_US, interval_us) : interval_us);
}

void health_check_turn(struct health_check *check, const char *node_name, const char *data_dir,
		       uint64_t now_us, struct outbox *outbox)
{
	char environment[1024], lock[1024];

	if (now_us < health_check_deadline_us(check))
		return;
	snprintf(environment, sizeof(environment), "WITAN_NODE_NAME=%s\nWITAN_DATA_DIR=%s\n",
		 node_name, data_dir);
	snprintf(lock, sizeof(lock), "%s/" LOCK_FILE, data_dir);
	struct fetch_request request =
		fetch_request_make("CHECK", check->command, check->timeout_s * 1000);

	request.headers = environment;
	request.file = lock;
	fetch_request_add_path(&request, "line");
	check->token = ++check->last_token;
	check->is_stale = false;
	check->is_requested = false;
	check->job_failed = false;
	outbox_fetch(outbox, check->token, OUTBOX_ENCODE(outbox, fetch_request_encode, &request));
}

uint32_t health_check_describe(const char *name, struct bytes body, char out[SELF_TEST_DETAIL_MAX])
{
	struct fetch_response response = {0};
	struct fetch_value line;

	if (fetch_response_decode(body, &response) != OK)
		snprintf(out, SELF_TEST_DETAIL_MAX, "%s: cannot decode the response of witan-fetch",
			 name);
	else if (response.err != OK)
		snprintf(out, SELF_TEST_DETAIL_MAX, "%s: %.*s", name, BYTES_ARG(response.error));
	else if (response.status == 0)
		out[0] = '\0';
	else if (fetch_response_next(&response, &line) && line.text.len > 0)
		snprintf(out, SELF_TEST_DETAIL_MAX, "%s: %.*s", name, BYTES_ARG(line.text));
	else
		snprintf(out, SELF_TEST_DETAIL_MAX, "%s: ended with code %u", name,
			 response.status);
	text_sanitize(out, false);
	return response.status;
}

void health_check_handle_result(struct health_check *check, const struct event *event,
				struct outbox *outbox)
{
	char problem[SELF_TEST_DETAIL_MAX];

	if (check->token == 0 || event->fetched.token != check->token)
		return;
	check->token = 0;
	check->ended_us = event->now_us;
	if (!check->command || check->is_stale)
		return;
	(void)health_check_describe("health check", event->fetched.body, problem);
	if (strcmp(problem, check->problem) == 0)
		return;
	snprintf(check->problem, sizeof(check->problem), "%s", problem);
	if (problem[0] != '\0')
		outbox_log(outbox, LOG_LEVEL_WARN, "worker is unhealthy: why=\"%s\"", problem);
	else
		outbox_log(outbox, LOG_LEVEL_INFO, "health check passed");
}
