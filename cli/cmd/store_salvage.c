/* `witan store salvage`: replaces a damaged replica with a new generation made from its valid
 * prefix.
 *
 * The new replica is written to store-salvage-TIME/store/, read back, and exchanged with store/ in
 * one rename. store/ is thus always one of the two, and the damaged files are never written to. */
#include "cli/cmd/store_commands.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/prompt.h"
#include "cli/setup/install.h"
#include "cli/setup/key_files.h"
#include "cli/store_copy/copy.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/directory.h"
#include "net/os/data_dir.h"
#include "sched/director/model/restored_state.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/store/embedded/import.h"
#include "sched/store/embedded/salvage.h"
#include "sched/worker/os/file_owner.h"

#define STORE_DIR "store"

const struct command_option store_salvage_options[] = {
	{.name = "--check", .help = "Only report the damage and what would be missing"},
	{.name = "--force", .help = "Go on although other replicas exist, or nothing can be kept"},
	{0},
};

struct salvage {
	struct store_copy copy; /* the staged replica; must be first */
	struct install install;
	struct credentials credentials;
	struct data_dir dir;
	struct embedded_salvage found;

	char staging_name[48];
	struct data_dir staging;
	struct file_cache files;
};

/* ---- the report ---- */

static void print_kept(const struct embedded_salvage *found)
{
	struct bytes key = state_key_prefix(STATE_JOB), value, name;
	struct job job, newest = {0};
	size_t count = 0;

	while (kv_next(found->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_JOB) {
		count++;
		if (job_decode(value, &job) == OK && job.submitted_us >= newest.submitted_us)
			newest = job;
	}
	if (found->kept_index == 0) {
		puts("kept:    nothing");
		return;
	}
	printf("kept:    log entries 1 to %" PRIu64 ", with %zu job%s", found->kept_index, count,
	       count == 1 ? "" : "s");
	if (newest.submitted_us != 0)
		printf("; the newest is %s, submitted %s", id_text(newest.id).s,
		       text_time(newest.submitted_us).s);
	putchar('\n');
}

static void print_missing(const struct embedded_salvage *found)
{
	const uint64_t first = found->kept_index + 1;

	if (found->last_index >= first)
		printf("missing: log entries %" PRIu64 " to %" PRIu64, first, found->last_index);
	else
		printf("missing: no known log entry");
	if (found->last_sync_us != 0)
		printf("; the last recorded write was at %s\n", text_time(found->last_sync_us).s);
	else
		puts("; there may be more, because store/synced is missing or invalid");
	if (found->has_peers)
		puts("peers:   this store has other replicas, which may hold what is missing");
}

static int confirm(const struct salvage *s, const struct command_context *ctx)
{
	const bool force = option_is_set(ctx->line, "--force");

	if (s->found.has_peers && !force)
		return fail(EXIT_CONFIG,
			    "a salvage would supersede the other replicas. If one is intact, start "
			    "this node to recover from it, or run `witan director confirm-loss` "
			    "there. Otherwise add --force on the scheduler that keeps the most");
	if (s->found.kept_index == 0 && !force)
		return fail(EXIT_CONFIG,
			    "nothing can be kept; use `witan store restore` with a backup, or add "
			    "--force to go on with an empty state");
	if (option_is_set(ctx->line, "--yes"))
		return EXIT_OK;
	return prompt_confirm("The changes in the missing entries will be undone: their jobs are "
			      "forgotten, and older jobs may run again.");
}

/* ---- the new replica ---- */

static int fail_write(const struct salvage *s, const char *reason)
{
	return fail(EXIT_ERROR, "cannot write the store in %s: %s; store/ is unchanged",
		    s->install.data_dir, reason);
}

static enum err write_file(void *context, const struct effect *effect)
{
	struct salvage *s = context;

	if (effect->kind == EFFECT_SYNC)
		return data_dir_sync(&s->staging, &s->files, effect->disk.file);
	if (effect->kind == EFFECT_APPEND) /* an empty directory has nothing to remove */
		data_dir_append(&s->staging, &s->files, effect->disk.file, effect->disk.offset,
				effect->disk.body, effect->disk.reserve);
	return OK;
}

static int stage(struct store_copy *copy, const struct copy_identity *unused, const struct kv *map)
{
	struct salvage *s = (struct salvage *)copy;
	const uint64_t now_us = clock_wall_us();
	struct embedded_import import = {
		.map = map,
		.parent = &s->found.generation,
		.store_key = s->credentials.keyring.store_key,
		.voter = store_copy_random_id(),
		.generation_id = store_copy_random_id(),
		.uid = getuid(),
		/* The director recognizes the jobs of the old generation by this time. */
		.wall_us = now_us > s->found.last_sync_us ? now_us : s->found.last_sync_us + 1,
		.write = write_file,
		.context = s,
	};
	struct identity node;
	const int code = key_files_load_identity(s->install.data_dir, &node);

	(void)unused;
	if (code != EXIT_OK)
		return code;
	import.node = node.id;
	identity_wipe(&node);
	const enum err err = embedded_import(&import);

	return err == OK ? EXIT_OK : fail_write(s, err_text(err));
}

static int read_staged(struct store_copy *copy, struct kv **map)
{
	struct salvage *s = (struct salvage *)copy;
	const struct disk_reader disk = data_dir_disk(&s->staging);
	struct embedded_salvage staged;
	char error[200];

	if (embedded_salvage(&s->credentials.keyring, &disk, &staged, error) != OK)
		return fail_write(s, error);
	if (staged.damage[0] != '\0') {
		kv_close(staged.map);
		return fail_write(s, staged.damage);
	}
	*map = staged.map;
	return EXIT_OK;
}

/* From the exchange on, the staging directory holds the original files. */
static int activate(struct salvage *s, const char *stamp)
{
	const int root_fd = s->dir.root_fd, staging_fd = s->staging.root_fd;
	char kept[sizeof(s->staging_name) + sizeof(STORE_DIR)];

	snprintf(kept, sizeof(kept), STORE_DIR "-aside-%s", stamp);
	if (renameat2(staging_fd, STORE_DIR, root_fd, kept, RENAME_NOREPLACE) == 0)
		unlinkat(root_fd, s->staging_name, AT_REMOVEDIR);
	else
		snprintf(kept, sizeof(kept), "%s/" STORE_DIR, s->staging_name);
	if (fsync(root_fd) != 0)
		return fail(EXIT_ERROR, "cannot sync %s: %s; the original files are in %s/",
			    s->install.data_dir, strerror(errno), kept);
	printf("salvaged as generation %" PRIu64 "; the original files are in %s/%s. Start this "
	       "scheduler, repeat the missing changes, including any revocation of access, and "
	       "take "
	       "a backup.\n",
	       s->found.generation.number + 1, s->install.data_dir, kept);
	return EXIT_OK;
}

static int replace_replica(struct salvage *s)
{
	static const struct store_copy_ops ops = {.read = read_staged, .stage = stage};
	const time_t now_s = (time_t)(clock_wall_us() / 1000000);
	const int root_fd = s->dir.root_fd;
	char stamp[24] = "";
	struct tm tm;

	if (gmtime_r(&now_s, &tm) != NULL)
		strftime(stamp, sizeof(stamp), "%Y%m%d-%H%M%S", &tm);
	snprintf(s->staging_name, sizeof(s->staging_name), STORE_DIR "-salvage-%s", stamp);
	if (mkdirat(root_fd, s->staging_name, 0700) != 0)
		return fail_write(s, errno == EEXIST ? "try again in a second" : strerror(errno));
	s->staging.root_fd = directory_open(root_fd, s->staging_name);
	if (s->staging.root_fd < 0)
		return fail_write(s, strerror(errno));
	s->copy = (struct store_copy){.ops = &ops, .name = "a new replica"};
	int code = store_copy_stage_verified(&s->copy, &s->copy.identity, s->found.map);

	if (code == EXIT_OK &&
	    (fsync(root_fd) != 0 ||
	     renameat2(s->staging.root_fd, STORE_DIR, root_fd, STORE_DIR, RENAME_EXCHANGE) != 0))
		code = fail_write(s, strerror(errno));
	if (code == EXIT_OK)
		code = activate(s, stamp);
	else if (data_dir_remove(&s->dir, &s->files, s->staging_name, true) != OK)
		fail(code, "cannot remove the unfinished %s/", s->staging_name);
	close(s->staging.root_fd);
	return code;
}

/* ---- the command ---- */

static int salvage(struct salvage *s, const struct command_context *ctx)
{
	const struct disk_reader disk = data_dir_disk(&s->dir);
	const char *data_dir = s->install.data_dir;
	struct embedded_salvage *found = &s->found;
	char error[200];

	if (embedded_salvage(&s->credentials.keyring, &disk, found, error) != OK)
		return fail(EXIT_ERROR, "cannot read the store in %s: %s", data_dir, error);
	if (found->generation.number == 0)
		return fail(EXIT_CONFIG, "%s holds no recognizable store%s%s", data_dir,
			    found->damage[0] != '\0' ? ": " : "", found->damage);
	if (found->damage[0] == '\0') {
		printf("the store in %s is intact, with %" PRIu64 " log entries; nothing to do\n",
		       data_dir, found->kept_index);
		return EXIT_OK;
	}
	printf("damage:  %s\n", found->damage);
	print_kept(found);
	print_missing(found);
	fflush(stdout);
	if (option_is_set(ctx->line, "--check"))
		return EXIT_ERROR;
	if (restored_state_prepare(found->map) != OK)
		return fail(EXIT_CONFIG, "the store in %s needs a newer version of witan",
			    data_dir);
	const int code = confirm(s, ctx);

	return code == EXIT_OK ? replace_replica(s) : code;
}

static int lock_and_salvage(struct salvage *s, const struct command_context *ctx)
{
	char root[PATH_MAX], error[DATA_DIR_ERROR_MAX];

	if (!keyring_has_store_key(&s->credentials.keyring))
		return fail(EXIT_CONFIG,
			    "a worker's credentials cannot decrypt the store; run this "
			    "on a scheduler");
	if (!realpath(s->install.data_dir, root))
		return fail(EXIT_CONFIG, "cannot use %s: %s", s->install.data_dir, strerror(errno));
	file_owner_adopt(root);
	if (data_dir_open(&s->dir, root, error) != OK)
		return fail(EXIT_CONFIG, "a salvage needs a stopped scheduler: %s", error);
	file_cache_init(&s->files);
	const int code = salvage(s, ctx);

	kv_close(s->found.map);
	file_cache_fini(&s->files);
	data_dir_close(&s->dir);
	return code;
}

int store_salvage_run(struct command_context *ctx)
{
	struct salvage *s = must_calloc(1, sizeof(*s));

	int code = install_locate_scheduler(&s->install, ctx->config);

	if (code == EXIT_OK)
		code = key_files_load_credentials_or_report(ctx->config, s->install.data_dir,
							    &s->credentials);
	if (code == EXIT_OK)
		code = lock_and_salvage(s, ctx);
	credentials_wipe(&s->credentials);
	free(s);
	return code;
}
