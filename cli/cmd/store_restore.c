/* `witan store restore`: creates a stopped scheduler's store from a backup.
 *
 * The whole file is verified first. The store is then built in a staging directory and renamed into
 * place, so an interrupted restore leaves no store and can be repeated. */
#include "cli/cmd/store_restore.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/base/prompt.h"
#include "cli/setup/install.h"
#include "cli/setup/key_files.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "net/os/data_dir.h"
#include "sched/director/model/restored_state.h"
#include "sched/keeper/os/file_owner.h"
#include "sched/store/embedded/import.h"

#define STORE_DIR   "store"
#define STAGING_DIR "restoring-" STORE_DIR

struct restore {
	struct install install;
	struct keyring keyring;
	struct backup_reader backup;
	struct data_dir dir;
	struct file_cache files;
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
	static const char *const names[] = {STORE_DIR, "node/generation"};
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

static enum err write_staged(void *context, const struct effect *effect)
{
	struct restore *r = context;
	char name[FILE_NAME_MAX + 1];

	snprintf(name, sizeof(name), STAGING_DIR "%s", effect->disk.file + strlen(STORE_DIR));
	if (effect->kind == EFFECT_SYNC)
		return data_dir_sync(&r->dir, &r->files, name);
	if (effect->kind == EFFECT_REMOVE)
		return data_dir_remove(&r->dir, &r->files, name, true);
	must(effect->kind == EFFECT_APPEND);
	data_dir_append(&r->dir, &r->files, name, effect->disk.offset, effect->disk.body,
			effect->disk.reserve);
	return OK;
}

static struct id random_id(void)
{
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	return id_from_random(random);
}

static int write_store(struct restore *r, struct id node)
{
	struct embedded_import import = {.map = r->backup.map,
					 .origin = r->backup.origin,
					 .store_key = r->keyring.store_key,
					 .node = node,
					 .voter = random_id(),
					 .generation_id = random_id(),
					 .uid = geteuid(),
					 .wall_us = clock_wall_us(),
					 .write = write_staged,
					 .context = r};

	/* The director recognizes restored jobs by this time, and a new machine's clock may lag. */
	if (import.wall_us <= import.origin.wall_us)
		import.wall_us = import.origin.wall_us + 1;
	file_cache_init(&r->files);
	enum err err = data_dir_remove(&r->dir, &r->files, STAGING_DIR, true);
	if (err == OK)
		err = embedded_import(&import);
	if (err == OK)
		err = data_dir_rename(&r->dir, &r->files, STAGING_DIR, STORE_DIR);
	if (err != OK)
		(void)!data_dir_remove(&r->dir, &r->files, STAGING_DIR, true);
	file_cache_fini(&r->files);
	if (err != OK)
		return fail(EXIT_ERROR, "cannot write the store in %s: %s", r->install.data_dir,
			    err_text(err));
	return EXIT_OK;
}

static int open_data_dir(struct restore *r)
{
	char root[PATH_MAX], error[DATA_DIR_ERROR_MAX];
	int code = install_prepare_restore(&r->install);

	if (code != EXIT_OK)
		return code;
	if (!realpath(r->install.data_dir, root))
		return fail(EXIT_CONFIG, "cannot use %s: %s", r->install.data_dir, strerror(errno));
	file_owner_adopt(root);
	if (data_dir_open(&r->dir, root, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	return EXIT_OK;
}

static int restore(struct restore *r, bool confirmed)
{
	struct identity identity;
	int code = check_unused(r->install.data_dir);

	if (code == EXIT_OK && !confirmed)
		code = prompt_confirm("Once started, this scheduler replaces the state of every "
				      "node of the original cluster that it can reach.");
	if (code == EXIT_OK)
		code = open_data_dir(r);
	if (code != EXIT_OK)
		return code;
	code = key_files_load_identity(r->install.data_dir, &identity);
	if (code == EXIT_OK)
		code = write_store(r, identity.id);
	identity_wipe(&identity);
	data_dir_close(&r->dir);
	if (code == EXIT_OK)
		printf("restored into %s as generation %" PRIu64 ". Start this scheduler%s, then "
		       "add the others with `witan invite` and `witan join`.\n",
		       r->install.data_dir, r->backup.origin.generation + 1,
		       r->install.has_systemd ? " (`systemctl enable --now scheduler`)" : "");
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
		code = restore(&r, option_is_set(ctx->line, "--yes"));
	backup_reader_fini(&r.backup);
	keyring_wipe(&r.keyring);
	return code;
}
