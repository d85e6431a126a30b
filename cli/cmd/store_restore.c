/* `witan store restore`: creates the configured store from a backup.
 *
 * The whole file is verified first. The store is then staged, read back and activated,
 * so an interrupted restore leaves no store and can be repeated. */
#include "cli/cmd/store_restore.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/base/prompt.h"
#include "cli/setup/install.h"
#include "cli/setup/key_files.h"
#include "cli/transfer/database_copy.h"
#include "cli/transfer/embedded_copy.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "sched/director/model/restored_state.h"
#include "sched/state/backup_file.h"

struct restore {
	struct install install;
	struct keyring keyring;
	struct backup_reader backup;
	struct store_copy *target;
};

static int fail_backup(const char *path, enum err err)
{
	if (err == ERR_WRONG_KEY)
		return fail(EXIT_CONFIG,
			    "%s was encrypted with another key; install the keyring of the cluster "
			    "that it was taken from",
			    path);
	if (err == ERR_VERSION)
		return fail(EXIT_CONFIG, "%s needs a newer version of witan", path);
	if (err == ERR_MALFORMED)
		return fail(EXIT_ERROR, "%s is not a witan backup", path);
	return fail(EXIT_ERROR, "%s is damaged or incomplete; use another backup", path);
}

static int read_backup(const char *path, struct backup_reader *backup)
{
	FILE *file = fopen(path, "re");
	uint8_t chunk[BUFSIZ];
	enum err err = OK;
	int code = EXIT_OK;

	while (file && err == OK && !feof(file) && !ferror(file))
		err = backup_read(backup, bytes_of(chunk, fread(chunk, 1, sizeof(chunk), file)));
	if (!file || ferror(file))
		code = fail(EXIT_ERROR, "cannot read %s: %s", path, strerror(errno));
	if (file)
		fclose(file);
	if (code != EXIT_OK)
		return code;
	if (err == OK)
		err = backup_reader_is_complete(backup) ? restored_state_prepare(backup->map)
							: ERR_TRUNCATED;
	if (err != OK)
		return fail_backup(path, err);
	printf("%s is intact: store %s, generation %" PRIu64 ", taken %s\n", path,
	       id_text(backup->origin.store).s, backup->origin.generation,
	       text_time(backup->origin.wall_us).s);
	fflush(stdout);
	return EXIT_OK;
}

/* A node that has run before may remember a later generation, even if it has no store. */
static int check_unused(const char *data_dir)
{
	static const char *const names[] = {"store", "node/generation"};
	char path[PATH_MAX + FILE_NAME_MAX];

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		snprintf(path, sizeof(path), "%s/%s", data_dir, names[i]);
		if (file_exists(path))
			return fail(EXIT_CONFIG,
				    "%s already holds cluster state; restore on a fresh machine, "
				    "or stop the node and move that directory away",
				    data_dir);
	}
	return EXIT_OK;
}

static struct copy_identity restored_identity(const struct restore *r)
{
	const struct backup_origin *origin = &r->backup.origin;
	const struct copy_identity *replaced = &r->target->identity;
	struct copy_identity identity = {
		.store = origin->store,
		.epoch.generation = origin->generation + 1,
		.import = {.generation_id = origin->generation_id,
			   .restored_us = clock_wall_us(),
			   .restored_by = geteuid()},
	};

	/* The director recognizes restored jobs by this time, and a new machine's clock may lag. */
	if (identity.import.restored_us <= origin->wall_us)
		identity.import.restored_us = origin->wall_us + 1;
	/* Workers have seen the generation that is being overwritten. */
	if (id_equal(replaced->store, origin->store) &&
	    replaced->epoch.generation > origin->generation) {
		identity.epoch.generation = replaced->epoch.generation + 1;
		identity.import.generation_id = replaced->import.generation_id;
	}
	return identity;
}

static int write_target(struct restore *r, bool overwrite)
{
	const struct copy_identity identity = restored_identity(r);
	int code = r->target->ops->check_target(r->target, &identity, overwrite);

	if (code == EXIT_OK)
		code = store_copy_stage_verified(r->target, &identity, r->backup.map);
	return code == EXIT_OK ? r->target->ops->activate(r->target) : code;
}

static int restore_embedded(struct restore *r, const struct command_context *ctx)
{
	int code = check_unused(r->install.data_dir);

	if (code == EXIT_OK && !option_is_set(ctx->line, "--yes"))
		code = prompt_confirm("Once started, this scheduler replaces the state of every "
				      "node of the original cluster that it can reach.");
	if (code == EXIT_OK)
		code = install_prepare_restore(&r->install);
	if (code == EXIT_OK)
		code = embedded_copy_open(&r->install, &r->keyring, &r->target);
	if (code == EXIT_OK)
		code = write_target(r, option_is_set(ctx->line, "--overwrite"));
	if (code == EXIT_OK)
		printf("restored into %s as generation %" PRIu64 ". Start this scheduler%s, then "
		       "add the others with `witan invite` and `witan join`.\n",
		       r->install.data_dir, r->target->identity.epoch.generation,
		       r->install.has_systemd ? " (`systemctl enable --now scheduler`)" : "");
	return code;
}

static int restore_external(struct restore *r, const struct command_context *ctx)
{
	int code = database_copy_open(ctx->config, ctx->config->store, &r->keyring, &r->target);

	if (code == EXIT_OK && !option_is_set(ctx->line, "--yes"))
		code = prompt_confirm("Schedulers that use this database will run the restored "
				      "jobs. Any that use another store must be stopped for good.");
	if (code == EXIT_OK)
		code = install_prepare_restore(&r->install);
	if (code == EXIT_OK)
		code = write_target(r, option_is_set(ctx->line, "--overwrite"));
	if (code == EXIT_OK)
		printf("restored into %s as generation %" PRIu64 ". Start the schedulers.\n",
		       r->target->name, r->target->identity.epoch.generation);
	return code;
}

int store_restore_run(struct command_context *ctx)
{
	struct restore r = {0};
	char error[CONFIG_ERROR_MAX];
	const char *fix; /* suggests `witan init`, which would create another key */
	int code = install_locate(&r.install, ctx->config, "scheduler");

	if (code != EXIT_OK)
		return code;
	code = key_files_load_keyring(ctx->config, r.install.data_dir, &r.keyring, error, &fix);
	if (code != EXIT_OK)
		return fail(code,
			    "%s; a restore needs to read the original cluster's keyring at %s",
			    error, r.install.keyring_path);
	backup_reader_init(&r.backup, r.keyring.store_key);
	code = read_backup(ctx->line->arguments[0], &r.backup);
	if (code == EXIT_OK && !option_is_set(ctx->line, "--check"))
		code = ctx->config->store == CONFIG_STORE_EMBEDDED ? restore_embedded(&r, ctx)
								   : restore_external(&r, ctx);
	store_copy_close(r.target);
	backup_reader_fini(&r.backup);
	keyring_wipe(&r.keyring);
	return code;
}
