/* `witan store restore`: creates the configured store from a backup.
 *
 * The whole file is verified first. The store is then staged, read back and activated,
 * so an interrupted restore leaves no store and can be repeated. */
#include "cli/cmd/store_commands.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/base/prompt.h"
#include "cli/cmd/agent.h"
#include "cli/setup/install.h"
#include "cli/setup/key_files.h"
#include "cli/store_copy/backup_files.h"
#include "cli/store_copy/backup_gaps.h"
#include "cli/store_copy/database_copy.h"
#include "cli/store_copy/embedded_copy.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/proto/node_info.h"
#include "net/uv/blob_cache.h"
#include "sched/director/model/restored_state.h"
#include "sched/shared/state/backup_file.h"
#include "sched/worker/os/file_owner.h"

struct restore {
	struct install install;
	struct credentials credentials;
	const char *key_file; /* for a cluster of `witan agent`; otherwise NULL */
	const char *path;
	struct backup_reader backup;
	bool has_files; /* at least one */
	struct store_copy *target;
};

static int fail_backup(const char *path, enum err err)
{
	if (err == ERR_WRONG_KEY)
		return fail(
			EXIT_CONFIG,
			"%s was encrypted with another key; install the keyring of the cluster "
			"that it was taken from, or pass its --key-file or, in secure mode, its "
			"--credentials",
			path);
	if (err == ERR_VERSION)
		return fail(EXIT_CONFIG, "%s needs a newer version of witan", path);
	if (err == ERR_MALFORMED)
		return fail(EXIT_ERROR, "%s is not a witan backup", path);
	return fail(EXIT_ERROR, "%s is damaged or incomplete; use another backup", path);
}

static int parse_backup(const struct restore *r, struct backup_reader *backup,
			struct backup_files *files)
{
	const struct credentials *credentials = &r->credentials;
	const char *path = r->path;
	FILE *file = fopen(path, "re");
	uint8_t chunk[BUFSIZ];
	enum err err = OK;
	int code = EXIT_OK;

	backup_reader_init(backup, credentials_stable_secret(credentials));
	/* For a backup from before the conversion to secure mode. */
	if (!sodium_is_zero(credentials->shared_store_key, sizeof(credentials->shared_store_key)))
		backup->fallback_key = credentials->shared_store_key;
	backup->take_file_record = backup_files_take_record;
	backup->context = files;
	while (file && err == OK && !feof(file) && !ferror(file))
		err = backup_read(backup, bytes_of(chunk, fread(chunk, 1, sizeof(chunk), file)));
	if (!file || ferror(file))
		code = fail(EXIT_ERROR, "cannot read %s: %s", path, strerror(errno));
	if (file)
		fclose(file);
	backup->context = NULL;
	if (code != EXIT_OK || files->write_error != 0)
		return EXIT_ERROR;
	if (err == OK)
		err = backup_reader_is_complete(backup) ? restored_state_prepare(backup->map)
							: ERR_TRUNCATED;
	return err == OK ? EXIT_OK : fail_backup(path, err);
}

static void describe_backup(const struct restore *r, const struct backup_files *files)
{
	const struct backup_origin *origin = &r->backup.origin;

	printf("%s is intact: store %s, generation %" PRIu64 ", taken %s\n", r->path,
	       id_text(origin->store).s, origin->generation, text_time(origin->wall_us).s);
	if (origin->has_files)
		printf("it includes %" PRIu64 " file(s), %" PRIu64 " bytes\n", files->count,
		       files->bytes);
	backup_gaps_print(files, r->backup.map);
	fflush(stdout);
}

static int verify_backup(struct restore *r)
{
	struct backup_files files;

	backup_files_init(&files, NULL);
	const int code = parse_backup(r, &r->backup, &files);

	if (code == EXIT_OK)
		describe_backup(r, &files);
	r->has_files = files.count > 0;
	return backup_files_finish(&files) == EXIT_OK ? code : EXIT_ERROR;
}

