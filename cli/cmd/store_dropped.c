/* `witan store dropped`: compares the replicas that a confirmed loss has set aside with the cluster. */
#include "cli/cmd/store_commands.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/shell_word.h"
#include "cli/client/arguments.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/install.h"
#include "cli/setup/key_files.h"
#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "net/os/data_dir.h"
#include "sched/shared/api/holders.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/embedded/salvage.h"

#define STORE_DIR          "store"
#define REQUEST_TIMEOUT_MS 10000
#define ROW_FORMAT         "%-36s  %-20s  %-9s  %-12s  %-16s  %-6s  %s\n"

/* ---- a disk whose store/ is another directory ---- */

struct aside_disk {
	struct disk_reader disk;
	const char *name;
};

struct aside_path {
	char s[PATH_MAX];
};

static struct aside_path redirect(const struct aside_disk *aside, const char *file)
{
	const bool is_in_store =
		strcmp(file, STORE_DIR) == 0 || text_has_prefix(file, STORE_DIR "/");
	struct aside_path path;

	if (is_in_store)
		snprintf(path.s, sizeof(path.s), "%s%s", aside->name, file + strlen(STORE_DIR));
	else
		snprintf(path.s, sizeof(path.s), "%s", file);
	return path;
}

static enum err read_aside(void *self, const char *file, struct buffer *out)
{
	const struct aside_disk *aside = self;

	return aside->disk.read(aside->disk.self, redirect(aside, file).s, out);
}

static enum err list_aside(void *self, const char *directory,
			   void (*visit)(void *context, const char *name), void *context)
{
	const struct aside_disk *aside = self;

	return aside->disk.list(aside->disk.self, redirect(aside, directory).s, visit, context);
}

/* ---- the report ---- */

static void print_job(const struct job *job)
{
	const struct bytes argv = job_spec_step(&job->spec, 0).command;
	char command[256] = "", owner[NAME_MAX_LEN + 1];
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, argv);

	for (uint32_t i = 0; i < count && strlen(command) + 1 < sizeof(command); i++) {
		const struct bytes word = unpack_text(&u, argv.len);

		text_append(command, sizeof(command), "%s%.*s", i > 0 ? " " : "", BYTES_ARG(word));
	}
	text_sanitize(command, false);
	if (job->owner[0] != '\0' || job->account[0] != '\0')
		snprintf(owner, sizeof(owner), "%s", job->owner[0] ? job->owner : job->account);
	else
		snprintf(owner, sizeof(owner), "uid %u", job->uid);
	printf(ROW_FORMAT, id_text(job->id).s, text_time(job->submitted_us).s,
	       job_state_name(job_final_state(job)), owner,
	       job->spec.name[0] != '\0' ? job->spec.name : "-", job->spec.always ? "yes" : "-",
	       command);
}

struct stored_job {
	uint64_t submitted_us;
	struct bytes record;
};

struct comparison {
	struct client *client;
	const struct kv *map;    /* the state that was set aside */
	struct stored_job *jobs; /* in that state, oldest first */
	uint32_t job_count, job_capacity;
	size_t unknown_count, cancelled_count;
	bool has_fence;
	struct table holders;  /* the cluster's */
	bool *has_lower_fence; /* for each of those */
};

static int compare_submission(const void *a, const void *b)
{
	const struct stored_job *x = a, *y = b;

	return (x->submitted_us > y->submitted_us) - (x->submitted_us < y->submitted_us);
}

