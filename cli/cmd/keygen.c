/* `witan keygen`: make the key of a new cluster for `witan agent`. It is a shared-key invite without
 * an address. */
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/setup/key_files.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/proto/invite.h"

static bool write_line(int fd, const char *text)
{
	return fd_write_all(fd, bytes_str(text)) && fd_write_all(fd, BYTES("\n"));
}

static int save_key(const char *path, const char *key)
{
	AUTO_FD fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 && errno == EEXIST)
		return fail(EXIT_ERROR,
			    "%s exists, and may be a cluster's key; choose another name", path);
	if (fd < 0)
		return fail(EXIT_ERROR, "cannot create %s: %s", path, strerror(errno));
	if (write_line(fd, key) && fsync(fd) == 0)
		return EXIT_OK;
	fail(EXIT_ERROR, "cannot write %s: %s", path, strerror(errno));
	unlink(path);
	return EXIT_ERROR;
}

static int run_keygen(struct command_context *ctx)
{
	const char *path = ctx->line->argument_count > 0 ? ctx->line->arguments[0] : "-";
	const char *cluster = option_value(ctx->line, "--cluster");
	struct invite invite = {0};
	char key[INVITE_TEXT_MAX];

	key_files_forbid_core_dumps();
	int code = key_files_check_cluster_name(cluster);

	if (code != EXIT_OK)
		return code;
	key_files_generate_keyring(cluster, &invite.ring);
	must_ok(invite_format(&invite, key));
	if (strcmp(path, "-") != 0)
		code = save_key(path, key);
	else if (!write_line(STDOUT_FILENO, key))
		code = fail(EXIT_ERROR, "cannot print the key: %s", strerror(errno));
	if (code == EXIT_OK)
		fprintf(stderr,
			"Made the key of cluster %s. Copy it to each of N machines, and run "
			"there:\n"
			"    witan agent --key-file FILE --expect N\n"
			"Whoever has the key can run any command as you on all of them.\n",
			invite.ring.cluster);
	sodium_memzero(&invite, sizeof(invite));
	sodium_memzero(key, sizeof(key));
	return code;
}

static const struct command_option options[] = {
	{.name = "--cluster",
	 .value = "NAME",
	 .help = "Name of the cluster (default: the host name and a random suffix)"},
	{0},
};

const struct command keygen_command = {
	.name = "keygen",
	.summary = "Make the key of a new cluster for `witan agent`",
	.description = "The key grants everything: whoever has it can join the cluster, read its "
		       "traffic, and run any command on every machine as the user of its agent.",
	.arguments = {{.name = "FILE",
		       .help = "A new file, which only you can read (default: print the key)",
		       .kind = VALUE_FILE,
		       .optional = true}},
	.options = {options},
	.examples = {"witan keygen cluster.key"},
	.settings = SETTINGS_AGENT,
	.run = run_keygen,
};