/* Reads the backup a second time. Its last nonce depends on all of its content. */
static int restore_files(const struct restore *r)
{
	struct backup_reader again;
	struct backup_files files;

	/* The scheduler would otherwise delete the restored files with it. */
	if (!blob_cache_discard(r->install.data_dir))
		return fail(EXIT_ERROR, "cannot delete the worker's cache in %s/files: %s",
			    r->install.data_dir, strerror(errno));
	file_owner_adopt(r->install.data_dir);
	backup_files_init(&files, r->install.data_dir);
	int code = parse_backup(r, &again, &files);

	if (backup_files_finish(&files) != EXIT_OK)
		code = EXIT_ERROR;
	if (code == EXIT_OK &&
	    memcmp(again.cipher.nonce, r->backup.cipher.nonce, BACKUP_NONCE_LEN) != 0)
		code = fail(EXIT_ERROR, "%s was replaced during the restore; try again", r->path);
	if (code == EXIT_OK)
		printf("restored %" PRIu64 " file(s), %" PRIu64 " bytes\n", files.count,
		       files.bytes);
	backup_reader_fini(&again);
	return code;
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

	if (code == EXIT_OK && r->has_files)
		code = restore_files(r);
	if (code == EXIT_OK)
		code = store_copy_stage_verified(r->target, &identity, r->backup.map);
	return code == EXIT_OK ? r->target->ops->activate(r->target) : code;
}

/* Saved credentials are installed with a certificate for this node's key. */
static int prepare_data_dir(struct restore *r)
{
	const char *data_dir = r->install.data_dir;
	struct credentials own = {0};
	struct identity node;

	if (r->key_file)
		return key_files_create_agent_dir(data_dir, &r->credentials.keyring);
	int code = install_prepare_restore(&r->install);

	if (code != EXIT_OK || !credentials_has_ca_secret(&r->credentials) ||
	    key_files_has_credentials(data_dir))
		return code;
	file_owner_adopt(data_dir);
	code = key_files_load_identity(data_dir, &node);
	if (code == EXIT_OK) {
		credentials_issue(&r->credentials, node.public_key, ROLE_SCHEDULER, &own);
		code = key_files_write_credentials(data_dir, &own);
	}
	credentials_wipe(&own);
	identity_wipe(&node);
	return code;
}

static int restore_embedded(struct restore *r, const struct command_context *ctx)
{
	int code = check_unused(r->install.data_dir);

	if (code == EXIT_OK && !option_is_set(ctx->line, "--yes"))
		code = prompt_confirm("Once started, this scheduler replaces the state of every "
				      "node of the original cluster that it can reach.");
	if (code == EXIT_OK)
		code = prepare_data_dir(r);
	if (code == EXIT_OK)
		code = embedded_copy_open(&r->install, &r->credentials.keyring, &r->target);
	if (code == EXIT_OK)
		code = write_target(r, option_is_set(ctx->line, "--overwrite"));
	if (code == EXIT_OK && r->key_file)
		printf("restored into %s as generation %" PRIu64
		       ". Run `witan agent` with this key "
		       "and without --expect, here and on the other machines.\n",
		       r->install.data_dir, r->target->identity.epoch.generation);
	else if (code == EXIT_OK)
		printf("restored into %s as generation %" PRIu64 ". Start this scheduler%s, then "
		       "add the others with `witan invite` and `witan join`.\n",
		       r->install.data_dir, r->target->identity.epoch.generation,
		       r->install.has_systemd ? " (`systemctl enable --now scheduler`)" : "");
	/* As in the settings of a spare. Commands would look for the keys in a worker's directory. */
	if (code == EXIT_OK && !r->key_file && ctx->config->origin[SETTING_role] == ORIGIN_FILE &&
	    ctx->config->role != ROLE_SCHEDULER)
		fprintf(stderr, "warning: first set `role = scheduler` in %s\n",
			r->install.config_path);
	return code;
}

static int restore_external(struct restore *r, const struct command_context *ctx)
{
	int code = database_copy_open(ctx->config, ctx->config->store, &r->credentials, &r->target);

	if (code == EXIT_OK && !option_is_set(ctx->line, "--yes"))
		code = prompt_confirm(
			"Schedulers that use this database will run the restored "
			"jobs. Any that use another store must be stopped permanently.");
	if (code == EXIT_OK)
		code = prepare_data_dir(r);
	if (code == EXIT_OK)
		code = write_target(r, option_is_set(ctx->line, "--overwrite"));
	if (code == EXIT_OK)
		printf("restored into %s as generation %" PRIu64 ". Start the schedulers.\n",
		       r->target->name, r->target->identity.epoch.generation);
	return code;
}

