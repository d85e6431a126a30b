/* Operations on the state that doctor's checks share. */
#include "cli/doctor/internal.h"

#include <stdio.h>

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

struct remedy_text doctor_restart_command(const struct doctor *d)
{
	struct remedy_text command = {"restart `witan agent`"};

	if (d->starter == STARTER_DEV)
		snprintf(command.s, sizeof(command.s), "restart `witan dev`");
	else if (d->starter == STARTER_UNIT)
		snprintf(command.s, sizeof(command.s), "sudo systemctl restart %s", d->unit);
	return command;
}

struct remedy_text doctor_log_command(const struct doctor *d)
{
	struct remedy_text command = {"the log of `witan agent`"};

	if (d->starter == STARTER_DEV)
		snprintf(command.s, sizeof(command.s),
			 "the file `log` in the node's data directory");
	else if (d->starter == STARTER_UNIT)
		snprintf(command.s, sizeof(command.s), "journalctl -u %s", d->unit);
	return command;
}

const char *doctor_wrong_key_remedy(const struct doctor *d)
{
	if (d->starter == STARTER_DEV)
		return "Start `witan dev` with a new --data_dir";
	return d->starter == STARTER_AGENT
		       ? "On the node with the wrong key: witan agent --key-file FILE"
		       : "On the node with the wrong key: sudo witan join -";
}
