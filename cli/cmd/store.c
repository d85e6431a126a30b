/* `witan store`: the status of each scheduler's replica, split-brain resolution and backups. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/cmd/recovery.h"
#include "cli/cmd/store_commands.h"
#include "cli/format/listing_reader.h"
#include "core/base/must.h"
#include "core/proto/listing.h"
#include "core/proto/node_columns.h"
#include "core/proto/status_values.h"

#define STATUS_TIMEOUT_MS 6000 /* long enough to detect a dead node */
#define REPLICAS_MAX      64u

/* A scheduler and its RPC_STORE_STATUS response. `side` is empty if the request failed. */
struct replica {
	struct id id;
	char name[NAME_MAX_LEN + 1];
	char side[ID_TEXT_LEN + 1];
	uint64_t request_id; /* 0 once answered */
	struct buffer row;
	char error[200];
};

struct replica_list {
	struct replica items[REPLICAS_MAX];
	uint32_t count;
};

static void collect_schedulers(const struct table *members, struct replica_list *replicas)
{
	char roles[64], state[32], id[ID_TEXT_LEN + 1];

	for (uint32_t row = 0; row < members->row_count && replicas->count < REPLICAS_MAX; row++) {
		struct replica *replica = &replicas->items[replicas->count];

		table_text(members, row, member_columns[MEMBER_ROLES_TEXT].name, roles,
			   sizeof(roles));
		table_text(members, row, member_columns[MEMBER_STATE].name, state, sizeof(state));
		table_text(members, row, member_columns[MEMBER_ID].name, id, sizeof(id));
		if (!roles_text_has_scheduler(roles) || !member_text_is_live(state) ||
		    id_parse(id, &replica->id) != OK)
			continue;
		table_text(members, row, member_columns[MEMBER_NAME].name, replica->name,
			   sizeof(replica->name));
		snprintf(replica->error, sizeof(replica->error), "no response");
		buffer_init(&replica->row, FRAME_MAX);
		replicas->count++;
	}
}

static void handle_response(struct replica_list *replicas, uint64_t request_id,
			    const struct rpc_response *response)
{
	for (uint32_t i = 0; i < replicas->count; i++) {
		struct replica *replica = &replicas->items[i];
		if (replica->request_id != request_id)
			continue;
		replica->request_id = 0;
		if (response->code != EXIT_OK || buffer_append(&replica->row, response->body) != OK)
			snprintf(replica->error, sizeof(replica->error), "%.*s",
				 BYTES_ARG(response->error));
		else
			(void)row_text(response->body, 0, replica_columns[REPLICA_SIDE].name,
				       replica->side, sizeof(replica->side));
	}
}

static bool has_pending(const struct replica_list *replicas)
{
	for (uint32_t i = 0; i < replicas->count; i++)
		if (replicas->items[i].request_id)
			return true;
	return false;
}

/* Query in parallel, so that an unresponsive scheduler does not delay the others. */
static void fetch_statuses(struct client *c, struct replica_list *replicas)
{
	int64_t deadline_ms = monotonic_ms() + STATUS_TIMEOUT_MS;
	struct rpc_response response;
	uint64_t request_id;

	for (uint32_t i = 0; i < replicas->count; i++)
		replicas->items[i].request_id =
			client_send(c, RPC_STORE_STATUS, replicas->items[i].id, RPC_NO_ARGUMENTS);
	while (c->fd >= 0 && has_pending(replicas) && monotonic_ms() < deadline_ms)
		if (client_receive(c, timeout_until(deadline_ms), &request_id, &response))
			handle_response(replicas, request_id, &response);
}

static int compare_by_side(const void *a, const void *b)
{
	const struct replica *x = a, *y = b;
	int order = strcmp(x->side, y->side);

	return order ? order : strcmp(x->name, y->name);
}

