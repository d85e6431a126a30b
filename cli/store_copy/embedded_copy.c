/* The name of the replica's directory is its state, so every transition is one rename:
 *
 *     store-importing-ID/ -> store/ -> store-migrated-ID/
 *
 * The file `migration` holds the latest ID. A restore has none, and stages in restoring-store/.
 * A replica that was in the way becomes store-aside-ID/. */
#include "cli/store_copy/embedded_copy.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/remote.h"
#include "cli/setup/key_files.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "net/os/data_dir.h"
#include "sched/store/embedded/export.h"
#include "sched/store/embedded/import.h"
#include "sched/store/external/external.h"
#include "sched/worker/os/file_owner.h"

#define STORE_DIR        "store"
#define MIGRATION_FILE   "migration"
#define PROBE_TIMEOUT_MS 1000

struct embedded_copy {
	struct store_copy base;
	const struct install *install;
	const struct keyring *keyring;
	bool is_open;
	struct data_dir dir;
	struct file_cache files;
	struct embedded_export replica; /* as last loaded */
};

struct file_name {
	char s[FILE_NAME_MAX + 1];
};

/* ---- files ---- */

static struct file_name directory_name(const struct embedded_copy *c, enum copy_state state)
{
	const struct id migration = c->base.identity.import.migration;
	struct file_name name = {STORE_DIR};

	if (state == COPY_STAGED && id_is_none(migration))
		return (struct file_name){"restoring-" STORE_DIR};
	if (state == COPY_STAGED || state == COPY_SEALED)
		snprintf(name.s, sizeof(name.s), STORE_DIR "-%s-%s",
			 state == COPY_STAGED ? "importing" : "migrated", id_text(migration).s);
	return name;
}

static struct file_name aside_name(struct id id)
{
	struct file_name name;

	snprintf(name.s, sizeof(name.s), STORE_DIR "-aside-%s", id_text(id).s);
	return name;
}

static bool has_file(const struct embedded_copy *c, struct file_name name)
{
	return faccessat(c->dir.root_fd, name.s, F_OK, 0) == 0;
}

static bool has_directory(const struct embedded_copy *c, enum copy_state state)
{
	return has_file(c, directory_name(c, state));
}

/* Map a name under store/ to the copy's current directory. */
static struct file_name redirect(const struct embedded_copy *c, const char *file)
{
	struct file_name name = {""};

	if (!strcmp(file, STORE_DIR) || !strncmp(file, STORE_DIR "/", strlen(STORE_DIR "/"))) {
		name = directory_name(c, c->base.state);
		file += strlen(STORE_DIR);
	}
	snprintf(name.s + strlen(name.s), sizeof(name.s) - strlen(name.s), "%s", file);
	return name;
}

static enum err read_file(void *self, const char *file, struct buffer *out)
{
	struct embedded_copy *c = self;
	const struct disk_reader disk = data_dir_disk(&c->dir);

	return disk.read(disk.self, redirect(c, file).s, out);
}

static enum err list_files(void *self, const char *directory,
			   void (*visit)(void *context, const char *name), void *context)
{
	struct embedded_copy *c = self;
	const struct disk_reader disk = data_dir_disk(&c->dir);

	return disk.list(disk.self, redirect(c, directory).s, visit, context);
}

static enum err write_file(void *context, const struct effect *effect)
{
	struct embedded_copy *c = context;
	const struct file_name name = redirect(c, effect->disk.file);

	if (effect->kind == EFFECT_SYNC)
		return data_dir_sync(&c->dir, &c->files, name.s);
	if (effect->kind == EFFECT_REMOVE)
		return data_dir_remove(&c->dir, &c->files, name.s, true);
	must(effect->kind == EFFECT_APPEND);
	data_dir_append(&c->dir, &c->files, name.s, effect->disk.offset, effect->disk.body,
			effect->disk.reserve);
	return OK;
}

static int report_write(const struct embedded_copy *c, enum err err)
{
	if (err == OK)
		return EXIT_OK;
	return fail(EXIT_ERROR, "cannot write the store in %s: %s", c->install->data_dir,
		    err_text(err));
}

static int change_state(struct embedded_copy *c, enum copy_state state)
{
	const enum err err = data_dir_rename(&c->dir, &c->files, directory_name(c, c->base.state).s,
					     directory_name(c, state).s);

	if (err == OK)
		c->base.state = state;
	return report_write(c, err);
}

/* The marker keeps the scheduler from creating a new store while it has no store/. */
static enum err record_migration(struct embedded_copy *c, struct id migration)
{
	c->base.identity.import.migration = migration;
	if (id_is_none(migration))
		return OK;
	const enum err err =
		data_dir_put(&c->dir, &c->files, EXTERNAL_MARKER_FILE, BYTES("migration"), true);

	return err != OK ? err
			 : data_dir_put(&c->dir, &c->files, MIGRATION_FILE,
					bytes_str(id_text(migration).s), true);
}

