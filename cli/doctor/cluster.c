/* Doctor's report of the cluster: the list of problems, and the director's state. */
#include <stdio.h>
#include <string.h>

#include "cli/client/problem_reader.h"
#include "cli/doctor/internal.h"
#include "cli/format/director_row.h"
#include "cli/format/listing_reader.h"
#include "cli/format/problem_text.h"
#include "core/base/must.h"
#include "core/config/database_config.h"
#include "core/proto/node_columns.h"

#define CHECK_DIRECTOR "director"
#define CHECK_FAILOVER "fail-over"
#define CHECK_HEALTH   "worker's health"
#define CHECK_WORKERS  "workers"

/* A running agent gives its own remedies. */
static const char *remedy_for(const struct doctor *d, const struct problem *problem,
			      char out[PROBLEM_TEXT_MAX])
{
	const char *remedy = NULL;

	if (problem->remedy[0] != '\0')
		return problem_remedy(problem, out);
	if (d->starter == STARTER_DEV)
		remedy = problem_remedy_under_dev(problem->kind);
	else if (d->starter == STARTER_AGENT)
		remedy = problem_remedy_under_agent(problem->kind);
	return remedy ? remedy : problem_remedy(problem, out);
}

static bool is_local(const struct doctor *d, const struct problem *problem)
{
	return !id_is_none(problem->node) && id_equal(problem->node, d->id);
}

/* The checks of this machine have reported these, with remedies that suit its installation. */
static bool is_reported_already(const struct doctor *d, const struct problem *problem)
{
	return is_local(d, problem) && !d->has_other_settings &&
	       (problem->kind == PROBLEM_SELF_TEST_FAILED || problem->kind == PROBLEM_OLD_KEEPER ||
		problem->kind == PROBLEM_CLONED || problem->kind == PROBLEM_ADDRESS_LOST);
}

/* The names of these checks are released. Any other has the name of its kind. */
static const char *check_name(const struct doctor *d, const struct problem *problem)
{
	static const struct {
		const char *here, *elsewhere;
	} names[PROBLEM_KIND_COUNT] = {
		[PROBLEM_VOTER_DOWN] = {CHECK_FAILOVER, CHECK_FAILOVER},
		[PROBLEM_NO_STANDBY] = {CHECK_FAILOVER, CHECK_FAILOVER},
		[PROBLEM_NO_REDUNDANCY] = {CHECK_FAILOVER, CHECK_FAILOVER},
		[PROBLEM_HTTPS_FAILED] = {"https", NULL},
		[PROBLEM_CERTIFICATE_EXPIRING] = {"https", NULL},
		[PROBLEM_UNHEALTHY] = {CHECK_HEALTH, CHECK_WORKERS},
		[PROBLEM_DISK_FULL] = {CHECK_HEALTH, CHECK_WORKERS},
		[PROBLEM_SELF_TEST_FAILED] = {"jobs", CHECK_WORKERS},
		[PROBLEM_SCHEDULER_DOWN] = {CHECK_WORKERS, CHECK_WORKERS},
		[PROBLEM_WORKER_DOWN] = {CHECK_WORKERS, CHECK_WORKERS},
		[PROBLEM_WORKER_DISCONNECTED] = {CHECK_WORKERS, CHECK_WORKERS},
		[PROBLEM_WORKER_INCOMPATIBLE] = {CHECK_WORKERS, CHECK_WORKERS},
		[PROBLEM_WORKER_UNHEALTHY] = {CHECK_HEALTH, CHECK_WORKERS},
	};
	const struct problem_description *kind = problem_describe(problem->kind);
	const char *name =
		is_local(d, problem) ? names[problem->kind].here : names[problem->kind].elsewhere;

	if (kind->level == HEALTH_UNAVAILABLE &&
	    (is_local(d, problem) || kind->scope == PROBLEM_SCOPE_VIEW))
		return CHECK_DIRECTOR;
	return name ? name : kind->name;
}

/* Scripts run doctor on each machine, so an error of another node fails it only if that node is out
 * of service, or its replica is about to be. */
static enum problem_severity severity_here(const struct doctor *d, const struct problem *problem,
					   const struct table *workers)
{
	const struct problem_description *kind = problem_describe(problem->kind);

	if (kind->severity != PROBLEM_SEVERITY_ERROR || kind->scope != PROBLEM_SCOPE_NODE ||
	    is_local(d, problem) || problem->kind == PROBLEM_STORE_RESERVE)
		return kind->severity;
	return doctor_worker_is_unhealthy(workers, problem->node) ? PROBLEM_SEVERITY_ERROR
								  : PROBLEM_SEVERITY_WARNING;
}

static void report_problem(struct doctor *d, const struct problem *problem,
			   enum problem_severity severity, const char *survives)
{
	const struct problem_description *kind = problem_describe(problem->kind);
	const char *check = check_name(d, problem);
	const struct problem_text detail = problem_text_detail(problem);
	char storage[PROBLEM_TEXT_MAX], state[FINDING_MAX];
	const char *remedy = remedy_for(d, problem, storage);

