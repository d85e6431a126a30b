/* Reads the director's listing of the workers, which is current even where the list of problems has
 * a gap, as on a scheduler that a worker cannot reach. */
#include "cli/doctor/internal.h"
#include "cli/format/worker_row.h"
#include "core/proto/status_values.h"

static struct id worker_id(const struct table *workers, uint32_t row)
{
	return column_read_id(workers, row, &worker_columns[WORKER_ID]);
}

bool doctor_worker_is_unhealthy(const struct table *workers, struct id id)
{
	for (uint32_t row = 0; row < workers->row_count; row++)
		if (worker_row_has_status(workers, row, WORKER_STATUS_UNHEALTHY) &&
		    id_equal(worker_id(workers, row), id))
			return true;
	return false;
}

/* A worker that was shut down or disabled may be absent. */
static bool find_problem(const struct table *workers, uint32_t row, enum problem_kind *kind)
{
	const struct bytes gossip =
		column_read(workers, row, &worker_columns[WORKER_GOSSIP_STATE]).text;
	const bool is_enabled =
		column_read(workers, row, &worker_columns[WORKER_ENABLED]).number != 0;

	if (worker_row_has_status(workers, row, WORKER_STATUS_UNHEALTHY))
		*kind = PROBLEM_WORKER_UNHEALTHY;
	else if (!is_enabled || bytes_equal(gossip, BYTES(MEMBER_TEXT_LEFT)))
		return false;
	else if (bytes_equal(gossip, BYTES(MEMBER_TEXT_DEAD)))
		*kind = PROBLEM_WORKER_DOWN;
	else if (worker_row_has_status(workers, row, WORKER_STATUS_DISCONNECTED))
		*kind = PROBLEM_WORKER_DISCONNECTED;
	else if (worker_row_has_status(workers, row, WORKER_STATUS_INCOMPATIBLE))
		*kind = PROBLEM_WORKER_INCOMPATIBLE;
	else
		return false;
	return true;
}

/* An unhealthy worker reports the cause itself; the schedulers find the other states. */
static bool is_listed(const struct problem_list *list, enum problem_kind wanted, struct id id)
{
	for (uint32_t i = 0; i < list->count; i++) {
		const struct problem_description *kind = problem_describe(list->items[i].kind);

		if (id_equal(list->items[i].node, id) && kind->severity <= PROBLEM_SEVERITY_ERROR &&
		    (kind->scope != PROBLEM_SCOPE_NODE || wanted == PROBLEM_WORKER_UNHEALTHY))
			return true;
	}
	return false;
}

static bool has_gap(const struct problem_list *list)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (list->items[i].kind == PROBLEM_UNKNOWN)
			return true;
	return false;
}

void doctor_add_workers(const struct table *workers, const struct problem_list *known,
			struct problem_list *out)
{
	const bool is_complete = !has_gap(known);
	char name[NAME_MAX_LEN + 1], reason[PROBLEM_TEXT_MAX];
	enum problem_kind kind;

	for (uint32_t row = 0; row < workers->row_count; row++) {
		const struct id id = worker_id(workers, row);

		/* A worker's own report takes a few seconds to arrive. */
		if (!find_problem(workers, row, &kind) ||
		    (is_complete && kind != PROBLEM_WORKER_UNHEALTHY) || is_listed(known, kind, id))
			continue;
		table_text(workers, row, worker_columns[WORKER_NAME].name, name, sizeof(name));
		table_text(workers, row, worker_columns[WORKER_REASON].name, reason,
			   sizeof(reason));
		if (kind == PROBLEM_WORKER_UNHEALTHY || kind == PROBLEM_WORKER_INCOMPATIBLE)
			problem_add(out, kind, name, "%s", reason)->node = id;
		else
			problem_add_plain(out, kind, name)->node = id;
	}
}