static int print_replicas(struct replica_list *replicas, enum output_format format)
{
	struct listing_builder listing;

	qsort(replicas->items, replicas->count, sizeof(replicas->items[0]), compare_by_side);
	listing_init_view(&listing, &replica_view, NULL, FRAME_MAX);
	for (uint32_t i = 0; i < replicas->count; i++) {
		const struct replica *replica = &replicas->items[i];
		AUTO_TABLE row = table_decode_or_empty(buffer_bytes(&replica->row));
		if (!replica->side[0])
			fail(EXIT_ERROR, "cannot get the store status of %s: %s", replica->name,
			     replica->error);
		for (uint32_t n = 0; replica->side[0] && n < listing.column_count; n++)
			listing_copy(
				&listing,
				table_get(&row, 0, replica_columns[listing.column_ids[n]].name));
	}
	return render_builder(&listing, format, false);
}

static int run_store(struct command_context *ctx)
{
	AUTO_TABLE members = {0};
	int code = command_fetch_members(ctx, &members);

	if (code != EXIT_OK)
		return code;
	struct replica_list *replicas = must_calloc(1, sizeof(*replicas));
	collect_schedulers(&members, replicas);
	fetch_statuses(ctx->client, replicas);
	code = print_replicas(replicas, ctx->format);
	for (uint32_t i = 0; i < replicas->count; i++)
		buffer_fini(&replicas->items[i].row);
	free(replicas);
	return code;
}

/* Show both sides first, so that the operator can compare them before confirming. */
static int run_retire(struct command_context *ctx)
{
	int code = run_store(ctx);

	if (code != EXIT_OK)
		return code;
	putchar('\n');
	return recovery_confirm(ctx, RPC_RETIRE, false);
}

static const struct command_option backup_options[] = {
	{.name = "--without-files",
	 .help = "Leave out uploads, checkpoints and results. Jobs and services that need them "
		 "cannot run after a restore"},
	{.name = "--with-files", .help = "The default", .hidden = true},
	{0},
};

static const struct command_option restore_options[] = {
	{.name = "--check", .help = "Only verify the file and the key, and name what it lacks"},
	{.name = "--credentials",
	 .value = "FILE",
	 .kind = VALUE_FILE,
	 .help = "Secure mode: a saved copy of any scheduler's credentials file"},
	{.name = "--key-file",
	 .value = "FILE",
	 .kind = VALUE_FILE,
	 .help = "For a cluster of `witan agent`: its key"},
	{.name = "--overwrite",
	 .help = "Replace this cluster's data in a database, or an unfinished copy"},
	{0},
};

