/* Builds and sends the submit request. */
#include "cli/slurm/commands/submit.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/format/worker_row.h"
#include "cli/job/submit/idempotency_key.h"
#include "cli/job/submit/inheritance.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/options/job_variables.h"
#include "cli/slurm/options/placement.h"
#include "cli/slurm/runtime/account_key.h"
#include "cli/slurm/runtime/process.h"
#include "cli/slurm/runtime/rlimits.h"
#include "core/base/bytes_ops.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/job/spec/submit_request.h"

/* The job exists by then, so its number is worth a longer wait. */
#define NUMBER_TIMEOUT_MS 60000
#define TOKEN_VARIABLE    "WITAN_TOKEN"
#define USUAL_PATH        "/usr/local/bin:/usr/bin:/bin:/usr/local/lib/witan/slurm"

enum { COMMAND, ENVIRONMENT, SECRETS, DEPENDENCIES, INDEXES, REQUEST, BUFFER_COUNT };

struct builder {
	struct slurm_options *options;
	struct slurm_request request;
	struct slurm_payload *payload;
	struct job_spec *spec;
	struct buffer buffers[BUFFER_COUNT];
};

const char *slurm_stored_name(const char *name)
{
	return slurm_copy(text_prefix(bytes_str(name), NAME_MAX_LEN));
}

const char *slurm_job_reference(const char *text)
{
	const size_t len = strcspn(text, "_");
	uint32_t number, index;

	if (!slurm_parse_number(slurm_copy(bytes_of(text, len)), &number) || number == 0)
		return NULL;
	if (!text[len])
		return slurm_printf("n%u", number);
	return slurm_parse_number(text + len + 1, &index) ? slurm_printf("n%u.%u", number, index)
							  : NULL;
}

/* Each of these returns NULL or an error message. */

static const char *add_dependencies(const char *clause, struct dependency_list *list)
{
	static const char *const kinds[DEPENDENCY_SINGLETON] = {"afterany", "afterok", "afternotok",
								"after", "aftercorr"};
	const struct words parts = words_split(clause, ":");
	const bool is_bare = parts.count == 1 && slurm_job_reference(parts.items[0]);
	enum dependency_condition condition = DEPENDENCY_ENDED;

	if (words_have_empty(clause, ":")) /* as from an unset variable */
		return slurm_printf("--dependency: `%.100s` lacks a job id", clause);
	while (!is_bare && condition < DEPENDENCY_SINGLETON &&
	       strcmp(parts.items[0], kinds[condition]) != 0)
		condition++;
	if (condition == DEPENDENCY_SINGLETON || (!is_bare && parts.count < 2) ||
	    strchr(clause, '+'))
		return slurm_printf(
			"--dependency takes singleton, after:ID, afterany:ID, aftercorr:ID, "
			"afterok:ID and afternotok:ID, joined by `,` or `?`, not `%.100s`",
			clause);
	for (uint32_t i = !is_bare; i < parts.count; i++) {
		const char *job = slurm_job_reference(parts.items[i]);

		if (!job)
			return slurm_printf("--dependency: `%.100s` is not a job id",
					    parts.items[i]);
		if (dependency_list_add(list, bytes_str(job), condition) != OK)
			return "--dependency names too many jobs";
	}
	return NULL;
}

static const char *set_start(struct builder *b)
{
	const char *text = slurm_option(b->options, "dependency");
	const bool needs_one = text && strchr(text, '?');
	const bool has_aftercorr = text && strstr(text, "aftercorr");
	const struct words clauses = words_split(text, ",?");
	const char *error = NULL;
	struct dependency_list list = {0};

	if (text && text[0] && words_have_empty(text, needs_one ? "?" : ","))
		return slurm_printf("--dependency: `%.100s` has an empty item", text);
	b->spec->hold = slurm_option(b->options, "hold");
	/* The director refuses a time that has passed, but Slurm starts such a job at once. */
	if (b->request.begin_us / 1000000 > (uint64_t)time(NULL))
		b->spec->not_before_us = b->request.begin_us;
	for (uint32_t i = 0; !error && i < clauses.count; i++)
		if (strcmp(clauses.items[i], "singleton") != 0)
			error = add_dependencies(clauses.items[i], &list);
	if (words_contain(&clauses, "singleton") &&
	    dependency_list_add(&list, BYTES("-"), DEPENDENCY_SINGLETON) != OK)
		error = "--dependency names too many jobs";
	if (needs_one &&
	    (strchr(text, ',') || has_aftercorr || words_contain(&clauses, "singleton") ||
	     list.count > DEPENDENCY_SHORT_LIST_MAX))
		error = "--dependency: `?` joins at most 64 jobs, without commas, aftercorr or "
			"singleton";
	if (has_aftercorr && list.count > DEPENDENCY_SHORT_LIST_MAX)
		error = "--dependency: with aftercorr, it names at most 64 jobs";
	for (uint32_t i = 0; i < list.count; i++)
		list.items[i].is_alternative = needs_one;
	if (!error && dependencies_encode(list.items, list.count, &b->buffers[DEPENDENCIES]) != OK)
		error = ERROR_JOB_TOO_LARGE;
	dependency_list_fini(&list);
	b->spec->dependencies = buffer_bytes(&b->buffers[DEPENDENCIES]);
	return error;
}