	if (strcmp(check, CHECK_DIRECTOR) == 0)
		snprintf(state, sizeof(state), "%s: %s", kind->name, detail.s);
	else if (problem->kind == PROBLEM_VOTER_DOWN)
		snprintf(state, sizeof(state), "%s: %s; %s", detail.s, problem->subject, survives);
	else if (strcmp(check, CHECK_FAILOVER) == 0)
		snprintf(state, sizeof(state), "%s; %s", detail.s, survives);
	else
		snprintf(state, sizeof(state), "%s: %s", problem->subject, detail.s);
	findings_add_problem(&d->findings, check, problem, severity, state, remedy);
	if (problem->kind == PROBLEM_DATABASE_FAULT && !config_uses_database(d->config) &&
	    strcmp(check, CHECK_DIRECTOR) == 0)
		finding_skipped(&d->findings, "database",
				"give doctor the same store settings as the scheduler");
}

static bool has_check(const struct doctor *d, const struct problem_list *list, const char *check)
{
	for (uint32_t i = 0; i < list->count; i++)
		if (strcmp(check_name(d, &list->items[i]), check) == 0)
			return true;
	return false;
}

/* Without a list of problems from a scheduler, as for a guest, only its condition is known. */
static void add_condition(const struct doctor *d, struct bytes director_status,
			  const struct problem_list *known, struct problem_list *out)
{
	const enum health_condition condition =
		director_status.len > 0 ? director_row_condition(director_status, d->member_count)
					: CONDITION_NO_DIRECTOR;

	if (condition == CONDITION_OK)
		return;
	const enum problem_kind kind = health_problem_kind(condition);

	for (uint32_t i = 0; i < known->count; i++)
		if (known->items[i].kind == kind)
			return;
	problem_add_plain(out, kind, PROBLEM_SUBJECT_CLUSTER);
}

static void report(struct doctor *d, const struct problem_list *list, const struct table *workers,
		   struct bytes status)
{
	char state[32], name[NAME_MAX_LEN + 1], epoch[48], survives[128];
	const bool has_director = status.len > 0 && !has_check(d, list, CHECK_DIRECTOR);

	(void)row_text(status, 0, director_columns[DIRECTOR_STATE].name, state, sizeof(state));
	(void)row_text(status, 0, director_columns[DIRECTOR_NAME].name, name, sizeof(name));
	(void)row_text(status, 0, director_columns[DIRECTOR_EPOCH].name, epoch, sizeof(epoch));
	(void)row_text(status, 0, director_columns[DIRECTOR_FAULT_TOLERANCE].name, survives,
		       sizeof(survives));
	for (uint32_t i = 0; i < list->count; i++)
		if (!is_reported_already(d, &list->items[i]))
			report_problem(d, &list->items[i],
				       severity_here(d, &list->items[i], workers), survives);
	if (has_director)
		finding_ok(&d->findings, CHECK_DIRECTOR, "%s, epoch %s, %s", name, epoch, state);
	if (has_check(d, list, CHECK_FAILOVER))
		return;
	if (has_director)
		finding_ok(&d->findings, CHECK_FAILOVER, "%s", survives);
	else
		finding_skipped(&d->findings, CHECK_FAILOVER, "needs an active director");
}

/* The table is empty without a director. It points into `copy`. */
static struct table read_workers(struct doctor *d, struct buffer *copy)
{
	struct bytes listing;

	if (d->node_responds && d->has_director &&
	    doctor_request(d, RPC_WORKERS, &listing) == EXIT_OK)
		must_ok(buffer_append(copy, listing));
	return table_decode_or_empty(buffer_bytes(copy));
}

void doctor_check_cluster(struct doctor *d)
{
	struct bytes status = buffer_bytes(&d->director_status);
	AUTO_BUFFER listing = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE workers = read_workers(d, &listing);
	AUTO_PROBLEMS known = {0};
	AUTO_PROBLEMS list = {0};
	bool has_schedulers_list = false;

	if (d->node_responds) {
		has_schedulers_list =
			problem_reader_read(&d->client, d->is_scheduler, DOCTOR_TIMEOUT_MS, &known);
		if (doctor_request(d, RPC_DIRECTOR_STATUS, &status) != EXIT_OK)
			status = (struct bytes){0};
	} else if (status.len == 0) {
		finding_skipped(&d->findings, CHECK_DIRECTOR, "no node is reachable");
		return;
	} else {
		problem_add(&list, PROBLEM_UNKNOWN, PROBLEM_SUBJECT_CLUSTER,
			    "only a running node lists its problems");
	}
	for (uint32_t i = 0; i < known.count; i++)
		problem_list_put(&list, &known.items[i]);
	doctor_add_workers(&workers, &known, &list);
	if (!has_schedulers_list || status.len == 0)
		add_condition(d, status, &known, &list);
	problem_list_finish(&list);
	report(d, &list, &workers, status);
}
