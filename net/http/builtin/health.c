/* The health checks for load balancers. They need no token, so they give no reason. */
#include "core/base/limits.h"
#include "core/proto/listing.h"
#include "net/http/builtin/builtin.h"
#include "net/http/builtin/site.h"

#define AGENT_TIMEOUT_MS 2000u

static void respond_unavailable(struct exchange *x)
{
	exchange_fail(x, 503, "unavailable", "unavailable");
}

static bool status_names_director(struct bytes status)
{
	struct listing_cursor cursor;
	struct listing_cell cell;

	if (listing_cursor_init(status, &cursor) != OK)
		return false;
	for (uint32_t i = 0; i < cursor.column_count && listing_cursor_next(&cursor, &cell) == OK;
	     i++)
		if (bytes_equal(unpack_text(&cursor.names, NAME_MAX_LEN), BYTES("director")))
			return cell.kind == CELL_TEXT && cell.text.len > 0;
	return false;
}

static void on_health_status(struct exchange *x, uint32_t tag, const struct rpc_response *response)
{
	(void)tag;
	if (response->code == EXIT_OK)
		exchange_respond_json(x, 200, json_pack("{s:s}", "status", "ok"));
	else
		respond_unavailable(x);
}

static void on_ready_status(struct exchange *x, uint32_t tag, const struct rpc_response *response)
{
	if (status_names_director(response->body))
		on_health_status(x, tag, response);
	else
		respond_unavailable(x);
}

void builtin_healthz(struct exchange *x)
{
	exchange_after(x, AGENT_TIMEOUT_MS, respond_unavailable);
	x->site->privileged_rpc(x, RPC_STATUS, RPC_NO_ARGUMENTS, on_health_status);
}

void builtin_readyz(struct exchange *x)
{
	exchange_after(x, AGENT_TIMEOUT_MS, respond_unavailable);
	x->site->privileged_rpc(x, RPC_STATUS, RPC_NO_ARGUMENTS, on_ready_status);
}
