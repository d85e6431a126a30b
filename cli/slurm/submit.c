/* Builds and sends the submit request. */
#include "cli/slurm/submit.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/idempotency_key.h"
#include "cli/slurm/account_key.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/process.h"
#include "cli/slurm/rlimits.h"
#include "core/base/bytes_ops.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "sched/api/groups.h"
#include "sched/api/job_columns.h"
#include "sched/api/jobs.h"
#include "sched/api/worker_columns.h"
#include "sched/job/dependency.h"
#include "sched/job/submit_request.h"

/* The job exists by then, so its number is worth a longer wait. */
#define NUMBER_TIMEOUT_MS 60000
#define TOKEN_VARIABLE    "WITAN_TOKEN"
#define USUAL_PATH        "/usr/local/bin:/usr/bin:/bin"

enum { COMMAND, ENVIRONMENT, SECRETS, CONSTRAINTS, DEPENDENCIES, INDEXES, REQUEST, BUFFER_COUNT };

struct builder {
	struct slurm_options *options;
	struct slurm_request request;
	struct slurm_payload *payload;
	struct words workers; /* of the partition; see survey_workers() */
	uint64_t most_memory;
	uint32_t fewest_gpus, most_gpus;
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

static void warn(const struct slurm_options *options, const char *text)
{
	if (!slurm_option(options, "quiet"))
		fail(0, "warning: %s", text);
}

/* Each of these returns NULL or an error message. */

static const char *set_partition(struct builder *b)
{
	const char *name = slurm_option(b->options, "partition");
	struct group_request group = {0};
	struct table members;

	if (!name || !name[0] || strcmp(name, SLURM_DEFAULT_PARTITION) == 0) {
		slurm_option_set(b->options, "partition", SLURM_DEFAULT_PARTITION);
		return NULL;
	}
	if (strchr(name, ','))
		return "--partition takes only one partition";
	snprintf(group.name, sizeof(group.name), "%s", name);
	if (strlen(name) >= sizeof(group.name) ||
	    !slurm_read_table(RPC_GROUP, ARGUMENTS(group_request_encode, &group), &members))
		return slurm_printf("Invalid partition name specified: there is no worker group "
				    "`%s`; see sinfo",
				    name);
	table_fini(&members);
	memcpy(b->spec->group, group.name, sizeof(group.name));
	return NULL;
}

static uint32_t count_offered_gpus(const struct table *workers, uint32_t row)
{
	const struct words items = words_split(
		slurm_cell_text(workers, row, &worker_columns[WORKER_RESOURCES_TEXT]), ",=/");
	uint32_t count = 0;

	for (uint32_t i = 0; i + 2 < items.count; i += 3) /* NAME=USED/TOTAL */
		if (strcmp(items.items[i], RESOURCE_GPU) == 0)
			(void)slurm_parse_number(items.items[i + 2], &count);
	return count;
}

/* Most jobs need nothing from this listing, which is long in a large cluster. */
static void survey_workers(struct builder *b)
{
	const struct slurm_request *request = &b->request;
	struct group_request group = {0};
	struct table workers;

	snprintf(group.name, sizeof(group.name), "%s", slurm_option(b->options, "partition"));
	if ((request->tasks < 2 && request->gpus < 2 && !request->memory &&
	     !request->memory_per_cpu && !request->memory_per_gpu &&
	     !slurm_option(b->options, "exclusive") && !slurm_option(b->options, "nodelist")) ||
	    !slurm_read_table(RPC_GROUP, ARGUMENTS(group_request_encode, &group), &workers))
		return;
	for (uint32_t row = 0; row < workers.row_count; row++) {
		const uint64_t percent =
			slurm_cell_number(&workers, row, &worker_columns[WORKER_CPU_TOTAL]);
		const uint64_t memory =
			slurm_cell_number(&workers, row, &worker_columns[WORKER_MEMORY_TOTAL]);
		const uint32_t cpus = (uint32_t)MIN(percent / 100, SLURM_CPUS_MAX);

		if (!slurm_cell_number(&workers, row, &worker_columns[CANDIDATE_FITS]))
			continue;
		words_add(&b->workers,
			  slurm_cell_text(&workers, row, &worker_columns[CANDIDATE_NAME]));
		if (cpus > 0 && (b->payload->fewest_cpus == 0 || cpus < b->payload->fewest_cpus))
			b->payload->fewest_cpus = cpus;
		b->payload->most_cpus = MAX(b->payload->most_cpus, cpus);
		b->most_memory = MAX(b->most_memory, memory);
		const uint32_t gpus = count_offered_gpus(&workers, row);

		b->fewest_gpus = b->workers.count > 1 ? MIN(b->fewest_gpus, gpus) : gpus;
		b->most_gpus = MAX(b->most_gpus, gpus);
	}
	table_fini(&workers);
}

/* A job that does not fit on the largest worker of the partition takes several, if that helps. */
static void spread_tasks(struct builder *b)
{
	const uint32_t per_node = b->payload->most_cpus / MAX(b->request.cpus_per_task, 1);
	const uint32_t for_tasks = per_node ? howmany(b->request.tasks, per_node) : 1;
	struct slurm_request wider = b->request;
	struct slurm_shape shape;

	if (wider.nodes || wider.tasks_per_node)
		return;
	for (wider.nodes = 1; wider.nodes <= MAX(b->workers.count, for_tasks); wider.nodes++) {
		if (slurm_request_shape(&wider, &shape) || shape.node_cpus > b->payload->most_cpus)
			continue;
		if (shape.node_memory > b->most_memory && b->most_memory > 0)
			continue;
		if (shape.node_gpus > MAX(b->most_gpus, wider.gpus_per_node) && b->most_gpus > 0)
			continue;
		b->request = wider;
		if (wider.nodes > 1)
			slurm_option_set(b->options, "nodes", slurm_decimal(wider.nodes));
		return;
	}
}

static const char *set_resources(struct builder *b)
{
	struct job_spec *spec = b->spec;
	struct slurm_shape shape;

	survey_workers(b);
	spread_tasks(b);
	const char *error = slurm_request_shape(&b->request, &shape);

	if (error)
		return error;
	if (b->most_memory > 0 && shape.node_memory > b->most_memory)
		return slurm_printf("Requested node configuration is not available: no worker has "
				    "more than %" PRIu64 " MiB",
				    b->most_memory >> 20);
	if (slurm_option(b->options, "exclusive") && !shape.node_gpus && b->fewest_gpus > 0 &&
	    !b->request.declines_gpus) {
		shape.node_gpus = b->fewest_gpus;
		slurm_option_set(b->options, "gres", slurm_printf("gpu:%u", shape.node_gpus));
	}
	spec->nodes = shape.nodes > 1 ? shape.nodes : 0;
	spec->reserved_cpu_percent = 100 * shape.node_cpus;
	spec->exec_options.limits.memory = shape.node_memory;
	spec->timeout_ms = (uint64_t)b->request.minutes * 60000;
	/* --mem=0 asks for all of a node's memory. */
	spec->exclusive = slurm_option(b->options, "exclusive") ||
			  (slurm_option(b->options, "mem") && !shape.node_memory);
	return shape.node_gpus
		       ? resource_request_add(spec->resources, RESOURCE_GPU, shape.node_gpus)
		       : NULL;
}

static const char *set_constraints(struct builder *b)
{
	const char *features = slurm_option(b->options, "constraint");
	struct words constraints = words_split(features, "&,"), required = {0}, excluded = {0};

	if (features && strpbrk(features, "|[]*()"))
		return "--constraint takes only labels joined by &";
	for (uint32_t i = 0; i < constraints.count; i++)
		if (!strchr(constraints.items[i], '='))
			constraints.items[i] = slurm_printf("%s=yes", constraints.items[i]);
	if (!slurm_parse_hosts(slurm_option(b->options, "nodelist"), &required) ||
	    !slurm_parse_hosts(slurm_option(b->options, "exclude"), &excluded))
		return "--nodelist or --exclude is not a list of nodes";
	if (required.count > 1 || (required.count == 1 && b->spec->nodes))
		return "--nodelist works only for a job with one node; use --exclude or a "
		       "partition";
	if (required.count == 1 && !words_contain(&b->workers, required.items[0]))
		return slurm_printf("Invalid node name specified: the partition has no worker `%s`",
				    required.items[0]);
	if (required.count == 1)
		words_add(&constraints, slurm_printf("node=%s", required.items[0]));
	for (uint32_t i = 0; i < excluded.count; i++)
		words_add(&constraints, slurm_printf("node!=%s", excluded.items[i]));
	if (constraints.count > 0 && string_array_encode(constraints.items, constraints.count,
							 &b->buffers[CONSTRAINTS]) != OK)
		return "--exclude and --constraint are too long";
	b->spec->constraints = buffer_bytes(&b->buffers[CONSTRAINTS]);
	return NULL;
}

static const char *add_dependencies(const char *clause, struct dependency_list *list)
{
	const struct words parts = words_split(clause, ":");
	const bool is_bare = parts.count == 1 && slurm_job_reference(parts.items[0]);
	const bool must_succeed = parts.count > 1 && strcmp(parts.items[0], "afterok") == 0;

	if (words_have_empty(clause, ":")) /* as from an unset variable */
		return slurm_printf("--dependency: `%.100s` lacks a job id", clause);
	if (!is_bare && !must_succeed &&
	    (parts.count < 2 || strcmp(parts.items[0], "afterany") != 0))
		return slurm_printf("--dependency takes afterok:ID and afterany:ID, not `%.100s`",
				    clause);
	for (uint32_t i = !is_bare; i < parts.count; i++) {
		const char *job = slurm_job_reference(parts.items[i]);

		if (!job)
			return slurm_printf("--dependency: `%.100s` is not a job id",
					    parts.items[i]);
		if (dependency_list_add(list, bytes_str(job), must_succeed) != OK)
			return "--dependency names too many jobs";
	}
	return NULL;
}

static const char *set_start(struct builder *b)
{
	const char *text = slurm_option(b->options, "dependency");
	const struct words clauses = words_split(text, ",");
	const char *error = NULL;
	struct dependency_list list = {0};

	if (text && text[0] && words_have_empty(text, ","))
		return slurm_printf("--dependency: `%.100s` has an empty item", text);
	b->spec->not_before_us = b->request.begin_us;
	for (uint32_t i = 0; !error && i < clauses.count; i++)
		error = add_dependencies(clauses.items[i], &list);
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

	return expected ? slurm_printf("--array takes %s, not `%.100s`", expected, indexes) : NULL;
}

/* Mail is never a reason to refuse a job. */
static void set_mail(struct builder *b)
{
	const char *type = slurm_option(b->options, "mail-type");
	const char *user = slurm_option(b->options, "mail-user");
	uint32_t types = 0;

	for (struct bytes rest = bytes_str(type ? type : ""); rest.len > 0;) {
		const struct bytes word = bytes_split(rest, ',', &rest);
		uint32_t selected;

		if (!mail_types_parse(word, &selected))
			warn(b->options,
			     slurm_printf("--mail-type: ignoring `%.*s`; only " MAIL_TYPE_NAMES
					  " has an effect",
					  (int)word.len, (const char *)word.data));
		types |= selected;
	}
	if (types == 0)
		return;
	if (user && strlen(user) > MAIL_USER_MAX) {
		warn(b->options, "no mail will be sent: --mail-user is longer than 255 bytes");
		return;
	}
	mail_types_format(types, b->spec->mail_type);
	snprintf(b->spec->mail_user, sizeof(b->spec->mail_user), "%s", user ? user : "");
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
	struct table workers;
	bool found = false;

	slurm_read_pages(&(struct pages){.method = RPC_WORKERS}, &workers);
	for (uint32_t row = 0; !found && row < workers.row_count; row++)
		found = strstr(slurm_cell_text(&workers, row, &worker_columns[WORKER_RUNS_AS]),
			       "submitter") != NULL;
	if (workers.row_count == 0) {
		slurm_read_caller(&caller);
		found = caller.account[0] != '\0';
	}
	table_fini(&workers);
	return found;
}

static bool is_token(const char *entry)
{
	return bytes_has_prefix(bytes_str(entry), BYTES(TOKEN_VARIABLE "="));
}

/* The agents of the job's nodes read its variables. With a token, they could start commands under
 * the submitter's account. */
static bool withholds_token(const char *export)
{
	const struct words items = words_split(export, ",");

	for (uint32_t i = 0; i < items.count; i++)
		if (strcmp(items.items[i], TOKEN_VARIABLE) == 0 || is_token(items.items[i]))
			return false;
	return cluster_runs_jobs_as_submitters();
}

static void export_variables(struct builder *b)
{
	const char *export = slurm_option(b->options, "export");
	const struct words exported = slurm_exported_environment(export);

	for (uint32_t i = 0; i < exported.count; i++) {
		const char *entry = exported.items[i];

		if (describes_outer_job(entry))
			continue;
		if (!is_token(entry) || !withholds_token(export))
			words_add(&b->payload->environment, entry);
		else if (!slurm_option(b->options, "quiet"))
			fail(0,
			     "warning: the job does not get " TOKEN_VARIABLE ", which its workers "
			     "could read; --export=ALL," TOKEN_VARIABLE " passes it");
	}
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
	(void)gethostname(host, sizeof(host));
	words_add(&payload->environment, slurm_printf("SLURM_SUBMIT_DIR=%s", current));
	words_add(&payload->environment, slurm_printf("SLURM_SUBMIT_HOST=%s", host));
	payload->umask = slurm_umask();
	randombytes_buf(payload->key, sizeof(payload->key));
	payload->key_file = (struct slurm_key_file){.path = "", .host = "", .problem = ""};
	return b->spec->nodes ? slurm_account_key_describe(&payload->key_file) : NULL;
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
	struct pack p;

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
	pack_init(&p, &b->buffers[SECRETS]);
	pack_array(&p, 2);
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
	static const char *(*const parts[])(struct builder *) = {
		set_partition, set_resources, set_constraints, set_start, set_array};
	const char *requeue = slurm_option(b->options, "requeue");
	const char *error = slurm_request_read(b->options, &b->request);

	for (size_t i = 0; !error && i < sizeof(parts) / sizeof(*parts); i++)
		error = parts[i](b);
	set_mail(b);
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
	struct table table;

	if (response.code != EXIT_OK || table_decode(response.body, &table) != OK)
		return slurm_fail("the job was accepted as %s, but its number cannot be read: %s",
				  id_text(job).s, slurm_copy(response.error));
	*number = (uint32_t)slurm_cell_number(&table, 0, &job_columns[JOB_COLUMN_NUMBER]);
	table_fini(&table);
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

static int send_request(const struct slurm_options *options, struct submit_request *request,
			struct buffer *encoded, struct id *job)
{
	struct rpc_response response = try_submit(request, encoded);
	struct submit_response accepted;

	/* During an upgrade, the director refuses mail settings. Any other refusal will recur. */
	if (response.code == EXIT_USAGE && request->spec.mail_type[0]) {
		request->spec.mail_type[0] = '\0';
		request->spec.mail_user[0] = '\0';
		response = try_submit(request, encoded);
		if (response.code == EXIT_OK)
			warn(options,
			     "no mail will be sent: the cluster's upgrade is not complete");
	}
	if (response.code != EXIT_OK)
		return slurm_fail("job submission failed: %s%s", slurm_copy(response.error),
				  client_is_retryable(response.code)
					  ? "; check squeue before you submit it again"
					  : "");
	if (submit_response_decode(response.body, &accepted) != OK)
		return slurm_fail(BAD_RESPONSE_MESSAGE);
	/* Some programs take the last word of both streams as the id, so this comes first. */
	if (accepted.warning[0])
		fail(0, "warning: %s", accepted.warning);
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
	const int code = error ? slurm_fail("%s", error)
			       : send_request(options, &request, &b.buffers[REQUEST], job);

	for (int i = 0; i < BUFFER_COUNT; i++)
		buffer_fini(&b.buffers[i]);
	return code != 0 || !number ? code : read_number(*job, number);
}