static const char *set_array(struct builder *b)
{
	const char *indexes = slurm_option(b->options, "array");
	const char *expected = indexes ? job_array_parse_list(bytes_str(indexes),
							      &b->buffers[INDEXES], &b->spec->array)
				       : NULL;

	if (!expected)
		return NULL;
	return slurm_printf("%s takes %s, not `%.100s`", slurm_option_source(b->options, "array"),
			    expected, indexes);
}

/* A type of mail that witan does not send is no reason to refuse a job. */
static const char *set_mail(struct builder *b)
{
	const char *type = slurm_option(b->options, "mail-type");
	const char *user = slurm_option(b->options, "mail-user");
	uint32_t types = 0;

	for (struct bytes rest = bytes_str(type ? type : ""); rest.len > 0;) {
		const struct bytes word = bytes_split(rest, ',', &rest);
		uint32_t selected;

		if (!mail_types_parse(word, &selected))
			slurm_warn(
				b->options,
				slurm_printf("--mail-type: ignoring `%.*s`; only " MAIL_TYPE_NAMES
					     " has an effect",
					     BYTES_ARG(word)));
		types |= selected;
	}
	if (types == 0)
		return NULL;
	if (user && strlen(user) > MAIL_USER_MAX)
		return "--mail-user is longer than 255 bytes";
	mail_types_format(types, b->spec->mail_type);
	snprintf(b->spec->mail_user, sizeof(b->spec->mail_user), "%s", user ? user : "");
	return NULL;
}

/* The variables of a job that submits another describe the wrong job. */
static bool describes_outer_job(const char *entry)
{
	return getenv("SLURM_JOB_ID") && bytes_has_prefix(bytes_str(entry), BYTES("SLURM_")) &&
	       !bytes_has_prefix(bytes_str(entry), BYTES(SLURM_KEY_VARIABLE "=")) &&
	       !bytes_has_prefix(bytes_str(entry), BYTES("SLURM_MPI_TYPE=")) &&
	       !bytes_has_prefix(bytes_str(entry), BYTES("SLURM_OVERLAP="));
}

/* A cluster that has no workers now may get such ones, which only a login with an account can use. */
static bool cluster_runs_jobs_as_submitters(void)
{
	struct principal caller;
	AUTO_TABLE workers = {0};

	slurm_read_pages(&(struct pages){.method = RPC_WORKERS}, &workers);
	if (workers.row_count > 0)
		return worker_rows_run_as_submitter(&workers);
	slurm_read_caller(&caller);
	return caller.account[0] != '\0';
}

/* Whether --export has the variable of this NAME=VALUE by name. */
static bool is_named(const char *export, const char *entry)
{
	const struct bytes name = bytes_before(bytes_str(entry), '=');
	const struct words items = slurm_split_exports(export);

	for (uint32_t i = 0; i < items.count; i++)
		if (bytes_equal(bytes_before(bytes_str(items.items[i]), '='), name))
			return true;
	return false;
}

/* The agents of the job's nodes read its variables. With a token, they could start commands under
 * the submitter's account. */
static bool withholds(const char *export, const char *entry)
{
	return bytes_has_prefix(bytes_str(entry), BYTES(TOKEN_VARIABLE "=")) &&
	       !is_named(export, entry) && cluster_runs_jobs_as_submitters();
}

static void export_variables(struct builder *b)
{
	const char *export = slurm_option(b->options, "export");
	const struct words exported = slurm_exported_environment(b->options);

	if (b->payload->script.len > 0 &&
	    (slurm_option(b->options, "get-user-env") || !slurm_exports_all(export)))
		words_add(&b->payload->environment, "SLURM_GET_USER_ENV=1");
	for (uint32_t i = 0; i < exported.count; i++) {
		const char *entry = exported.items[i];

		if (describes_outer_job(entry) && !is_named(export, entry))
			continue;
		if (!withholds(export, entry))
			words_add(&b->payload->environment, entry);
		else
			slurm_warn(b->options,
				   "the job does not get " TOKEN_VARIABLE ", which its workers "
				   "could read; --export=ALL," TOKEN_VARIABLE " passes it");
	}
}

