/* `witan invite`: print the invite for `witan join`. */
#include <stdio.h>

#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/setup/install.h"
#include "cli/setup/key_files.h"

static int run_invite(struct command_context *ctx)
{
	char invite[INVITE_TEXT_MAX];
	struct keyring keyring = {0};
	struct install install;
	int code = install_locate(&install, ctx->config, NULL);

	if (code == EXIT_OK)
		code = key_files_load_keyring_or_report(ctx->config, install.data_dir, &keyring);
	if (code == EXIT_OK)
		code = install_format_invite(ctx->config, &keyring, invite);
	if (code == EXIT_OK)
		puts(invite);
	keyring_wipe(&keyring);
	return code;
}

const struct command invite_command = {
	.name = "invite",
	.summary = "Print an invite for adding another machine",
	.description = "The invite contains the cluster key and this node's address. Keep it "
		       "secret: anyone who has it can join.",
	.examples = {"sudo witan invite"},
	.settings = SETTINGS_NODE,
	.scope = SCOPE_LOCAL,
	.run = run_invite,
};