static int read_saved_credentials(const char *path, struct credentials *out)
{
	struct buffer file = BUFFER_INIT(CREDENTIALS_MAX);
	int code = EXIT_OK;

	key_files_forbid_core_dumps();
	const enum err err = file_read(path, &file);

	if (err != OK)
		code = fail(EXIT_CONFIG, "cannot read %s: %s", path, err_text(err));
	else if (credentials_decode(buffer_bytes(&file), out) != OK)
		code = fail(EXIT_CONFIG, "%s is not a credentials file, or is damaged", path);
	credentials_buffer_fini(&file);
	return code;
}

static int load_keys(struct restore *r, const struct command_context *ctx)
{
	const char *saved = option_value(ctx->line, "--credentials");
	const char *fix; /* suggests `witan init`, which would create another key */
	char error[CONFIG_ERROR_MAX];
	uint8_t saved_ca[32];
	int code = saved ? read_saved_credentials(saved, &r->credentials) : EXIT_OK;

	if (code != EXIT_OK || (saved && (option_is_set(ctx->line, "--check") ||
					  !key_files_has_credentials(r->install.data_dir))))
		return code;
	/* Installed credentials are kept, because they may be newer. */
	memcpy(saved_ca, r->credentials.trust.ca_key, sizeof(saved_ca));
	code = key_files_load_credentials(ctx->config, r->install.data_dir, &r->credentials, error,
					  &fix);
	if (code != EXIT_OK)
		return fail(
			code,
			"%s; a restore needs to read the original cluster's keyring at %s, or in "
			"secure mode --credentials; for a cluster of `witan agent`, give "
			"--key-file",
			error, r->install.keyring_path);
	if (saved && memcmp(saved_ca, r->credentials.trust.ca_key, sizeof(saved_ca)) != 0)
		return fail(EXIT_CONFIG,
			    "%s has the credentials of another cluster; move that directory away",
			    r->install.data_dir);
	return EXIT_OK;
}

static int locate_service(struct restore *r, const struct command_context *ctx)
{
	const int code = install_locate(&r->install, ctx->config, "scheduler");

	return code == EXIT_OK ? load_keys(r, ctx) : code;
}

static int locate_agent(struct restore *r, const struct command_context *ctx)
{
	if (option_is_set(ctx->line, "--credentials"))
		return fail(EXIT_USAGE, "give either --key-file or --credentials");
	if (ctx->config->store != CONFIG_STORE_EMBEDDED)
		return fail(EXIT_USAGE, "--key-file is for `witan agent`, which uses no database");
	int code = agent_select_cluster(ctx->config, r->key_file, &r->credentials);

	if (code == EXIT_OK)
		code = install_locate(&r->install, ctx->config, NULL);
	r->install.user = geteuid(); /* not user witan, even for root */
	r->install.group = getegid();
	return code;
}

static int run_restore(struct restore *r, const struct command_context *ctx)
{
	const struct credentials *credentials = &r->credentials;
	struct stat st;

	if (!keyring_has_store_key(&credentials->keyring))
		return fail(EXIT_CONFIG,
			    "a worker's credentials cannot decrypt a backup; use a scheduler's");
	r->path = ctx->line->arguments[0];
	int code = verify_backup(r);

	if (code == EXIT_OK && r->has_files && !option_is_set(ctx->line, "--check") &&
	    (stat(r->path, &st) != 0 || !S_ISREG(st.st_mode)))
		code = fail(EXIT_USAGE,
			    "a backup with files is read twice; save %s as a regular file first",
			    r->path);
	if (code == EXIT_OK && !option_is_set(ctx->line, "--check"))
		code = ctx->config->store == CONFIG_STORE_EMBEDDED ? restore_embedded(r, ctx)
								   : restore_external(r, ctx);
	store_copy_close(r->target);
	backup_reader_fini(&r->backup);
	return code;
}

int store_restore_run(struct command_context *ctx)
{
	struct restore r = {.key_file = option_value(ctx->line, "--key-file")};
	int code = r.key_file ? locate_agent(&r, ctx) : locate_service(&r, ctx);

	if (code == EXIT_OK)
		code = run_restore(&r, ctx);
	credentials_wipe(&r.credentials);
	return code;
}