/* Unlike the supervisor, this keeps the submitter's variable if the option is not given. */
static void export_option(struct builder *b, const char *variable, const char *name)
{
	if (slurm_option(b->options, name))
		words_add(&b->payload->environment,
			  slurm_printf("%s=%s", variable, slurm_option(b->options, name)));
}

static const char *fill_payload(struct builder *b)
{
	struct slurm_payload *payload = b->payload;
	const char *directory = slurm_option(b->options, "chdir");
	char current[PATH_MAX], host[HOST_NAME_MAX + 1] = "";

	if (!getcwd(current, sizeof(current)))
		return slurm_printf("cannot find the current directory: %s", strerror(errno));
	if (!directory || directory[0] != '/')
		slurm_option_set(b->options, "chdir",
				 slurm_printf("%s%s%s", current, directory ? "/" : "",
					      directory ? directory : ""));
	export_variables(b);
	export_option(b, "SLURM_DISTRIBUTION", "distribution");
	export_option(b, "SLURM_GPU_BIND", "gpu-bind");
	export_option(b, "SLURM_NTASKS_PER_SOCKET", "ntasks-per-socket");
	(void)gethostname(host, sizeof(host));
	words_add(&payload->environment, slurm_printf("SLURM_SUBMIT_DIR=%s", current));
	words_add(&payload->environment, slurm_printf("SLURM_SUBMIT_HOST=%s", host));
	words_add(&payload->environment, SLURM_STRICT_VARIABLE "=1");
	payload->umask = inheritance_umask();
	randombytes_buf(payload->key, sizeof(payload->key));
	payload->key_file = (struct slurm_key_file){.path = "", .host = "", .problem = ""};
	payload->needs_key_file = true;
	if (!b->spec->nodes && !b->spec->layouts.processes)
		return NULL;
	return slurm_account_key_describe(&payload->key_file);
}

static bool is_below_public_directory(const char *path)
{
	char *prefix = slurm_printf("%s/", path);
	struct stat info;

	for (char *slash; (slash = strrchr(prefix, '/')) && slash != prefix;) {
		*slash = '\0';
		if (stat(prefix, &info) == 0 && (info.st_mode & S_IWOTH))
			return true;
	}
	return false;
}

/* The worker looks for the supervisor where this program is, and then in the usual places. A place
 * such as /tmp comes last, because any user of the worker could put a program there. */
static const char *search_path(void)
{
	char self[PATH_MAX] = "";
	char *slash =
		readlink("/proc/self/exe", self, sizeof(self) - 1) > 0 ? strrchr(self, '/') : NULL;

	if (!slash)
		return "PATH=" USUAL_PATH;
	*slash = '\0';
	/* With --export=NONE, this is also where the script finds srun. */
	const char *own = slurm_printf("%s:%s/../lib/witan/slurm", self, self);

	return is_below_public_directory(self) ? slurm_printf("PATH=" USUAL_PATH ":%s", own)
					       : slurm_printf("PATH=%s:" USUAL_PATH, own);
}

static const char *set_command(struct builder *b)
{
	struct slurm_payload *payload = b->payload;
	const char *error =
		slurm_rlimits_read(slurm_option(b->options, "propagate"), &payload->rlimits);

	if (!error)
		error = fill_payload(b);
	if (error)
		return error;
	const struct bytes encoded = slurm_payload_encode(payload);
	const struct words command = slurm_command_encode(b->options);
	struct words variables = {0};

	if (encoded.len > SLURM_PAYLOAD_MAX)
		error = "the script or input and the environment are larger than 512 KiB together";
	if (!error)
		error = job_command_encode(command.items, command.count, &b->buffers[COMMAND]);
	if (error)
		return error;
	words_add(&variables, search_path());
	for (size_t offset = SLURM_PART_SIZE; offset < encoded.len; offset += SLURM_PART_SIZE) {
		const size_t size =
			sodium_base64_ENCODED_LEN(SLURM_PART_SIZE, sodium_base64_VARIANT_ORIGINAL);
		const char *text = sodium_bin2base64(
			slurm_allocate(size, 1), size, encoded.data + offset,
			MIN(encoded.len - offset, SLURM_PART_SIZE), sodium_base64_VARIANT_ORIGINAL);

		words_add(&variables,
			  slurm_printf(SLURM_PART_VARIABLE "=%s", variables.count, text));
	}
	struct pack p = pack_message(&b->buffers[SECRETS], 2);
	pack_str(&p, SLURM_SECRET);
	pack_bin(&p, bytes_of(encoded.data, MIN(encoded.len, SLURM_PART_SIZE)));
	if (pack_end(&p) != OK ||
	    string_array_encode(variables.items, variables.count, &b->buffers[ENVIRONMENT]) != OK)
		return ERROR_JOB_TOO_LARGE;
	b->spec->command = buffer_bytes(&b->buffers[COMMAND]);
	b->spec->env = buffer_bytes(&b->buffers[ENVIRONMENT]);
	b->spec->exec_options.secrets = buffer_bytes(&b->buffers[SECRETS]);
	return job_spec_validate(b->spec);
}

