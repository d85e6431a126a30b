/* Finds the names among a command's words, and asks the director for their jobs. */
#include "cli/job/job_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/client/item_list.h"
#include "core/base/must.h"

struct search {
	const char ***names;
	struct job_find_response *found;
	uint32_t
		skippable_count; /* the names that come first, and may be left out if they are bad */
	int skipped_code;
	/* Of the first other name that has no job. Until then, `failed_item` is the number of names. */
	uint32_t failed_item;
	int code;
	char error[RPC_ERROR_MAX + 1];
};

static bool is_name(enum value_kind kind, const char *word)
{
	return (kind == VALUE_JOB || kind == VALUE_ACTIVE_JOB) && word[0] &&
	       !job_word_is_reference(word);
}

/* The last argument of a command may repeat. */
static enum value_kind argument_kind(const struct command *command, uint32_t position)
{
	uint32_t i = 0;

	while (i < position && command->arguments[i + 1].name)
		i++;
	return command->arguments[i].kind;
}

/* Stores where the line points to each name, and returns their number.
 *
 * The jobs in the options of a submission are dependencies. A name there would often mean the job of an
 * earlier run of the script, and the director refuses it. */
static uint32_t list_names(struct command_line *line, const char ***out)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < line->argument_count; i++)
		if (is_name(argument_kind(line->command, i), line->arguments[i]))
			out[count++] = &line->arguments[i];
	if (line->command->takes_job_command)
		return count;
	for (uint32_t i = 0; i < line->option_count; i++) {
		struct option_use *use = &line->options[i];

		if (is_name(use->option->kind, use->value))
			out[count++] = &use->value;
	}
	return count;
}

static enum err encode_name(void *context, uint32_t item, struct buffer *arguments)
{
	const struct search *search = context;
	struct job_find_request request;

	snprintf(request.name, sizeof(request.name), "%s", *search->names[item]);
	return job_find_request_encode(&request, arguments);
}

/* As for an id, an unknown name is an error, and an ambiguous one is a usage error. */
static bool skip_if_bad(struct search *search, uint32_t item, const struct rpc_response *response)
{
	if (item >= search->skippable_count || response->code != EXIT_USAGE ||
	    response->kind == RPC_ERROR_UNSUPPORTED)
		return false;
	search->skipped_code = fail(response->kind == RPC_ERROR_NOT_FOUND ? EXIT_ERROR : EXIT_USAGE,
				    "%.*s", BYTES_ARG(response->error));
	return true;
}

static bool handle_name(void *context, uint32_t item, const struct rpc_response *response)
{
	struct search *search = context;
	struct job_find_response *found = &search->found[item];
	const bool is_found = response->code == EXIT_OK &&
			      job_find_response_decode(response->body, found) == OK &&
			      job_word_is_reference(found->reference);

	if (is_found || item > search->failed_item || skip_if_bad(search, item, response))
		return true;
	search->failed_item = item;
	search->code = response->code == EXIT_OK ? EXIT_ERROR : response->code;
	if (response->code == EXIT_OK)
		snprintf(search->error, sizeof(search->error), BAD_RESPONSE_MESSAGE);
	else if (response->kind == RPC_ERROR_UNSUPPORTED)
		snprintf(search->error, sizeof(search->error),
			 "`%s` is not a job id, and the cluster is too old to find jobs by name; "
			 "`witan jobs --all` lists the ids",
			 *search->names[item]);
	else
		snprintf(search->error, sizeof(search->error), "%.*s", BYTES_ARG(response->error));
	return true;
}

static int find_jobs(const struct client *c, struct search *search, uint32_t count)
{
	const struct pipeline requests = {.method = RPC_JOB_FIND,
					  .item_count = count,
					  .context = search,
					  .encode = encode_name,
					  .handle = handle_name};
	struct client lookup = *c; /* not connected yet; the command connects in its own way */

	for (uint32_t i = 0; i < count; i++)
		if (strlen(*search->names[i]) > JOB_WORD_MAX)
			return fail(EXIT_USAGE,
				    "`%.64s...` is too long for the id or name of a job",
				    *search->names[i]);
	search->failed_item = count;
	item_list_call(&requests, &lookup);
	client_close(&lookup);
	for (uint32_t i = 0; i < search->failed_item; i++) {
		const char *reference = search->found[i].reference;

		if (!reference[0]) {
			*search->names[i] = NULL;
			continue;
		}
		print_notice("%s is %.8s%s", *search->names[i], reference,
			     reference + job_word_base_len(reference));
		*search->names[i] = reference;
	}
	return search->code == EXIT_OK ? EXIT_OK : fail(search->code, "%s", search->error);
}

static uint32_t count_skippable_names(const struct command_line *line)
{
	const struct command_argument *argument = &line->command->arguments[0];
	uint32_t count = 0;

	for (uint32_t i = 0; argument->skips_bad_names && i < line->argument_count; i++)
		count += is_name(argument->kind, line->arguments[i]);
	return count;
}

static void remove_skipped_names(struct command_line *line)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < line->argument_count; i++)
		if (line->arguments[i])
			line->arguments[kept++] = line->arguments[i];
	line->argument_count = kept;
}

int job_names_resolve(struct command_line *line, const struct client *c,
		      struct job_find_response **storage, int *skipped_code)
{
	const char ***names =
		must_calloc(line->argument_count + line->option_count + 1, sizeof(*names));
	const uint32_t count = list_names(line, names);

	*storage = must_calloc(count + 1, sizeof(**storage));
	struct search search = {
		.names = names, .found = *storage, .skippable_count = count_skippable_names(line)};
	const int code = find_jobs(c, &search, count);

	free(names);
	remove_skipped_names(line);
	*skipped_code = search.skipped_code;
	/* Without any word, the command would select all jobs. */
	return code == EXIT_OK && line->argument_count == 0 ? search.skipped_code : code;
}