static int lock_directory(struct embedded_copy *c)
{
	char root[PATH_MAX], error[DATA_DIR_ERROR_MAX];

	if (c->is_open)
		return EXIT_OK;
	if (!realpath(c->install->data_dir, root))
		return fail(EXIT_CONFIG, "cannot use %s: %s", c->install->data_dir,
			    strerror(errno));
	file_owner_adopt(root);
	if (data_dir_open(&c->dir, root, error) != OK)
		return fail(EXIT_CONFIG, "the embedded store needs a stopped scheduler: %s", error);
	c->is_open = true;
	return EXIT_OK;
}

static int load_replica(struct embedded_copy *c)
{
	const struct disk_reader disk = {c, read_file, list_files};
	struct copy_identity *identity = &c->base.identity;
	char error[200];

	kv_close(c->replica.map);
	if (embedded_export(c->keyring, &disk, &c->replica, error) != OK)
		return fail(EXIT_ERROR, "cannot read the store in %s: %s", c->install->data_dir,
			    error);
	identity->store = c->replica.store;
	identity->epoch = c->replica.epoch;
	identity->import.generation_id = c->replica.generation_id;
	identity->import.restored_us = c->replica.restored_us;
	identity->import.restored_by = c->replica.restored_by;
	return EXIT_OK;
}

/* ---- operations ---- */

static int check_source(struct store_copy *copy)
{
	const struct embedded_copy *c = (struct embedded_copy *)copy;

	if (c->replica.is_disputed)
		return fail(EXIT_CONFIG, "this replica is superseded or part of a split brain; "
					 "start the schedulers and check `witan store`");
	if (c->replica.is_sole_voter)
		return EXIT_OK;
	if (!c->replica.is_last_leader)
		return fail(
			EXIT_CONFIG,
			"this scheduler is not the only voter (voters: %s), nor a director that "
			"stopped last, so others may have newer state. Start the schedulers "
			"again. Then stop the standbys, stop the director last, and migrate there",
			c->replica.voter_names);
	for (uint32_t i = 0; i < c->replica.peer_count; i++)
		if (remote_probe(c->replica.peers[i], PROBE_TIMEOUT_MS) == CONNECT_OK)
			return fail(
				EXIT_CONFIG,
				"the store is in use: the scheduler at %s runs, and may have "
				"newer state. Start all schedulers. Then stop the standbys, stop "
				"the director last, and migrate there",
				addr_text(c->replica.peers[i]).s);
	store_copy_report(
		"this replica was complete when it stopped; the other voters (of %s) must "
		"not have run since, and must not start with `store = embedded`",
		c->replica.voter_names);
	return EXIT_OK;
}

/* An older replica of the same store is no obstacle: every former standby has one. */
static int check_target(struct store_copy *copy, const struct copy_identity *incoming,
			bool overwrite)
{
	const struct embedded_copy *c = (struct embedded_copy *)copy;

	if (c->replica.known_generation >= incoming->epoch.generation)
		return fail(EXIT_CONFIG,
			    "%s has seen a later generation than the source's; check that the "
			    "source is current, or use a fresh data directory",
			    c->install->data_dir);
	if (copy->state == COPY_STAGED && !overwrite &&
	    !id_equal(copy->identity.import.migration, incoming->import.migration))
		return fail(EXIT_CONFIG,
			    "%s is not empty: it holds another unfinished migration; finish that, "
			    "or add --overwrite to abandon it",
			    c->install->data_dir);
	if (copy->state != COPY_ACTIVE || overwrite ||
	    (id_equal(copy->identity.store, incoming->store) &&
	     copy->identity.epoch.generation < incoming->epoch.generation))
		return EXIT_OK;
	return fail(EXIT_CONFIG,
		    "%s is not empty: it holds the state of store %s; add --overwrite to set that "
		    "aside",
		    c->install->data_dir, id_text(copy->identity.store).s);
}

static int read_rows(struct store_copy *copy, struct kv **map)
{
	struct embedded_copy *c = (struct embedded_copy *)copy;
	const int code = copy->state == COPY_STAGED ? load_replica(c) : EXIT_OK;

	if (code == EXIT_OK)
		*map = kv_snapshot(c->replica.map);
	return code;
}

static enum err set_replica_aside(struct embedded_copy *c)
{
	const struct id migration = c->base.identity.import.migration;
	struct file_name name = aside_name(migration);

	if (!has_directory(c, COPY_ACTIVE))
		return OK;
	if (id_is_none(migration) || has_file(c, name))
		name = aside_name(store_copy_random_id());
	store_copy_report("keeping the old replica as %s/%s", c->install->data_dir, name.s);
	return data_dir_rename(&c->dir, &c->files, STORE_DIR, name.s);
}

static enum err put_replica_back(struct embedded_copy *c)
{
	const struct file_name name = aside_name(c->base.identity.import.migration);

	if (!has_file(c, name))
		return OK;
	/* A scheduler that was started meanwhile may have left a blank store/. */
	const enum err err = set_replica_aside(c);

	store_copy_report("putting the old replica back");
	return err != OK ? err : data_dir_rename(&c->dir, &c->files, name.s, STORE_DIR);
}

