/* Combines flags, environment variables and saved logins. */
#include "cli/client/target.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/base/agent_dir.h"
#include "cli/base/agent_socket.h"
#include "cli/base/fail.h"
#include "cli/base/options.h"
#include "cli/client/known_schedulers.h"
#include "cli/client/saved_login.h"
#include "core/base/bytes_ops.h"

#define LOCAL_ADDRESS "local"

/* An empty variable counts as unset. */
static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value && value[0] ? value : NULL;
}

const char *target_overriding_variable(void)
{
	static const char *const names[] = {"WITAN_ADDRESS", "WITAN_SOCKET", "WITAN_DATA_DIR",
					    "WITAN_CONFIG"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (variable(names[i]))
			return names[i];
	return NULL;
}

/* Returns NULL for an option that selects a local node. */
static const char **flag_slot(struct target_flags *flags, const char *name)
{
	if (!strcmp(name, "--address"))
		return &flags->address;
	if (!strcmp(name, "--ca-file"))
		return &flags->ca_file;
	return !strcmp(name, "--ca-fingerprint") ? &flags->fingerprint : NULL;
}

int target_take_flags(int *argc, char **argv, struct target_flags *out)
{
	bool options_ended = false;
	int kept = 0;

	*out = (struct target_flags){0};
	for (int i = 0; i < *argc; i++) {
		const char *value = NULL;

		options_ended = options_ended || !strcmp(argv[i], "--");
		const struct command_option *option =
			options_ended ? NULL : connection_option_find(argv[i], &value);
		const char **slot = option ? flag_slot(out, option->name) : NULL;
		if (!slot) {
			out->local_option = option ? option->name : out->local_option;
			argv[kept++] = argv[i];
			continue;
		}
		if (!value && i + 1 < *argc && argv[i + 1][0] != '-')
			value = argv[++i];
		if (!value || !value[0])
			return fail(EXIT_USAGE, "%s needs a value: %s %s", option->name,
				    option->name, option->value);
		*slot = value;
	}
	if (kept < *argc)
		argv[kept] = NULL;
	*argc = kept;
	return EXIT_OK;
}

static int read_trust(const struct target_flags *flags, struct remote_config *out)
{
	const bool from_flags = flags->ca_file || flags->fingerprint;
	const char *ca_file = from_flags ? flags->ca_file : variable("WITAN_CA_FILE");
	const char *fingerprint =
		from_flags ? flags->fingerprint : variable("WITAN_CA_FINGERPRINT");
	const int code = from_flags ? EXIT_USAGE : EXIT_CONFIG;

	if (ca_file && fingerprint)
		return fail(code, "give either a CA file or a CA fingerprint, not both");
	if (fingerprint && !remote_fingerprint_parse(fingerprint, out->fingerprint))
		return fail(code,
			    "%s takes `sha256:` and 64 hex digits, as `witan certificate` prints "
			    "them on a scheduler",
			    from_flags ? "--ca-fingerprint" : "WITAN_CA_FINGERPRINT");
	if (ca_file && (!realpath(ca_file, out->ca_file) || access(ca_file, R_OK) != 0))
		return fail(EXIT_CONFIG, "cannot read the CA file %s: %s", ca_file,
			    strerror(errno));
	if (strchr(out->ca_file, '\n'))
		return fail(code, "the path of the CA file contains a line break");
	return EXIT_OK;
}

void target_trim_token(char *token)
{
	const struct bytes trimmed = bytes_trim(bytes_str(token), " \t\n\v\f\r");

	memmove(token, trimmed.data, trimmed.len);
	token[trimmed.len] = '\0';
}

/* `login` and `logout` manage saved logins, so they neither use WITAN_TOKEN nor guess a cluster. */
static int read_credentials(const struct command *root, const struct saved_logins *logins,
			    struct remote_config *out)
{
	const bool manages_logins = root->scope == SCOPE_LOGIN;
	const char *token = manages_logins ? NULL : variable("WITAN_TOKEN");
	const struct remote_config *login = saved_logins_find(logins, out);

	/* This may be another address of the default cluster. Its pin will tell. */
	if (!login && !token && !manages_logins && !out->ca_file[0] && !out->fingerprint[0] &&
	    logins->has_default && logins->items[0].fingerprint[0])
		login = &logins->items[0];
	if (login) {
		memcpy(out->token, login->token, sizeof(out->token));
		memcpy(out->ca_file, login->ca_file, sizeof(out->ca_file));
		memcpy(out->fingerprint, login->fingerprint, sizeof(out->fingerprint));
	}
	if (!token)
		return EXIT_OK;
	snprintf(out->token, sizeof(out->token), "%s", token);
	target_trim_token(out->token);
	if (strlen(token) >= sizeof(out->token) || !remote_token_is_valid(out->token))
		return fail(EXIT_CONFIG, "WITAN_TOKEN is too long, or contains white space or "
					 "unprintable characters");
	return EXIT_OK;
}

/* Commands that set up or run a node ignore everything but the flag, which they refuse. */
static bool is_local(const struct command *root, const struct target_flags *flags,
		     const char *address)
{
	if (address && !strcmp(address, LOCAL_ADDRESS))
		return true;
	if (flags->address)
		return false;
	if (flags->local_option ||
	    (root->settings != SETTINGS_CLIENT && root->scope != SCOPE_LOCAL))
		return true;
	return !address && root->scope != SCOPE_LOGIN && target_overriding_variable();
}

static void report_unused_agent(const struct command *root)
{
	char data_dir[AGENT_DIR_MAX];

	if (root->scope != SCOPE_LOGIN && agent_dir_find(data_dir) &&
	    agent_dir_is_running(data_dir))
		print_notice("using your saved login; for your `witan agent`, set "
			     "WITAN_ADDRESS=" LOCAL_ADDRESS);
}

static int resolve_remote(const struct command *root, const struct target_flags *flags,
			  const char *address, const struct saved_logins *logins,
			  struct target *out)
{
	if (flags->local_option)
		return fail(EXIT_USAGE, "--address and %s cannot be combined", flags->local_option);
	if (address) {
		const char *problem = remote_addresses_parse(address, &out->remote.addresses);

		out->origin = flags->address ? "--address" : "WITAN_ADDRESS";
		if (problem)
			return fail(flags->address ? EXIT_USAGE : EXIT_CONFIG, "invalid %s: %s",
				    out->origin, problem);
	} else if (logins->has_default) {
		out->origin = "your saved login";
		out->remote.addresses = logins->items[0].addresses;
		report_unused_agent(root);
	} else {
		return EXIT_OK;
	}
	int code = read_trust(flags, &out->remote);

	if (code == EXIT_OK)
		code = read_credentials(root, logins, &out->remote);
	/* --address is how a user asks one particular scheduler. It may have passed to another cluster, so
	 * a login there learns afresh. */
	if (flags->address)
		out->remote.follows = root->scope == SCOPE_LOGIN;
	else if (code == EXIT_OK)
		known_schedulers_load(&out->remote);
	return code;
}

int target_resolve(const struct command *root, const struct target_flags *flags, struct target *out)
{
	const char *address = flags->address ? flags->address : variable("WITAN_ADDRESS");
	int code = EXIT_OK;

	if (root->scope == SCOPE_LOGIN && flags->local_option)
		return fail(EXIT_USAGE,
			    "`witan %s` takes --address, not %s: a local node needs no login",
			    root->name, flags->local_option);
	if (!is_local(root, flags, address)) {
		struct saved_logins logins;

		code = saved_logins_load(&logins);
		if (code == EXIT_OK)
			code = resolve_remote(root, flags, address, &logins, out);
		saved_logins_fini(&logins);
	}
	if (code == EXIT_OK && !out->origin && (flags->ca_file || flags->fingerprint))
		return fail(EXIT_USAGE, "--ca-file and --ca-fingerprint need a remote --address");
	return code;
}
