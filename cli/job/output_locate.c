/* Searches all workers for an attempt's output. */
#include "cli/job/output_locate.h"

#include <stdlib.h>

#include "cli/base/clock.h"
#include "cli/client/arguments.h"
#include "cli/client/pages.h"
#include "cli/format/worker_row.h"
#include "core/base/must.h"
#include "sched/proto/output_protocol.h"

#define LOCATE_TIMEOUT_MS 3000

struct probe {
	struct id worker;
	uint64_t request_id;
};

/* Send a zero-length read to every connected worker. Returns the number of probes sent. */
static uint32_t probe_workers(struct client *c, const struct table *table, struct attempt attempt,
			      struct probe *probes)
{
	const struct output_request request = {.attempt = attempt};
	const struct bytes arguments = ARGUMENTS(output_request_encode, &request);
	uint32_t count = 0;

	for (uint32_t row = 0; row < table->row_count; row++) {
		struct probe *probe = &probes[count];

		probe->worker = column_read_id(table, row, &worker_columns[WORKER_ID]);
		if (id_is_none(probe->worker) ||
		    worker_row_has_status(table, row, WORKER_STATUS_DISCONNECTED))
			continue;
		probe->request_id = client_send(c, RPC_OUTPUT, probe->worker, arguments);
		count += probe->request_id != 0;
	}
	return count;
}

static bool wait_for_hit(struct client *c, struct probe *probes, uint32_t count, struct id *worker)
{
	const int64_t deadline_ms = monotonic_ms() + LOCATE_TIMEOUT_MS;
	struct rpc_response response;
	uint64_t request_id;

	for (uint32_t pending = count; pending > 0 && c->fd >= 0 && monotonic_ms() < deadline_ms;) {
		if (!client_receive(c, timeout_until(deadline_ms), &request_id, &response))
			continue;
		for (uint32_t i = 0; i < count; i++) {
			if (probes[i].request_id != request_id)
				continue;
			pending--;
			*worker = probes[i].worker;
			if (response.code == EXIT_OK)
				return true;
		}
	}
	return false;
}

bool output_locate(struct client *c, struct attempt attempt, struct id *worker)
{
	struct bytes body;
	AUTO_TABLE table = {0};
	struct pages pages = {.method = RPC_WORKERS, .timeout_ms = LOCATE_TIMEOUT_MS};

	if (pages_read_all(&pages, c, &body) != EXIT_OK || table_decode(body, &table) != OK)
		return false;
	struct probe *probes = must_calloc(table.row_count + 1, sizeof(*probes));
	uint32_t count = probe_workers(c, &table, attempt, probes);
	bool found = wait_for_hit(c, probes, count, worker);
	free(probes);
	return found;
}