static const struct command subcommands[] = {
	{
		.name = "init",
		.summary = "Create the DynamoDB table",
		.description = "Creates an on-demand table and waits until it is ready. An "
			       "existing table is kept. It needs no running node.",
		.options = {store_init_options},
		.examples = {"witan store init --store dynamodb --dynamodb_region eu-central-1"},
		.scope = SCOPE_LOCAL,
		.run = store_init_run,
	},
	{
		.name = "backup",
		.summary = "Save the cluster state and the schedulers' files",
		.description = "Needs a director, and in secure mode an admin. The file is "
			       "encrypted and has every change acknowledged before the command "
			       "began. Keep a copy of the keyring too, or in secure mode of a "
			       "scheduler's credentials file: a restore needs it.\nIf a needed "
			       "file is missing, everything else goes to FILE.incomplete-CODE, and "
			       "the exit code is 1.",
		.arguments = {{.name = "FILE",
			       .help = "Replaced only once the backup is complete",
			       .kind = VALUE_FILE}},
		.options = {backup_options},
		.examples = {"sudo witan store backup /var/backups/witan.backup"},
		.run = store_backup_run,
	},
	{
		.name = "restore",
		.summary = "Start a new generation from a backup",
		.description = "Run this on one fresh machine that has the cluster's keyring, then "
			       "start its scheduler. Every node of the original cluster that it "
			       "reaches switches to the restored state, so rehearse only on an "
			       "isolated network.\nWith an external store, it writes to the "
			       "configured database.",
		.arguments = {{.name = "FILE",
			       .help = "Written by `witan store backup`",
			       .kind = VALUE_FILE}},
		.options = {restore_options, yes_options},
		.examples = {"sudo witan store restore witan.backup",
			     "sudo witan store restore --check witan.backup"},
		.scope = SCOPE_LOCAL,
		.run = store_restore_run,
	},
	{
		.name = "salvage",
		.summary = "Start a new generation from a damaged replica",
		.description = "For a stopped scheduler that holds the only copy of the embedded "
			       "store. Reports what is missing, asks for confirmation, and "
			       "continues from the valid part of the log. The original files are "
			       "kept in store-aside-DATE-TIME/. A replica with intact peers needs "
			       "no salvage: it recovers when it starts.\nWith --check, the exit "
			       "code is 1 if there is damage.",
		.options = {store_salvage_options, yes_options},
		.examples = {"sudo witan store salvage --check", "sudo witan store salvage"},
		.scope = SCOPE_LOCAL,
		.run = store_salvage_run,
	},
	{
		.name = "dropped",
		.summary = "List the jobs that a confirmed loss has dropped",
		.description =
			"Run this on a running node that has the problem `state-dropped`. It "
			"reads the state that the node has set aside, and lists the jobs in it "
			"that the cluster does not know or has not cancelled, and those with "
			"`always` that need a higher fence. It changes nothing. If that state is "
			"damaged, it lists what it can read, and exits with 1.",
		.examples = {"sudo witan store dropped"},
		.scope = SCOPE_LOCAL,
		.run = store_dropped_run,
	},
	{
		.name = "migrate",
		.summary = "Move the cluster state to another back end",
		.description = "Add the database's settings to the configuration file, and stop "
			       "all schedulers, the director last. Run this on the director's "
			       "machine, change the `store` setting, and start them again. Running "
			       "jobs continue if that happens within their lease.\n"
			       "The source's data is kept, but can no longer schedule. After an "
			       "interruption, run the same command again.",
		.options = {store_source_options, store_migrate_options},
		.examples = {"sudo witan store migrate --from embedded --to etcd --check",
			     "sudo witan store migrate --from etcd --to dynamodb"},
		.scope = SCOPE_LOCAL,
		.run = store_migrate_run,
	},
	{
		.name = "export",
		.summary = "Save a stopped or migrated store as a backup",
		.description = "Needs no running node, and also reads the data that a migration "
			       "has kept in its source.",
		.arguments = {{.name = "FILE", .help = "Must not exist yet", .kind = VALUE_FILE}},
		.options = {store_source_options},
		.examples = {"sudo witan store export --from etcd witan.backup"},
		.scope = SCOPE_LOCAL,
		.run = store_export_run,
	},
	{
		.name = "retire",
		.summary = "Resolve a split brain by retiring one side",
		.description = "When two stores or two generations of a store meet, run this on a "
			       "scheduler of the side to keep. The other side's schedulers set "
			       "their state aside and join this one. Shows both sides and asks for "
			       "confirmation.",
		.arguments = {{.name = "SIDE",
			       .help = "The side to retire, from the SIDE column of `witan store`",
			       .max_len = NAME_MAX_LEN}},
		.options = {yes_options, output_options},
		.examples = {"witan store retire 5b8c4874"},
		.run = run_retire,
	},
	{0},
};

const struct command store_command = {
	.name = "store",
	.alias = "db",
	.summary = "Show replicas, back up, restore, migrate, or repair the store",
	.description =
		"Without a subcommand, shows for each scheduler its side, the director of that "
		"side, the numbers of waiting, running and ended jobs, the last log entry and the "
		"time of the last change. More than one side means a split brain.",
	.options = {output_options},
	.examples = {"witan store"},
	.subcommands = subcommands,
	.run = run_store,
};
