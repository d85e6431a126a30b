/* Builds a launch order. */
#include "sched/worker/launch_order.h"

#include <stdio.h>

#include "core/base/must.h"
#include "sched/proto/launcher_protocol.h"

void launch_order_apply(const struct job_host *host, const struct assignment *assignment,
			struct epoch epoch, struct keeper_message *spawn, struct buffer *storage)
{
	struct launch_order order = {.ticket = assignment->ticket,
				     .epoch = epoch,
				     .has_gpus = host->has_gpus,
				     .image_cache_max = host->image_cache_max};
	AUTO_BUFFER description = BUFFER_INIT(KEEPER_FRAME_MAX);

	if (assignment->ticket.len == 0)
		return;
	snprintf(order.node_name, sizeof(order.node_name), "%s", host->name);
	must_ok(launch_description_encode(assignment, &description));
	order.description = buffer_bytes(&description);
	buffer_clear(storage);
	must_ok(launch_order_encode(&order, storage));
	spawn->spawn.launch_order = buffer_bytes(storage);
	/* A keeper that ignored the order could not execute this. */
	spawn->spawn.argv = BYTES("\x91\xa1/");
	spawn->spawn.env = BYTES("\x90");
	spawn->spawn.user = "";
	spawn->spawn.options.secrets = (struct bytes){0};
}
