/* Follows the creators and owners in the listings of tokens, invites and calendar entries. */
#include "cli/cmd/user_leftovers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/client/pages.h"
#include "core/base/must.h"
#include "sched/shared/api/record_columns.h"

struct search {
	struct client *client;
	struct table_string *logins; /* the user, and then the tokens that lead back to them */
	uint32_t login_count;
	uint32_t found_count;
};

static bool read_listing(struct client *client, enum rpc_method method, struct table *out)
{
	struct pages pages = {.method = method, .arguments = RPC_NO_ARGUMENTS};
	struct bytes listing;

	if (pages_read_all(&pages, client, &listing) != EXIT_OK)
		return false;
	if (table_decode(listing, out) == OK)
		return true;
	snprintf(client->error, sizeof(client->error), BAD_RESPONSE_MESSAGE);
	return false;
}

static bool has_login(const struct search *search, struct table_string name)
{
	for (uint32_t i = 0; i < search->login_count; i++)
		if (strcmp(search->logins[i].s, name.s) == 0)
			return true;
	return false;
}

static void print_leftover(struct search *search, const char *kind, const char *command,
			   struct table_string name)
{
	printf("%s %s is still active. To end it: witan %s %s\n", kind, name.s, command, name.s);
	search->found_count++;
}

static void add_tokens_of(struct search *search, const struct table *tokens, const char *creator)
{
	for (uint32_t row = 0; row < tokens->row_count; row++) {
		if (strcmp(table_string(tokens, row, &token_columns[TOKEN_CREATOR]).s, creator) !=
		    0)
			continue;
		const struct table_string name =
			table_string(tokens, row, &token_columns[TOKEN_NAME]);

		if (has_login(search, name))
			continue;
		search->logins[search->login_count++] = name;
		print_leftover(search, "Token", "token revoke", name);
	}
}

static bool find_tokens(struct search *search, const char *user)
{
	AUTO_TABLE tokens = {0};

	if (!read_listing(search->client, RPC_TOKENS, &tokens))
		return false;
	search->logins = must_calloc(tokens.row_count + 1, sizeof(*search->logins));
	snprintf(search->logins[0].s, sizeof(search->logins[0].s), "%s", user);
	search->login_count = 1;
	for (uint32_t i = 0; i < search->login_count; i++)
		add_tokens_of(search, &tokens, search->logins[i].s);
	return true;
}

static bool is_used_up(const struct table *invites, uint32_t row)
{
	return strcmp(table_string(invites, row, &invite_columns[INVITE_USES_LEFT]).s, "0") == 0;
}

static bool find_invites(struct search *search)
{
	AUTO_TABLE invites = {0};

	if (!read_listing(search->client, RPC_INVITES, &invites))
		return false;
	for (uint32_t row = 0; row < invites.row_count; row++)
		if (!is_used_up(&invites, row) &&
		    has_login(search, table_string(&invites, row, &invite_columns[INVITE_CREATOR])))
			print_leftover(search, "Invite", "invite revoke",
				       table_string(&invites, row, &invite_columns[INVITE_ID]));
	return true;
}

static bool find_entries(struct search *search)
{
	const struct column *columns = calendar_columns;
	AUTO_TABLE entries = {0};

	if (!read_listing(search->client, RPC_CALENDARS, &entries))
		return false;
	for (uint32_t row = 0; row < entries.row_count; row++)
		if (!column_read(&entries, row, &columns[CALENDAR_PAUSED]).number &&
		    has_login(search, table_string(&entries, row, &columns[CALENDAR_OWNER])))
			print_leftover(search, "Calendar entry", "calendar pause",
				       table_string(&entries, row, &columns[CALENDAR_NAME]));
	return true;
}

int user_leftovers_report(struct client *client, const char *user)
{
	struct search search = {.client = client};
	const bool is_complete =
		find_tokens(&search, user) && find_invites(&search) && find_entries(&search);

	free(search.logins);
	fflush(stdout);
	if (!is_complete)
		return fail(EXIT_ERROR,
			    "cannot list what %s has left active: %s; check `witan token list`, "
			    "`witan invite list` and `witan calendar list`",
			    user, client->error);
	if (search.found_count > 0)
		return fail(EXIT_ERROR,
			    "%u token(s), invite(s) or calendar entries of %s are still active, "
			    "because the director runs an older release; run the commands above",
			    search.found_count, user);
	return EXIT_OK;
}
