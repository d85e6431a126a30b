/* `witan login`, `logout` and `whoami`. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/prompt.h"
#include "cli/client/failover.h"
#include "cli/client/saved_login.h"
#include "cli/client/target.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "core/base/text.h"
#include "core/proto/column.h"
#include "sched/shared/api/access.h"

#define LOGOUT_TIMEOUT_MS 10000

static_assert(REMOTE_PASSWORD_SIZE > PASSWORD_MAX_LEN, "every password must fit");

static int fetch_identity(struct client *c, struct whoami_response *out)
{
	struct bytes body;
	int code = client_call_or_fail(c, RPC_WHOAMI, RPC_NO_ARGUMENTS, &body);

	if (code != EXIT_OK)
		return code;
	if (whoami_response_decode(body, out) != OK)
		return fail_bad_response();
	text_sanitize(out->principal.name, false);
	return EXIT_OK;
}

/* --- login --- */

static int confirm_fingerprint(const char *fingerprint)
{
	char reply[128], pasted[REMOTE_FINGERPRINT_SIZE];

	if (!isatty(STDIN_FILENO))
		return fail(
			EXIT_CONFIG,
			"cannot verify the TLS certificate: the cluster has its own CA; if `witan "
			"certificate` on a scheduler prints the same, add --ca-fingerprint %s",
			fingerprint);
	fprintf(stderr,
		"This cluster has its own CA, with the fingerprint\n  %s\n"
		"Compare it with the output of `witan certificate` on a scheduler.\n",
		fingerprint);
	int code = prompt_line("Trust it? (yes/no/fingerprint)", reply, sizeof(reply));
	if (code != EXIT_OK || !strcasecmp(reply, "yes") || !strcasecmp(reply, "y"))
		return code;
	if (!remote_fingerprint_parse(reply, pasted))
		return fail(EXIT_ERROR, "nothing was done");
	return !strcmp(pasted, fingerprint) ? EXIT_OK
					    : fail(EXIT_CONFIG, "the fingerprints differ");
}

/* Verify the server before asking for a secret. A pin that no longer matches is never replaced on a
 * mere yes. */
static int establish_trust(struct client *c, struct remote_config *login)
{
	char error[sizeof(c->error)], presented[REMOTE_TOKEN_SIZE];
	int code = client_start_https(c, login, presented);

	if (code == EXIT_OK)
		return code;
	if (code != EXIT_CONFIG || login->ca_file[0])
		return fail(code, "%s; `witan certificate` on a scheduler shows its address",
			    c->error);
	if (login->fingerprint[0])
		return fail(
			code,
			"%s; check `witan certificate` on a scheduler, then give --ca-fingerprint "
			"or --ca-file, or drop a saved pin with `witan logout`",
			c->error);
	memcpy(error, c->error, sizeof(error));
	login->inspect = true;
	code = client_start_https(c, login, presented);
	login->inspect = false;
	if (code != EXIT_OK || !remote_fingerprint_parse(presented, login->fingerprint))
		return fail(EXIT_CONFIG, "%s; for a private CA, add --ca-file", error);
	return confirm_fingerprint(login->fingerprint);
}

static int read_token(struct remote_config *login)
{
	int code = prompt_secret("Token", login->token, sizeof(login->token));

	if (code != EXIT_OK)
		return code;
	target_trim_token(login->token);
	if (!token_is_well_formed(bytes_str(login->token)))
		return fail(EXIT_USAGE, "that is not a token; `witan token create` prints one");
	return code;
}

/* The scheduler has responded before, so it now lacks a director or has failed. */
static int send_password(struct client *c, const struct remote_config *request,
			 char token[REMOTE_TOKEN_SIZE])
{
	const int64_t started_ms = monotonic_ms();
	int code;

	do
		code = client_start_https(c, request, token);
	while (code == EXIT_UNAVAILABLE && c->wait == WAIT_ALWAYS && failover_wait(c, started_ms));
	return code == EXIT_OK ? code : fail(code, "cannot log in: %s", c->error);
}

static int exchange_password(struct client *c, const char *user, struct remote_config *login)
{
	struct remote_config request = *login;
	int code = EXIT_OK;

	if (user)
		snprintf(request.user, sizeof(request.user), "%s", user);
	else
		code = prompt_line("User", request.user, sizeof(request.user));
	if (code == EXIT_OK && !principal_name_is_valid(request.user))
		code = fail(EXIT_USAGE, "invalid user: " PRINCIPAL_NAME_RULE);
	if (code == EXIT_OK)
		code = prompt_secret("Password", request.password, sizeof(request.password));
	if (code == EXIT_OK)
		code = send_password(c, &request, login->token);
	sodium_memzero(request.password, sizeof(request.password));
	return code;
}

static void report_login(const struct remote_config *login, const struct whoami_response *identity)
{
	const char *variable = target_overriding_variable(), *token = getenv("WITAN_TOKEN");
	char addresses[REMOTE_LIST_SIZE];

	printf("logged in to %s as %s (%s)%s%s\n",
	       remote_addresses_format(&login->addresses, addresses), identity->principal.name,
	       access_role_name(identity->principal.role), identity->expires_us ? " until " : "",
	       identity->expires_us ? text_time(identity->expires_us).s : "");
	if (variable)
		fprintf(stderr, "witan: while %s is set, it decides where commands go\n", variable);
	if (token && token[0])
		fputs("witan: while WITAN_TOKEN is set, commands use it instead of this login\n",
		      stderr);
}

