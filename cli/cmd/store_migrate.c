/* Moves the cluster state between back ends, and exports a stopped store. The protocol is in
 * cli/store_copy/README.md. */
#include "cli/cmd/store_commands.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/setup/key_files.h"
#include "cli/store_copy/database_copy.h"
#include "cli/store_copy/embedded_copy.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "sched/director/model/audit.h"
#include "sched/shared/state/backup_file.h"
#include "sched/shared/state/schema_version.h"
#include "sched/worker/os/file_owner.h"

/* Leaves 74 random bits in a migration id. */
#define SOURCE_TAG_LEN 6u

static const char *const store_names[] = {
	[CONFIG_STORE_EMBEDDED] = "embedded",
	[CONFIG_STORE_ETCD] = "etcd",
	[CONFIG_STORE_DYNAMODB] = "dynamodb",
	NULL,
};

const struct command_option store_source_options[] = {
	{.name = "--from",
	 .value = "STORE",
	 .help = "Back end to read",
	 .choices = store_names,
	 .required = true},
	{0},
};

const struct command_option store_migrate_options[] = {
	{.name = "--to",
	 .value = "STORE",
	 .help = "Back end to write",
	 .choices = store_names,
	 .required = true},
	{.name = "--check", .help = "Only check that the migration can run"},
	{.name = "--overwrite", .help = "Replace this cluster's data in the target"},
	{.name = "--abort", .help = "Delete the unfinished copy of an interrupted migration"},
	{0},
};

struct migration {
	const struct config *config;
	uint32_t from, to;
	bool check, overwrite;
	struct install install;
	struct credentials credentials;
	struct store_copy *source, *target;
	struct kv *map;
};

static int load_keyring(struct migration *m)
{
	int code = install_locate_scheduler(&m->install, m->config);

	if (code == EXIT_OK)
		code = key_files_load_credentials_or_report(m->config, m->install.data_dir,
							    &m->credentials);
	if (code == EXIT_OK && !keyring_has_store_key(&m->credentials.keyring))
		return fail(EXIT_CONFIG, "this node has no store key; run this on a scheduler");
	return code;
}

static int open_copy(struct migration *m, uint32_t store, struct store_copy **out)
{
	if (store == CONFIG_STORE_EMBEDDED)
		return embedded_copy_open(&m->install, &m->credentials.keyring, out);
	return database_copy_open(m->config, store, &m->credentials, out);
}

static int open_source(struct migration *m)
{
	const int code = open_copy(m, m->from, &m->source);

	if (code != EXIT_OK)
		return code;
	if (m->source->state == COPY_EMPTY)
		return fail(
			EXIT_CONFIG,
			"%s has no state of cluster \"%s\"; check --from and the settings in %s",
			m->source->name, m->credentials.keyring.cluster, m->install.config_path);
	if (m->source->state == COPY_STAGED)
		return fail(EXIT_CONFIG,
			    "%s is the target of an unfinished migration or restore; run that "
			    "command again",
			    m->source->name);
	return EXIT_OK;
}

/* The target comes first, so that its settings can be checked while the cluster still runs. */
static int open_both(struct migration *m)
{
	int code = load_keyring(m);

	if (code == EXIT_OK && install_is_called_up(&m->install))
		return fail(EXIT_CONFIG,
			    "this scheduler is a spare, which cannot use an external store; add "
			    "one with `witan join --role scheduler`, and migrate there");
	if (code == EXIT_OK && m->to == CONFIG_STORE_EMBEDDED && !m->check)
		code = install_prepare_restore(&m->install);
	if (code == EXIT_OK)
		code = open_copy(m, m->to, &m->target);
	if (code != EXIT_OK)
		return code;
	store_copy_report("%s is writable%s", m->target->name,
			  m->target->state == COPY_EMPTY ? " and empty" : ", but not empty");
	return open_source(m);
}

static void migration_fini(struct migration *m)
{
	kv_close(m->map);
	store_copy_close(m->source);
	store_copy_close(m->target);
	credentials_wipe(&m->credentials);
}

static int read_source(struct migration *m)
{
	int code =
		m->source->state == COPY_ACTIVE ? m->source->ops->check_source(m->source) : EXIT_OK;

	if (code != EXIT_OK)
		return code;
	store_copy_report("reading %s", m->source->name);
	code = m->source->ops->read(m->source, &m->map);
	if (code == EXIT_OK && schema_version_read(m->map) > SCHEMA_LATEST)
		return fail(EXIT_CONFIG, "the state in %s needs a newer version of witan",
			    m->source->name);
	return code;
}

/* ---- migrate ---- */

