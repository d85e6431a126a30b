/* Exec provider. Its context is the command string, which witan-fetch runs. */
#include "discovery/exec.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text_value.h"
#include "core/config/host_spec.h"
#include "core/proto/node_info.h"
#include "discovery/poller.h"

#define RUN_TIMEOUT_MS 30000u

static void begin_poll(void *context, struct poller *poller)
{
	struct fetch_request request = fetch_request_make("RUN", context, RUN_TIMEOUT_MS);

	fetch_request_add_path(&request, "line");
	poller_request(poller, &request);
}

static void handle_response(void *context, struct poller *poller, struct fetch_response *response)
{
	struct fetch_value line;
	bool warned = false;

	if (response->err != OK) {
		poller_fail_response(poller, context, response);
		return;
	}
	while (fetch_response_next(response, &line)) {
		struct bytes rest = host_list_line(line.text), item;

		while (text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &item)) {
			if (poller_add_address(poller, item, ROLE_SCHEDULER | ROLE_WORKER) ||
			    warned)
				continue;
			warned = true; /* report only the first invalid line */
			poller_mark_incomplete(poller, "\"%.*s\" is not an IP address",
					       (int)(line.text.len < 64 ? line.text.len : 64),
					       (const char *)line.text.data);
		}
	}
	poller_finish(poller);
}

static const struct provider_ops ops = {"exec", begin_poll, handle_response, free};

struct discovery_provider exec_provider_open(const char *command)
{
	char *copy = must_strdup(command);

	return (struct discovery_provider){&ops, copy, copy};
}