/* store/ moves last, so a kill leaves either the old replica or a staged copy with its marker. */
static enum err begin_staging(struct embedded_copy *c, struct id migration)
{
	enum err err = record_migration(c, migration);

	c->base.state = COPY_STAGED;
	if (err == OK) /* creates the directory */
		err = data_dir_put(&c->dir, &c->files, redirect(c, STORE_DIR "/placeholder").s,
				   BYTES(""), true);
	return err != OK ? err : set_replica_aside(c);
}

static enum err write_replica(struct embedded_copy *c, const struct copy_identity *identity,
			      const struct kv *map, struct id node)
{
	const bool is_restored = identity->import.restored_us != 0;
	const struct embedded_import import = {
		.map = map,
		.origin = {.store = identity->store,
			   .generation = identity->epoch.generation - 1,
			   .generation_id = identity->import.generation_id},
		.is_lossless = !is_restored,
		.store_key = c->keyring->store_key,
		.node = node,
		.voter = store_copy_random_id(),
		.generation_id = store_copy_random_id(),
		.uid = is_restored ? identity->import.restored_by : geteuid(),
		.wall_us = is_restored ? identity->import.restored_us : clock_wall_us(),
		.write = write_file,
		.context = c,
	};
	enum err err = begin_staging(c, identity->import.migration);

	if (err != OK)
		return err;
	/* The directory itself stays: a rerun recognizes the target by it. */
	data_dir_clear_dir(&c->dir, directory_name(c, COPY_STAGED).s);
	err = embedded_import(&import);
	if (err != OK)
		data_dir_clear_dir(&c->dir, directory_name(c, COPY_STAGED).s);
	return err;
}

static int stage(struct store_copy *copy, const struct copy_identity *identity,
		 const struct kv *map)
{
	struct embedded_copy *c = (struct embedded_copy *)copy;
	struct identity node;
	int code = lock_directory(c);

	if (code == EXIT_OK)
		code = key_files_load_identity(c->install->data_dir, &node);
	if (code == EXIT_OK)
		code = report_write(c, write_replica(c, identity, map, node.id));
	identity_wipe(&node);
	return code;
}

static int seal(struct store_copy *copy, struct id migration, const char *target_name)
{
	struct embedded_copy *c = (struct embedded_copy *)copy;
	const int code = report_write(c, record_migration(c, migration));

	(void)target_name;
	if (code != EXIT_OK)
		return code;
	store_copy_report("keeping the replica as %s/%s", c->install->data_dir,
			  directory_name(c, COPY_SEALED).s);
	return change_state(c, COPY_SEALED);
}

static int activate(struct store_copy *copy)
{
	return change_state((struct embedded_copy *)copy, COPY_ACTIVE);
}

static int discard_staged(struct store_copy *copy)
{
	struct embedded_copy *c = (struct embedded_copy *)copy;
	enum err err = put_replica_back(c);

	if (err == OK)
		err = data_dir_remove(&c->dir, &c->files, directory_name(c, COPY_STAGED).s, true);
	return report_write(c, err);
}

static void close_copy(struct store_copy *copy)
{
	struct embedded_copy *c = (struct embedded_copy *)copy;

	kv_close(c->replica.map);
	file_cache_fini(&c->files);
	if (c->is_open)
		data_dir_close(&c->dir);
	free(c);
}

static int find_state(struct embedded_copy *c)
{
	char text[ID_TEXT_LEN + 1] = "";
	uint32_t len;
	const int code = load_replica(c);

	if (code != EXIT_OK)
		return code;
	const bool has_migration = data_dir_read(&c->dir, MIGRATION_FILE, 0, (uint8_t *)text,
						 ID_TEXT_LEN, &len) == OK &&
				   id_parse(text, &c->base.identity.import.migration) == OK;

	if (!id_is_none(c->replica.store))
		c->base.state = COPY_ACTIVE;
	else if (has_migration && has_directory(c, COPY_STAGED))
		c->base.state = COPY_STAGED;
	else if (has_migration && has_directory(c, COPY_SEALED))
		c->base.state = COPY_SEALED;
	return c->base.state == COPY_SEALED ? load_replica(c) : EXIT_OK;
}

int embedded_copy_open(const struct install *install, const struct keyring *keyring,
		       struct store_copy **out)
{
	static const struct store_copy_ops ops = {
		.close = close_copy,
		.check_source = check_source,
		.check_target = check_target,
		.read = read_rows,
		.stage = stage,
		/* The lock excludes other commands. But a former standby's replica looks active
		 * even after the real source was sealed. */
		.prevent_seal = check_source,
		.seal = seal,
		.activate = activate,
		.discard_staged = discard_staged,
	};
	struct embedded_copy *c = must_calloc(1, sizeof(*c));

	*out = &c->base;
	c->base.ops = &ops;
	c->base.name = "the embedded store";
	c->install = install;
	c->keyring = keyring;
	file_cache_init(&c->files);
	if (access(install->data_dir, F_OK) != 0 && errno == ENOENT)
		return EXIT_OK;
	const int code = lock_directory(c);

	return code == EXIT_OK ? find_state(c) : code;
}