static int list_jobs(struct comparison *c)
{
	struct bytes key = state_key_prefix(STATE_JOB), value, name;
	struct job job;

	while (kv_next(c->map, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_JOB) {
		if (job_decode(value, &job) != OK)
			return fail(EXIT_ERROR, "cannot decode a job that was set aside");
		GROW(c->jobs, c->job_capacity, c->job_count + 1, 64);
		c->jobs[c->job_count++] = (struct stored_job){job.submitted_us, value};
	}
	if (c->job_count > 0)
		qsort(c->jobs, c->job_count, sizeof(*c->jobs), compare_submission);
	return EXIT_OK;
}

static int visit_jobs(struct comparison *c, int (*visit)(struct comparison *, const struct job *))
{
	struct job job;
	int code = EXIT_OK;

	for (uint32_t i = 0; code == EXIT_OK && i < c->job_count; i++) {
		must_ok(job_decode(c->jobs[i].record, &job));
		code = visit(c, &job);
	}
	return code;
}

static void add_row(const struct job *job, size_t *count)
{
	if (*count == 0)
		printf("\n" ROW_FORMAT, "ID", "SUBMITTED", "STATE", "OWNER", "NAME", "ALWAYS",
		       "COMMAND");
	print_job(job);
	(*count)++;
}

/* `state` is JOB_NONE if the cluster does not know the job. */
static int fetch_state(struct client *client, const struct job *job, enum job_state *state)
{
	const struct id_text id = id_text(job->id);
	struct bytes body;
	const int code = client_call(client, RPC_JOB, id_none, ARGUMENTS(job_request_encode, id.s),
				     REQUEST_TIMEOUT_MS, &body);

	*state = JOB_NONE;
	if (code != EXIT_OK)
		return client->error_kind == RPC_ERROR_NOT_FOUND ? EXIT_OK
								 : fail(code, "%s", client->error);
	AUTO_TABLE table = table_decode_or_empty(body);

	*state = table_job_state(&table, 0);
	return *state == JOB_NONE ? fail_bad_response() : EXIT_OK;
}

static int print_if_unknown(struct comparison *c, const struct job *job)
{
	enum job_state state;
	const int code = fetch_state(c->client, job, &state);

	c->has_fence |= job->always.fence != 0;
	if (code == EXIT_OK && state == JOB_NONE)
		add_row(job, &c->unknown_count);
	return code;
}

static int print_if_cancel_was_lost(struct comparison *c, const struct job *job)
{
	enum job_state state;

	if (job->state != JOB_CANCELLING && job_final_state(job) != JOB_CANCELLED)
		return EXIT_OK;
	const int code = fetch_state(c->client, job, &state);

	if (state != JOB_NONE && state != JOB_CANCELLING && !job_state_is_ended(state))
		add_row(job, &c->cancelled_count);
	return code;
}

/* Fences count by owner and name, across replacements. A job without an attempt will get a higher one. */
static int mark_lower_fences(struct comparison *c, const struct job *job)
{
	if (job->always.fence == 0)
		return EXIT_OK;
	const struct owner owner = OWNER_OF(c->map, job);

	for (uint32_t row = 0; row < c->holders.row_count; row++) {
		const struct table *t = &c->holders;
		const uint64_t fence = column_read(t, row, &holder_columns[HOLDER_FENCE]).number;
		const struct bytes name = column_read(t, row, &holder_columns[HOLDER_NAME]).text;
		const struct bytes its_owner =
			column_read(t, row, &holder_columns[HOLDER_OWNER]).text;

		if (fence != 0 && fence < job->always.fence &&
		    bytes_equal(name, bytes_str(job->spec.name)) &&
		    bytes_equal(its_owner, bytes_str(owner_text(c->map, &owner).s)))
			c->has_lower_fence[row] = true;
	}
	return EXIT_OK;
}

static int print_lower_fences(struct comparison *c)
{
	const struct holders_query all = {0};
	struct bytes body;
	int code = client_call_or_fail(c->client, RPC_HOLDERS,
				       ARGUMENTS(holders_query_encode, &all), &body);

	if (code != EXIT_OK)
		return code;
	AUTO_TABLE holders = {0};

	if (table_decode(body, &holders) != OK)
		return fail_bad_response();
	c->holders = holders;
	c->has_lower_fence = must_calloc(holders.row_count + 1, sizeof(bool));
	code = visit_jobs(c, mark_lower_fences);
	for (uint32_t row = 0; row < holders.row_count; row++)
		if (c->has_lower_fence[row])
			printf("\n%s runs with a lower WITAN_FENCE than it had on the dropped "
			       "side, so "
			       "whatever checks fences refuses it. Start it again with a higher "
			       "one:\n"
			       "  witan job requeue %s\n",
			       table_string(&holders, row, &holder_columns[HOLDER_NAME]).s,
			       table_string(&holders, row, &holder_columns[HOLDER_JOB]).s);
	free(c->has_lower_fence);
	return code;
}

static void print_verdict(const char *path, size_t count, bool is_damaged)
{
	if (count == 0)
		printf("The cluster has every job %sin %s.\n",
		       is_damaged ? "that can be read " : "", path);
	else
		printf("\nThe cluster does not know these jobs of %s. Submit again those that you "
		       "still need. Some may have run, and one from before the loss may only have "
		       "left the cluster's history.\n",
		       path);
}

static int print_differences(struct comparison *c, const char *path, bool is_damaged)
{
	int code = visit_jobs(c, print_if_unknown);

	if (code != EXIT_OK)
		return code;
	print_verdict(path, c->unknown_count, is_damaged);
	code = visit_jobs(c, print_if_cancel_was_lost);
	if (c->cancelled_count > 0)
		puts("\nThese jobs were cancelled or replaced on the dropped side, but are "
		     "unfinished "
		     "in the cluster. Run `witan job cancel ID`, or submit the replacement again.");
	return code == EXIT_OK && c->has_fence ? print_lower_fences(c) : code;
}

static int compare(struct client *client, const struct embedded_salvage *found, const char *path)
{
	struct comparison c = {.client = client, .map = found->map};
	int code = list_jobs(&c);

	if (code == EXIT_OK)
		code = print_differences(&c, path, found->damage[0] != '\0');
	free(c.jobs);
	return code;
}

static void print_way_to_clear(const char *path)
{
	char kept[PATH_MAX];

	snprintf(kept, sizeof(kept), "%.*s", (int)(strlen(path) - strlen(DROPPED_DIR_SUFFIX)),
		 path);
	printf("\nRepeat any other change from that time, such as a revocation of access. Then "
	       "clear "
	       "the problem, which deletes nothing:\n  mv -T %s",
	       shell_word(path).s);
	printf(" %s\n", shell_word(kept).s);
}

static int report(struct client *client, struct data_dir *dir, const struct keyring *keyring,
		  const char *path)
{
	struct aside_disk aside = {.disk = data_dir_disk(dir), .name = strrchr(path, '/') + 1};
	const struct disk_reader disk = {.self = &aside, .read = read_aside, .list = list_aside};
	struct embedded_salvage found;
	char error[200];

	if (embedded_salvage(keyring, &disk, &found, error) != OK)
		return fail(EXIT_ERROR,
			    "cannot read %s: %s; to give up its jobs and clear the problem, "
			    "remove " DROPPED_DIR_SUFFIX " from its name",
			    path, error);
	if (found.damage[0] == '\0' && found.last_sync_us == 0)
		snprintf(found.damage, sizeof(found.damage),
			 "it lacks a valid file `synced`, which tells where its log ends");
	const int code = compare(client, &found, path);

	kv_close(found.map);
	if (code != EXIT_OK)
		return code;
	print_way_to_clear(path);
	if (found.damage[0] == '\0')
		return EXIT_OK;
	(void)fflush(stdout);
	return fail(EXIT_ERROR, "the list may lack jobs, because %s is damaged: %s", path,
		    found.damage);
}

/* The user has chosen to give that state up, or has dealt with it, so it is no problem. */
static void print_way_to_compare(const char *path)
{
	printf("%s is not compared: it was set aside for another reason, such as `witan store "
	       "retire`, or its problem was cleared. To list its jobs that the cluster lacks, "
	       "rename "
	       "it, and repeat this command:\n  mv -T %s",
	       path, shell_word(path).s);
	printf(" %s" DROPPED_DIR_SUFFIX "\n", shell_word(path).s);
}

static int is_dropped_dir(const struct dirent *entry)
{
	return fnmatch(DROPPED_DIR_PATTERN, entry->d_name, 0) == 0;
}

static int is_aside_dir(const struct dirent *entry)
{
	return text_has_prefix(entry->d_name, STORE_DIR "-aside-");
}

/* Takes no lock, because the node runs, and never touches these directories. */
static int report_all(struct client *client, const char *data_dir, const struct keyring *keyring)
{
	struct data_dir dir = {.root_fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
	struct dirent **entries = NULL;
	const int count =
		dir.root_fd < 0 ? -1 : scandir(data_dir, &entries, is_aside_dir, alphasort);
	bool has_dropped_dir = false;
	int code = EXIT_OK;

	if (count < 0)
		code = fail(errno == EACCES ? EXIT_DENIED : EXIT_CONFIG, "cannot use %s: %s",
			    data_dir, strerror(errno));
	if (count == 0)
		printf("%s holds no state that was set aside\n", data_dir);
	for (int i = 0; i < count; i++)
		has_dropped_dir |= is_dropped_dir(entries[i]);
	for (int i = 0; i < count; i++) {
		char path[PATH_MAX + NAME_MAX + 2];

		snprintf(path, sizeof(path), "%s/%s", data_dir, entries[i]->d_name);
		if (!has_dropped_dir) {
			print_way_to_compare(path);
		} else if (is_dropped_dir(entries[i])) {
			const int result = report(client, &dir, keyring, path);

			code = code == EXIT_OK ? result : code;
		}
		free(entries[i]);
	}
	free(entries);
	if (dir.root_fd >= 0)
		close(dir.root_fd);
	return code;
}

int store_dropped_run(struct command_context *ctx)
{
	if (ctx->format != FORMAT_TABLE && ctx->format != FORMAT_WIDE)
		return fail(EXIT_USAGE, "`witan store dropped` prints only text; leave out -o");
	struct credentials *credentials = must_calloc(1, sizeof(*credentials));
	struct install install;
	int code = install_locate(&install, ctx->config, NULL);

	if (code == EXIT_OK)
		code = key_files_load_credentials_or_report(ctx->config, install.data_dir,
							    credentials);
	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code == EXIT_OK)
		code = report_all(ctx->client, install.data_dir, &credentials->keyring);
	credentials_wipe(credentials);
	free(credentials);
	return code;
}