static int run_login(struct command_context *ctx)
{
	const bool with_token = option_is_set(ctx->line, "--token-stdin");
	const char *user = ctx->line->arguments[0];
	struct remote_config *login = ctx->client->remote;
	struct whoami_response identity;

	if (!login)
		return fail(EXIT_USAGE, "name the cluster: witan login USER --address HOST");
	if (with_token && option_is_set(ctx->line, "--password-stdin"))
		return fail(EXIT_USAGE, "--token-stdin and --password-stdin cannot be combined");
	if (with_token && user)
		return fail(EXIT_USAGE,
			    "--token-stdin takes no argument: the token is read from stdin");
	if (!with_token && !user && !isatty(STDIN_FILENO))
		return fail(EXIT_USAGE, "give USER or --token-stdin; see `witan help login`");
	login->token[0] = '\0';
	int code = establish_trust(ctx->client, login);
	if (code == EXIT_OK)
		code = with_token ? read_token(login) : exchange_password(ctx->client, user, login);
	if (code == EXIT_OK)
		code = command_connect(ctx);
	if (code == EXIT_OK)
		code = fetch_identity(ctx->client, &identity);
	if (code == EXIT_OK)
		code = saved_logins_add(login);
	if (code == EXIT_OK)
		report_login(login, &identity);
	return code;
}

static const struct command_option login_options[] = {
	{.name = "--password-stdin",
	 .help = "Read the password from the first line of stdin (default without a terminal)"},
	{.name = "--token-stdin", .help = "Read a token instead of a password"},
	{0},
};

const struct command login_command = {
	.name = "login",
	.summary = "Log in to a remote cluster",
	.description =
		"Verifies the server, reads the password from the terminal or stdin, and saves the "
		"login in $XDG_CONFIG_HOME/witan/logins. Later commands then go to this cluster, "
		"unless an option or a variable names another one or a local node.\n"
		"If the cluster has its own CA, the first login shows its fingerprint and asks. "
		"Scripts need no login: set WITAN_ADDRESS, WITAN_TOKEN and WITAN_CA_FINGERPRINT.",
	.arguments = {{.name = "USER",
		       .help = "A user from `witan user add` (default: ask)",
		       .max_len = NAME_MAX_LEN,
		       .optional = true}},
	.options = {login_options},
	.examples = {"witan login ops --address s1.example.com,s2.example.com",
		     "cat ci.token | witan login --token-stdin --address https://jobs.example.com"},
	.scope = SCOPE_LOGIN,
	.run = run_login,
};

/* --- logout --- */

static int run_logout(struct command_context *ctx)
{
	struct client *c = ctx->client;
	char addresses[REMOTE_LIST_SIZE];

	if (!c->remote || !c->remote->token[0]) {
		puts("not logged in");
		return EXIT_OK;
	}
	int code = saved_logins_remove(c->remote);
	if (code != EXIT_OK)
		return code;
	code = client_call(c, RPC_LOGOUT, id_none, RPC_NO_ARGUMENTS, LOGOUT_TIMEOUT_MS, NULL);
	if (code != EXIT_OK && code != EXIT_DENIED) /* denied: it has ended already */
		return fail(code,
			    "deleted the saved login, but its session may stay valid until it "
			    "expires: %s",
			    c->error);
	printf("logged out of %s\n", remote_addresses_format(&c->remote->addresses, addresses));
	return EXIT_OK;
}

const struct command logout_command = {
	.name = "logout",
	.summary = "End a session and delete the saved login",
	.description =
		"A token that was saved with --token-stdin stays valid until `witan token revoke`.",
	.examples = {"witan logout"},
	.scope = SCOPE_LOGIN,
	.run = run_logout,
};

/* --- whoami --- */

static int run_whoami(struct command_context *ctx)
{
	static const char *const columns[] = {"name",    "role",    "expires",
					      "address", "account", NULL};
	struct client *c = ctx->client;
	char addresses[REMOTE_LIST_SIZE];
	struct whoami_response identity;
	struct listing_builder listing;
	int code = fetch_identity(c, &identity);

	if (code != EXIT_OK)
		return code;
	listing_init(&listing, columns, FRAME_MAX);
	listing_text(&listing, principal_text(identity.principal.uid, identity.principal.name).s);
	listing_text(&listing,
		     identity.principal.role ? access_role_name(identity.principal.role) : "local");
	listing_copy(&listing, cell_time(identity.expires_us));
	listing_text(&listing, c->remote ? remote_addresses_format(&c->remote->addresses, addresses)
					 : c->path);
	if (identity.principal.account[0])
		listing_text(&listing, identity.principal.account);
	else
		listing_nil(&listing);
	return render_builder(&listing, ctx->format, true);
}

const struct command whoami_command = {
	.name = "whoami",
	.summary = "Show where commands go, and as whom",
	.options = {output_options},
	.examples = {"witan whoami"},
	.run = run_whoami,
};
