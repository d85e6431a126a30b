/* sacctmgr: list a user's accounts, for programs that check theirs before they submit.
 *
 * The cluster has no list of accounts, and sbatch accepts any. So this prints those that are known
 * to be wanted: from variables, and from the user's jobs. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/base/fail.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/listings/jobs.h"
#include "cli/slurm/options/query_options.h"
#include "core/base/bytes_ops.h"

#define SUPPORTED "only `list user NAME format=account` is; see `witan user` and `witan limit`"

const struct slurm_option sacctmgr_options[] = {
	{"noheader", .letter = 'n'},
	{"parsable", .letter = 'p'},
	{"parsable2", .letter = 'P'},
	{"associations", 's', .has_no_effect = true},
	{0},
};

enum { ACCOUNT, QOS };

static const struct slurm_field fields[] = {
	{ACCOUNT, 0, "Account", .width = 10},
	{QOS, 0, "QOS", .width = 20},
	{0},
};

struct listing {
	struct words users, accounts, fields;
};

/* Whether `word` is `name` or its plural, in any case. */
static bool is_keyword(const char *word, const char *name)
{
	return !strcasecmp(word, name) || !strcasecmp(word, slurm_printf("%ss", name));
}

static void add_new(struct words *words, const char *list)
{
	const struct words items = words_split(list, ",");

	for (uint32_t i = 0; i < items.count; i++)
		if (!words_contain(words, items.items[i]))
			words_add(words, items.items[i]);
}

static bool read_argument(const char *word, struct listing *out)
{
	const size_t len = strcspn(word, "=");
	const char *key = slurm_copy(bytes_of(word, len));

	if (!word[len]) {
		const bool is_modifier = !strncasecmp(word, "with", 4);

		if (!is_modifier && strcasecmp(word, "where") != 0)
			add_new(&out->users, word);
		return !is_modifier || !strncasecmp(word, "withassoc", 9);
	}
	if (is_keyword(key, "format"))
		words_add(&out->fields, word + len + 1);
	else if (is_keyword(key, "user") || is_keyword(key, "name"))
		add_new(&out->users, word + len + 1);
	else if (is_keyword(key, "account"))
		add_new(&out->accounts, word + len + 1);
	else
		return is_keyword(key, "cluster"); /* sbatch accepts any */
	return true;
}

/* `context` is a buffer of accounts, with a comma before and after each. */
static void note_account(void *context, const struct slurm_job *job)
{
	struct buffer *list = context;
	const char *account = slurm_option(job->options, "account");

	if (!account)
		return;
	const char *item = slurm_printf(",%s,", account);

	if (!memmem(list->data, list->len, item, strlen(item)))
		buffer_must_append(list, bytes_str(item + 1));
}

static struct words known_accounts(const struct words *users)
{
	struct slurm_jobs jobs = {.users = users->count ? words_join(users, ",") : NULL};
	struct words accounts = {0};

	add_new(&accounts, getenv("SBATCH_ACCOUNT"));
	add_new(&accounts, getenv("SLURM_WITAN_ACCOUNTS"));
	if (accounts.count == 0)
		words_add(&accounts, "default");
	/* In Slurm, this command works without the controller. */
	const struct rpc_response probe =
		slurm_try(RPC_JOB_STATS, RPC_NO_ARGUMENTS, SLURM_RETRY_MS);

	if (probe.code != EXIT_OK) {
		print_warning("leaving out the accounts of earlier jobs: %s",
			      slurm_copy(probe.error));
		return accounts;
	}
	AUTO_BUFFER used = BUFFER_INIT(SIZE_MAX / 2);

	buffer_must_append(&used, BYTES(","));
	(void)slurm_jobs_visit(&jobs, note_account, &used);
	add_new(&accounts, slurm_copy(buffer_bytes(&used)));
	return accounts;
}

static bool lists_associations(const struct words *words)
{
	return words->count >= 2 &&
	       (!strcasecmp(words->items[0], "list") || !strcasecmp(words->items[0], "show")) &&
	       (is_keyword(words->items[1], "user") || !strncasecmp(words->items[1], "assoc", 5));
}

int sacctmgr_run(struct slurm_options *options)
{
	const struct words *words = &options->arguments;
	struct slurm_format format = {0};
	struct listing listing = {0};

	if (!lists_associations(words))
		return slurm_fail("`%s` is not supported; " SUPPORTED, words_join(words, " "));
	for (uint32_t i = 2; i < words->count; i++)
		if (!read_argument(words->items[i], &listing))
			return slurm_fail("`%s` is not supported; " SUPPORTED, words->items[i]);
	if (listing.fields.count == 0)
		return slurm_fail("a listing without format= is not supported; " SUPPORTED);
	const char *error =
		slurm_format_parse_report(fields, words_join(&listing.fields, ","), &format);

	if (error)
		return slurm_fail("%s", error);
	const struct words accounts =
		listing.accounts.count ? listing.accounts : known_accounts(&listing.users);

	query_begin_report(options, &format, NULL);
	for (uint32_t row = 0; row < accounts.count; row++) {
		const char *cells[SLURM_COLUMNS_MAX];

		for (uint32_t i = 0; i < format.count; i++)
			cells[i] =
				format.columns[i].field->id == ACCOUNT ? accounts.items[row] : "";
		slurm_format_print(&format, cells);
	}
	return 0;
}
