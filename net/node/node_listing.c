/* The getters of the status and replica listings. */
#include "net/node/node_listing.h"

#include <inttypes.h>

#include "core/config/job_rlimits.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"
#include "gossip/swim.h"
#include "net/node/generation_check.h"
#include "net/node/health.h"
#include "net/node/internal.h"
#include "net/node/routing.h"
#include "sched/director/director.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/state/schema_version.h"
#include "sched/store/embedded/embedded.h"
#include "sched/worker/worker.h"

struct status_row {
	const struct node *node;
	struct worker_health worker;
	const struct problem_description *health;
};

static const char *director_name(const struct node *n)
{
	const struct node_info *info =
		swim_node_info(n->views[VIEW_ALL], routing_director_peer(n).id);
	const bool lacks_quorum = n->lifecycle.role.state == ROLE_NO_QUORUM ||
				  n->lifecycle.role.state == ROLE_LOSS_UNCONFIRMED;

	return info && !lacks_quorum ? info->name : "";
}

/* A worker stays ready during a failover, so that a rollout need not wait for the election. */
static bool is_ready(const struct node *n, const struct worker_health *worker)
{
	if (node_is_member_only(n))
		return n->lifecycle.joined;
	if (n->views[VIEW_SCHEDULERS])
		return !id_is_none(routing_director_id(n));
	return worker->registered && worker->has_keeper &&
	       worker->self_test.result != SELF_TEST_FAILED && worker->problem[0] == '\0';
}

static bool lacks_keeper(const struct worker_health *worker)
{
	return worker->keeper_problem != NULL && worker->keeper_problem[0] != '\0';
}

static struct listing_cell limits_cell(struct buffer *scratch, uint32_t capabilities)
{
	return cell_format(scratch, "%s%s%s", capabilities & EXEC_CAP_MEMORY ? "memory" : "",
			   capabilities & EXEC_CAP_CPU ? ",cpu" : "",
			   capabilities & EXEC_CAP_PROCESSES ? ",processes" : "");
}

/* In the order of enum job_rlimit. */
static struct listing_cell job_rlimits_cell(struct buffer *scratch, const struct config *config)
{
	const struct job_rlimits limits = job_rlimits_of(config);

	return cell_format(scratch, "%" PRIu64 " %" PRIu64 " %" PRIu64,
			   limits.values[JOB_RLIMIT_NOFILE], limits.values[JOB_RLIMIT_MEMLOCK],
			   limits.values[JOB_RLIMIT_STACK]);
}