/* Release the director's role, since the next schedulers may be others, and add an audit record. */
static void adjust_state(struct migration *m)
{
	const struct state_key held = state_key_held();
	struct audit_record record = {.uid = geteuid(), .action = "store migrate"};
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	struct bytes oldest, stamp;
	const struct state_key key =
		audit_key(audit_place(&record, clock_wall_us(), audit_last_position(m->map, 0)));

	kv_delete(m->map, state_key_bytes(&held));
	if (audit_find_evictable(m->map, &oldest) &&
	    state_key_kind(oldest, &stamp) == STATE_AUDIT) {
		const struct state_key evicted = audit_key(state_key_position(stamp));

		kv_delete(m->map, state_key_bytes(&evicted));
	}
	snprintf(record.text, sizeof(record.text), "from %s to %s", store_names[m->from],
		 store_names[m->to]);
	must_ok(audit_record_encode(&record, &encoded));
	if (kv_put(m->map, state_key_bytes(&key), buffer_bytes(&encoded)) != OK)
		store_copy_report("the state is full, so the migration gets no audit record");
}

/* A migration id ends with a hash of its source, so that even a copy with no rows yet shows where
 * it comes from. The term is left out, because the source may run between two tries. */
static struct id tag_with_source(const struct migration *m, struct id id)
{
	const struct copy_identity *source = &m->source->identity;
	uint8_t hash[crypto_generichash_BYTES_MIN];
	char text[128];

	snprintf(text, sizeof(text), "%s %s %" PRIu64, store_names[m->from],
		 id_text(source->store).s, source->epoch.generation);
	crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, strlen(text), NULL, 0);
	memcpy(id.b + sizeof(id.b) - SOURCE_TAG_LEN, hash, SOURCE_TAG_LEN);
	return id;
}

static struct id migration_id(const struct migration *m)
{
	const struct id staged = m->target->identity.import.migration;

	if (m->source->state == COPY_SEALED)
		return m->source->identity.import.migration;
	if (m->target->state == COPY_STAGED && id_equal(staged, tag_with_source(m, staged)))
		return staged;
	return tag_with_source(m, store_copy_random_id());
}

/* Workers follow any director of the same store with a higher epoch. A database continues the
 * terms. An embedded store starts a generation, which also supersedes its old replicas. */
static struct copy_identity target_identity(const struct migration *m)
{
	struct copy_identity identity = m->source->identity;

	identity.import.migration = migration_id(m);
	if (m->to == CONFIG_STORE_EMBEDDED)
		identity.epoch = (struct epoch){.generation = identity.epoch.generation + 1};
	return identity;
}

static void print_next_steps(const struct migration *m)
{
	const bool to_embedded = m->to == CONFIG_STORE_EMBEDDED;

	printf("The state is now in %s. The old data is kept, but cannot schedule.\nNext:\n",
	       m->target->name);
	printf("  1. On every scheduler, set `store = %s`%s in %s.\n", store_names[m->to],
	       to_embedded ? "" : " and its connection settings", m->install.config_path);
	printf("  2. Start %s, and check `witan director`.\n",
	       to_embedded ? "this scheduler, then the others" : "the schedulers");
	if (!(m->config->discovery & DISCOVER_STORE))
		puts("Workers need no change.");
	else if (to_embedded)
		puts("`discovery = store` needs a database: give every node another mechanism.");
	else
		puts("Workers with `discovery = store` keep running, but need the new settings "
		     "too.");
}

static int transfer(struct migration *m, const struct copy_identity *identity)
{
	adjust_state(m);
	int code = store_copy_stage_verified(m->target, identity, m->map);

	if (code == EXIT_OK && m->source->state == COPY_ACTIVE)
		code = m->source->ops->seal(m->source, identity->import.migration, m->target->name);
	if (code == EXIT_OK) {
		store_copy_report("sealed %s", m->source->name);
		code = m->target->ops->activate(m->target);
	}
	if (code != EXIT_OK)
		return fail(code, "the migration is unfinished; run the same command again");
	print_next_steps(m);
	return EXIT_OK;
}

/* Whether the target holds the copy for which the source was sealed. */
static bool is_paired(const struct migration *m)
{
	const struct copy_identity expected = target_identity(m), *found = &m->target->identity;

	if (!id_equal(found->import.migration, expected.import.migration))
		return false;
	/* A data directory keeps its migration id when its replica is replaced. */
	if (m->target->state == COPY_ACTIVE)
		return id_equal(found->store, expected.store) &&
		       found->epoch.generation >= expected.epoch.generation;
	return m->target->state == COPY_STAGED;
}

