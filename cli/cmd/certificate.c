/* `witan certificate`: what a client needs in order to trust a scheduler. */

#include "cli/base/retry.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "core/base/text.h"
#include "core/proto/https_status.h"

/* A scheduler is ready slightly before its listener has a certificate. */
#define START_TIMEOUT_MS 10000

int certificate_fetch_status(struct client *client, struct https_status *status)
{
	struct retry retry = retry_within(RETRY_IMMINENT, START_TIMEOUT_MS);

	do {
		struct bytes body;
		int code = client_call_or_fail(client, RPC_HTTPS_STATUS, RPC_NO_ARGUMENTS, &body);

		if (code != EXIT_OK)
			return code;
		if (https_status_decode(body, status) != OK)
			return fail(EXIT_ERROR, "cannot decode the node's response");
		if (status->state == HTTPS_LISTENING)
			return EXIT_OK;
		if (status->state == HTTPS_FAILED)
			return fail(EXIT_ERROR, "this scheduler is not serving HTTPS: %s",
				    status->error);
		if (status->state == HTTPS_DISABLED)
			return fail(EXIT_ERROR, "this node does not serve HTTPS; run the command "
						"on a scheduler whose public_port is not 0");
	} while (retry_wait(&retry));
	return fail(EXIT_TIMEOUT, "witan-http is still starting; see the scheduler's log");
}

static void add_optional(struct listing_builder *listing, const char *text)
{
	if (text[0])
		listing_text(listing, text);
	else
		listing_nil(listing);
}

static int print_status(const struct https_status *status, enum output_format format)
{
	static const char *const columns[] = {"url",     "source",  "fingerprint",
					      "expires", "problem", NULL};
	struct listing_builder listing;

	listing_init(&listing, columns, FRAME_MAX);
	listing_text(&listing, status->url);
	listing_text(&listing, status->fingerprint[0] ? "generated" : "public_cert_file");
	add_optional(&listing, status->fingerprint);
	listing_text(&listing, text_time(status->expires_us).s);
	add_optional(&listing, status->error);
	return render_builder(&listing, format, true);
}

static int run_certificate(struct command_context *ctx)
{
	struct https_status status = {0};
	int code = certificate_fetch_status(ctx->client, &status);

	if (code != EXIT_OK)
		return code;
	if (!option_is_set(ctx->line, "--pem"))
		return print_status(&status, ctx->format);
	if (!status.ca_pem[0])
		return fail(EXIT_ERROR,
			    "this scheduler uses public_cert_file; trust the CA that issued it");
	render_text(bytes_str(status.ca_pem));
	return EXIT_OK;
}

static const struct command_option certificate_options[] = {
	{.name = "--pem", .help = "Print the CA certificate instead"},
	{0},
};

const struct command certificate_command = {
	.name = "certificate",
	.summary = "Show a scheduler's HTTPS address and the CA to trust",
	.description = "The fingerprint is that of the cluster's CA, and is the same on every "
		       "scheduler. The expiry is that of this scheduler's certificate; a generated "
		       "one is renewed automatically.",
	.options = {certificate_options, json_output_options},
	.examples = {"witan certificate", "witan certificate --pem"},
	.run = run_certificate,
};