static const char *build(struct builder *b)
{
	struct slurm_payload *payload = b->payload;
	const char *exclusive = slurm_option(b->options, "exclusive");
	const char *requeue = slurm_option(b->options, "requeue");
	const char *error = slurm_request_read(b->options, &b->request);

	if (!error)
		error = slurm_place(b->options, &b->request, payload, b->spec);
	if (!error)
		error = set_start(b);
	if (!error)
		error = set_array(b);
	if (exclusive && strcmp(exclusive, "user") == 0) {
		slurm_warn(b->options, "--exclusive=user also keeps your other jobs off its nodes");
		slurm_option_set(b->options, "exclusive", "");
	}
	if (!error)
		error = set_mail(b);
	snprintf(b->spec->name, sizeof(b->spec->name), "%s",
		 slurm_stored_name(slurm_option(b->options, "job-name")));
	b->spec->on_lost =
		payload->srun.count > 0 || (requeue && requeue[0]) ? ON_LOST_FAIL : ON_LOST_RESTART;
	return error ? error : set_command(b);
}

static int read_number(struct id job, uint32_t *number)
{
	const struct rpc_response response = slurm_try(
		RPC_JOB, ARGUMENTS(job_request_encode, id_text(job).s), NUMBER_TIMEOUT_MS);
	AUTO_TABLE table = {0};

	if (response.code != EXIT_OK || table_decode(response.body, &table) != OK)
		return slurm_fail("the job was accepted as %s, but its number cannot be read: %s",
				  id_text(job).s, slurm_copy(response.error));
	*number = (uint32_t)slurm_cell_number(&table, 0, &job_columns[JOB_COLUMN_NUMBER]);
	return 0;
}

static struct rpc_response try_submit(struct submit_request *request, struct buffer *encoded)
{
	idempotency_key_random(request->key);
	buffer_clear(encoded);
	if (submit_request_encode(request, encoded) != OK)
		exit(slurm_fail(ERROR_JOB_TOO_LARGE));
	struct rpc_response response = slurm_try(RPC_SUBMIT, buffer_bytes(encoded), SLURM_RETRY_MS);

	if (response.code == EXIT_CONFIG) {
		idempotency_key_drop_time(request->key, encoded);
		response = slurm_try(RPC_SUBMIT, buffer_bytes(encoded), SLURM_RETRY_MS);
	}
	return response;
}

static int send_request(struct submit_request *request, struct buffer *encoded, struct id *job)
{
	const struct rpc_response response = try_submit(request, encoded);
	struct submit_response accepted;

	if (response.code != EXIT_OK)
		return slurm_fail("job submission failed: %s%s", slurm_copy(response.error),
				  client_is_retryable(response.code)
					  ? "; check squeue before you submit it again"
					  : "");
	if (submit_response_decode(response.body, &accepted) != OK)
		return slurm_fail(BAD_RESPONSE_MESSAGE);
	/* Some programs take the last word of both streams as the id, so this comes first. */
	if (accepted.warning[0])
		print_warning("%s", accepted.warning);
	*job = accepted.job;
	return 0;
}

int slurm_submit(struct slurm_options *options, struct slurm_payload *payload, struct id *job,
		 uint32_t *number)
{
	struct submit_request request = {0};
	struct builder b = {.options = options, .payload = payload, .spec = &request.spec};

	for (int i = 0; i < BUFFER_COUNT; i++)
		buffer_init(&b.buffers[i], JOB_SIZE_MAX);
	const char *error = build(&b);
	const int code =
		error ? slurm_fail("%s", error) : send_request(&request, &b.buffers[REQUEST], job);

	for (int i = 0; i < BUFFER_COUNT; i++)
		buffer_fini(&b.buffers[i]);
	return code != 0 || !number ? code : read_number(*job, number);
}
