/* Batch scripts, option values, output formats, and the messages of supervisors. */
#include <string.h>

#include "cli/slurm/listings/format.h"
#include "cli/slurm/mpi/pmi.h"
#include "cli/slurm/options/foreign_directives.h"
#include "cli/slurm/options/request.h"
#include "cli/slurm/options/script.h"
#include "cli/slurm/runtime/protocol.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool is_known(const char *name)
{
	return name[0] == 'a';
}

/* The supervisor must arrive at the same shape as sbatch. */
static void check_script(struct bytes input)
{
	struct slurm_options options = {.table = slurm_job_options, .command = "sbatch"}, decoded;
	const struct bytes script = slurm_script_normalize(input);
	struct slurm_request request;
	struct slurm_shape shape, again;

	if (slurm_script_check(script) || slurm_script_parse(script, &options))
		return;
	(void)slurm_foreign_directives_apply(script, &options,
					     &(struct slurm_known_names){is_known, is_known});
	if (slurm_request_read(&options, &request) || slurm_request_shape(&request, &shape))
		return;
	const struct words command = slurm_command_encode(&options);

	must(slurm_command_decode(&command, &decoded));
	must(!slurm_request_read(&decoded, &request));
	must(!slurm_request_shape(&request, &again));
	must(shape.nodes == again.nodes && shape.tasks == again.tasks);
	must(shape.node_cpus == again.node_cpus && shape.node_memory == again.node_memory);
}

static void check_value(const char *text)
{
	static const struct slurm_field fields[] = {{0, 'i', "JobID", .width = 8}, {0}};
	uint64_t wall_us;

	SOMETIMES(slurm_parse_hosts(text, &(struct words){0}) && text[0]);
	SOMETIMES(slurm_parse_date(text, true, &wall_us) && text[0]);
	(void)slurm_split_exports(text);
	(void)slurm_file_name(text, &(struct slurm_file_owner){"0", "w1", 1, 2});
	SOMETIMES(slurm_format_parse_letters(fields, text, &(struct slurm_format){0}) == NULL &&
		  text[0]);
	SOMETIMES(slurm_format_parse_names(fields, text, &(struct slurm_format){0}) == NULL &&
		  text[0]);
	SOMETIMES(slurm_format_parse_report(fields, text, &(struct slurm_format){0}) == NULL &&
		  text[0]);
	SOMETIMES(slurm_format_parse_order(fields, text, &(struct slurm_order){0}) == NULL &&
		  text[0]);
}

static void check_payload(struct bytes input)
{
	struct slurm_payload payload, again;

	if (!slurm_payload_decode(input, &payload))
		return;
	must(slurm_payload_decode(slurm_payload_encode(&payload), &again));
	must(payload.key_file.use == again.key_file.use);
	must(strcmp(payload.key_file.path, again.key_file.path) == 0);
	must(strcmp(payload.key_file.host, again.key_file.host) == 0);
	must(memcmp(payload.key_file.fingerprint, again.key_file.fingerprint, SLURM_KEY_SIZE) == 0);
}

static void check_allocation(struct bytes input)
{
	static struct slurm_allocation allocation, again;

	if (!slurm_allocation_decode(input, &allocation))
		return;
	must(slurm_allocation_decode(slurm_allocation_encode(&allocation), &again));
	must(memcmp(allocation.proof, again.proof, SLURM_KEY_SIZE) == 0);
}

static void check_messages(struct bytes input)
{
	struct slurm_step step;

	check_payload(input);
	check_allocation(input);
	if (slurm_step_decode(input, &step))
		must(slurm_step_decode(slurm_step_encode(&step), &step));
}

static void check_pmi(struct bytes input)
{
	const struct slurm_step step = {.total_tasks = 7, .node_names = words_split("a b c", " ")};
	struct pmi_server server;

	pmi_init(&server, &step);
	pmi_end_barrier(&server, input);
	while (input.len > 0) {
		const struct pmi_result result =
			pmi_handle(&server, bytes_split(input, '\n', &input));

		must(!strchr(result.reply, '\n'));
		pmi_end_barrier(&server, buffer_bytes(&server.puts));
	}
	pmi_fini(&server);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);

	check_script(input);
	check_value(slurm_copy(input));
	check_messages(input);
	check_pmi(input);
	slurm_strings_release(0);
	return 0;
}
