/* Reads the command of a Slurm job. */
#include "sched/shared/proto/exec/slurm_job.h"

#include "core/base/bytes_ops.h"
#include "sched/shared/proto/exec/exec_options.h"

static enum slurm_role role_of(struct bytes program, struct bytes first_argument)
{
	if (!bytes_equal(program, BYTES(SLURM_JOB_PROGRAM)))
		return SLURM_ROLE_NONE;
	return bytes_equal(first_argument, BYTES(SLURM_SUPERVISE)) ? SLURM_ROLE_SUPERVISOR
								   : SLURM_ROLE_OTHER;
}

enum slurm_role slurm_role_of_argv(const char *const *argv)
{
	return role_of(bytes_str(argv[0]), argv[1] ? bytes_str(argv[1]) : BYTES(""));
}

static void read_option(struct bytes word, struct slurm_invocation *out)
{
	if (bytes_has_prefix(word, BYTES("--signal=")))
		out->has_signal = true;
	else if (bytes_equal(word, BYTES("--kill-on-invalid-dep=yes")))
		out->on_invalid_dependency = SLURM_INVALID_DEPENDENCY_KILL;
	else if (bytes_equal(word, BYTES("--kill-on-invalid-dep=no")))
		out->on_invalid_dependency = SLURM_INVALID_DEPENDENCY_WAIT;
}

struct slurm_invocation slurm_invocation_parse(struct bytes command)
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, command);
	const struct bytes program = count > 0 ? unpack_text(&u, SIZE_MAX) : BYTES("");
	struct slurm_invocation invocation = {.role = role_of(program, BYTES(""))};

	for (uint32_t i = 1; i < count && invocation.role != SLURM_ROLE_NONE; i++) {
		const struct bytes word = unpack_text(&u, SIZE_MAX);

		if (bytes_equal(word, BYTES("--"))) /* the script's arguments follow */
			break;
		if (i == 1)
			invocation.role = role_of(program, word);
		if (invocation.nodes_index == 0 &&
		    bytes_has_prefix(word, BYTES(SLURM_NODES_OPTION)))
			invocation.nodes_index = i;
		read_option(word, &invocation);
	}
	return invocation;
}