static struct listing_cell status_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct status_row *row = data;
	const struct node *n = row->node;
	const struct role_monitor *role = &n->lifecycle.role;
	const struct worker_health *worker = &row->worker;
	const struct addr clone = swim_conflict_addr(n->views[VIEW_ALL]);
	const uint64_t uptime_s = (n->now_us - n->lifecycle.started_us) / 1000000;
	const bool is_scheduler = n->views[VIEW_SCHEDULERS] != NULL;
	const bool has_problem = row->health->level != HEALTH_OK;
	char held[ROLE_HELD_TEXT_MAX];

	switch ((enum status_column)column) {
	case STATUS_NAME:
		return cell_text(scratch, n->info.name);
	case STATUS_ROLE:
		return cell_text(scratch, node_role_name(n->info.roles));
	case STATUS_ID:
		return cell_text(scratch, id_text(n->identity->id).s);
	case STATUS_ADDRESS:
		return cell_text(scratch, addr_text(n->info.addr).s);
	case STATUS_VERSION:
		return cell_text(scratch, n->info.version);
	case STATUS_UPTIME_S:
		return cell_number(uptime_s);
	case STATUS_UPTIME:
		return cell_duration(0, uptime_s * 1000000);
	case STATUS_CLOCK_MS:
		return cell_number(n->wall_us / 1000);
	case STATUS_CLOCK:
		return cell_time(n->wall_us);
	case STATUS_CLONE:
		return cell_if(!addr_is_none(clone), cell_text(scratch, addr_text(clone).s));
	case STATUS_READY:
		return cell_bool(is_ready(n, worker));
	case STATUS_SELF_TEST:
		if (lacks_keeper(worker))
			return cell_text(scratch, self_test_result_name(SELF_TEST_FAILED));
		if (worker->has_keeper)
			return cell_text(scratch, self_test_result_name(worker->self_test.result));
		return cell_if(n->worker, cell_text(scratch, SELF_TEST_PENDING));
	case STATUS_SELF_TEST_DETAIL:
		if (lacks_keeper(worker))
			return cell_text(scratch, worker->keeper_problem);
		return cell_if(worker->has_keeper, cell_text(scratch, worker->self_test.detail));
	case STATUS_LIMITS:
		return cell_if(worker->has_keeper, limits_cell(scratch, worker->capabilities));
	case STATUS_ISOLATION:
		return worker->has_keeper ? cell_text(scratch, worker->isolation) : cell_nil();
	case STATUS_OTHER_USERS:
		return worker->has_keeper ? cell_text(scratch, worker->other_users) : cell_nil();
	case STATUS_ISOLATION_PROBLEM:
		return worker->has_keeper ? cell_text(scratch, worker->isolation_problem)
					  : cell_nil();
	case STATUS_IMAGES:
		return cell_if(worker->has_keeper,
			       cell_number(worker->capabilities &
					   (EXEC_CAPS_IMAGE | EXEC_NO_IMAGE_WITH_FILES)));
	case STATUS_CAN_REBOOT:
		return cell_number((worker->capabilities & EXEC_CAP_REBOOT) != 0);
	case STATUS_RUNS_AS:
		return cell_if(
			worker->has_keeper,
			cell_text(scratch, exec_capabilities_accounts(worker->capabilities)));
	case STATUS_LAUNCHER_PROBLEM:
		return worker->has_keeper ? cell_text(scratch, worker->launcher_problem)
					  : cell_nil();
	case STATUS_OLD_KEEPER:
		return cell_if(worker->has_keeper, cell_bool(worker->has_old_keeper));
	case STATUS_JOB_RLIMITS:
		return job_rlimits_cell(scratch, n->config);
	case STATUS_HEALTH_PROBLEM:
		return n->worker ? cell_text(scratch, worker->problem) : cell_nil();
	case STATUS_CLUSTER:
		return cell_text(scratch, n->keyring->cluster);
	case STATUS_MEMBERS:
		return cell_number(swim_size(n->views[VIEW_ALL]));
	case STATUS_SCHEDULERS:
		return cell_number(swim_count(n->views[VIEW_ALL], ROLE_SCHEDULER, 0));
	case STATUS_DIRECTOR:
		return cell_text(scratch, director_name(n));
	case STATUS_GENERATION:
		return cell_number(routing_epoch(n).generation);
	case STATUS_TERM:
		return cell_number(routing_epoch(n).term);
	case STATUS_SCHEMA_VERSION:
		return is_scheduler ? cell_number(schema_version_read(store_map(n->store)))
				    : cell_nil();
	case STATUS_STATE:
		return cell_if(n->director, cell_text(scratch, role_state_name(role->state)));
	case STATUS_HELD:
		if (n->director && role_monitor_is_held_for_other(role))
			return cell_text(scratch, role_held_text(&role->held, held));
		break;
	case STATUS_HEALTH:
		return cell_if(n->director || has_problem,
			       cell_text(scratch, health_level_name(row->health->level)));
	case STATUS_PROBLEM:
		return cell_if(has_problem, cell_text(scratch, row->health->problem));
	case STATUS_BACKEND:
		return cell_if(is_scheduler,
			       cell_text(scratch,
					 config_setting(SETTING_store)->choices[n->config->store]));
	case STATUS_REPLICA:
		if (n->embedded && embedded_damage(n->embedded)[0])
			return cell_format(scratch, REPLICA_PREFIX_DAMAGED "%s",
					   embedded_damage(n->embedded));
		if (n->embedded && embedded_set_aside_dir(n->embedded)[0])
			return cell_format(scratch, "the previous one was set aside in %s/",
					   embedded_set_aside_dir(n->embedded));
		break;
	}
	return cell_nil();
}

void node_listing_add_status(const struct node *n, struct listing_builder *listing)
{
	const struct status_row row = {
		n, n->worker ? worker_health(n->worker) : (struct worker_health){0},
		health_describe(node_health(n).condition)};

	listing_add_row(listing, status_cell, &row);
}

struct replica_row {
	const struct node *node;
	const struct store_description *store;
	struct director_stats stats;
};

/* The released listing has an empty text for an unknown time. */
static struct listing_cell time_or_empty(struct buffer *scratch, uint64_t wall_us)
{
	return wall_us ? cell_time(wall_us) : cell_text(scratch, "");
}

static struct listing_cell replica_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct replica_row *row = data;
	const struct node *n = row->node;
	const struct role_monitor *role = &n->lifecycle.role;

	switch ((enum replica_column)column) {
	case REPLICA_SIDE:
		return cell_text(scratch, id_text(generation_check_local_id(n)).s);
	case REPLICA_NODE:
		return cell_text(scratch, n->info.name);
	case REPLICA_DIRECTOR:
		return cell_text(scratch, role->has_record ? role->record.name : "");
	case REPLICA_SINCE:
		return time_or_empty(scratch, role->has_record ? role->record.since_us : 0);
	case REPLICA_WAITING:
		return cell_number(row->stats.active - row->stats.running);
	case REPLICA_RUNNING:
		return cell_number(row->stats.running);
	case REPLICA_ENDED:
		return cell_number(row->stats.ended);
	case REPLICA_LAST_ENTRY:
		return cell_number(store_status(n->store).stats.committed);
	case REPLICA_CHANGED:
		return time_or_empty(scratch, row->stats.last_change_us);
	case REPLICA_STORE:
		return cell_id(scratch, row->store->id);
	case REPLICA_GENERATION:
		return cell_number(row->store->epoch.generation);
	}
	return cell_nil();
}

void node_listing_add_replica(const struct node *n, const struct store_description *store,
			      struct listing_builder *listing)
{
	listing_add_row(listing, replica_cell,
			&(struct replica_row){n, store, director_stats(n->director)});
}
