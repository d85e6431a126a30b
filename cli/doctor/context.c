/* Operations on the state that doctor's checks share. */
#include "cli/doctor/internal.h"

#include <stdio.h>

#include "cli/base/agent_dir.h"
#include "cli/client/pages.h"

int doctor_request(struct doctor *d, enum rpc_method method, struct bytes *body)
{
	struct pages pages = {.method = method, .timeout_ms = DOCTOR_TIMEOUT_MS};

	if (method == RPC_WORKERS)
		return pages_read_all(&pages, &d->client, body);
	return client_call(&d->client, method, id_none, RPC_NO_ARGUMENTS, DOCTOR_TIMEOUT_MS, body);
}

void doctor_add_candidate(struct doctor *d, struct addr addr)
{
	for (uint32_t i = 0; i < d->candidate_count; i++)
		if (addr_equal(d->candidates[i], addr))
			return;
	if (d->candidate_count < DOCTOR_CANDIDATES_MAX)
		d->candidates[d->candidate_count++] = addr;
}

struct restart_command doctor_restart_command(const struct doctor *d)
{
	struct restart_command command = {"restart `witan agent`"};

	if (!agent_dir_is_selected(d->config))
		snprintf(command.s, sizeof(command.s), "sudo systemctl restart %s", d->unit);
	return command;
}