static int migrate(struct migration *m)
{
	if (m->source->state == COPY_SEALED && !is_paired(m))
		return fail(EXIT_CONFIG,
			    "%s was already migrated, and this target does not hold the result; "
			    "migrate from the current store. If that is lost, use `witan store "
			    "export` and `witan store restore`",
			    m->source->name);
	if (m->source->state == COPY_SEALED && m->target->state == COPY_ACTIVE) {
		puts("this migration is already complete");
		print_next_steps(m);
		return EXIT_OK;
	}
	const struct copy_identity identity = target_identity(m);
	int code = m->target->ops->check_target(m->target, &identity, m->overwrite);

	if (code == EXIT_OK)
		code = read_source(m);
	if (code != EXIT_OK)
		return code;
	if (!m->check)
		return transfer(m, &identity);
	printf("ready to migrate %zu records (%zu bytes); nothing was changed\n", kv_count(m->map),
	       kv_size(m->map));
	return EXIT_OK;
}

static int abort_migration(struct migration *m)
{
	if (m->source->state == COPY_SEALED)
		return fail(EXIT_CONFIG,
			    "%s is already sealed; finish the migration without --abort, then "
			    "migrate back",
			    m->source->name);
	if (m->target->state != COPY_STAGED) {
		printf("%s has no unfinished copy\n", m->target->name);
		return EXIT_OK;
	}
	const struct copy_identity identity = target_identity(m);
	int code = m->target->ops->check_target(m->target, &identity, m->overwrite);

	/* A migration that starts after this rewrites the target, which makes the discard fail. */
	if (code == EXIT_OK)
		code = m->source->ops->prevent_seal(m->source);
	if (code == EXIT_OK)
		code = m->target->ops->discard_staged(m->target);
	if (code == EXIT_OK)
		printf("deleted the unfinished copy; the state remains in %s\n", m->source->name);
	return code;
}

int store_migrate_run(struct command_context *ctx)
{
	const bool aborting = option_is_set(ctx->line, "--abort");
	struct migration m = {
		.config = ctx->config,
		.from = option_choice(ctx->line, "--from"),
		.to = option_choice(ctx->line, "--to"),
		.check = option_is_set(ctx->line, "--check"),
		.overwrite = option_is_set(ctx->line, "--overwrite"),
	};

	if (m.from == m.to)
		return fail(EXIT_USAGE,
			    "--from and --to must differ; to move between two databases of one "
			    "kind, migrate through the embedded store");
	if (aborting && m.check)
		return fail(EXIT_USAGE, "--abort and --check cannot be combined");
	int code = open_both(&m);

	if (code == EXIT_OK)
		code = aborting ? abort_migration(&m) : migrate(&m);
	migration_fini(&m);
	return code;
}

/* ---- export ---- */

static int write_backup(struct migration *m, const char *path)
{
	const struct copy_identity *identity = &m->source->identity;
	struct backup_cipher cipher = {.store_key = credentials_stable_secret(&m->credentials)};
	const struct backup_origin origin = {
		.store = identity->store,
		/* The target may have used the next number, and a restore must outrank it. */
		.generation = identity->epoch.generation + (m->source->state == COPY_SEALED),
		.generation_id = identity->import.generation_id,
		.wall_us = clock_wall_us(),
	};
	AUTO_BUFFER file = BUFFER_INIT(2 * (size_t)STATE_MAX);

	backup_write_header(&cipher, &origin, m->map, &file);
	while (kv_count(m->map) > 0)
		backup_write_rows(&cipher, m->map, &file);
	file_owner_set(geteuid());
	const enum err err = file_write(path, buffer_bytes(&file), 0600, getegid());

	if (err != OK)
		return fail(EXIT_ERROR, "cannot write %s: %s", path, err_text(err));
	printf("wrote %s; restoring it needs this cluster's keyring, or in secure mode a "
	       "scheduler's credentials\n",
	       path);
	return EXIT_OK;
}

int store_export_run(struct command_context *ctx)
{
	struct migration m = {.config = ctx->config, .from = option_choice(ctx->line, "--from")};
	const char *path = ctx->line->arguments[0];

	if (!strcmp(path, "-") || file_exists(path))
		return fail(EXIT_USAGE, "cannot export to %s: name a file that does not exist yet",
			    path);
	int code = load_keyring(&m);

	if (code == EXIT_OK)
		code = open_source(&m);
	if (code == EXIT_OK)
		code = read_source(&m);
	if (code == EXIT_OK)
		code = write_backup(&m, path);
	migration_fini(&m);
	return code;
}
