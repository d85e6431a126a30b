/* Adds variables to the job's environment, and works out its output files and warning. */
#include "sched/shared/job/launch.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/job/spec/variables.h"

void launch_add(struct launch_variables *variables, const char *format, ...)
{
	va_list arguments;

	must(variables->count < LAUNCH_VARIABLES_MAX);
	va_start(arguments, format);
	const int len = vasprintf(&variables->entries[variables->count++], format, arguments);
	va_end(arguments);
	must(len > 0);
}

static bool is_replaced(struct bytes entry, const struct launch_variables *added)
{
	for (uint32_t i = 0; i < added->count; i++)
		if (bytes_has_prefix(entry, bytes_of(added->entries[i],
						     strcspn(added->entries[i], "=") + 1)))
			return true;
	return false;
}

/* With `p` NULL, only count. A job that submits another may pass its own variables on. */
static uint32_t encode_other_variables(struct pack *p, struct bytes env,
				       const struct launch_variables *added)
{
	uint32_t kept = 0;
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, env); left > 0; left--) {
		const struct bytes entry = unpack_text(&u, JOB_TEXT_MAX);

		if (is_replaced(entry, added))
			continue;
		kept++;
		if (p)
			pack_text(p, entry);
	}
	return kept;
}

struct bytes launch_packing_source(struct bytes command)
{
	struct unpack u;

	if (unpack_init_array(&u, command) != 2 ||
	    !bytes_equal(unpack_text(&u, JOB_TEXT_MAX), BYTES(PACK_COMMAND)))
		return (struct bytes){0};
	const struct bytes source = unpack_text(&u, JOB_TEXT_MAX);

	return source.len <= PACKING_SOURCE_MAX ? source : (struct bytes){0};
}

bool launch_is_packing_job(const struct job_spec *spec)
{
	return spec->is_admin_exec && launch_packing_source(job_spec_step(spec, 0).command).len > 0;
}

struct bytes launch_environment(const struct job *job, struct launch_variables *added,
				struct buffer *scratch)
{
	const uint32_t count = encode_other_variables(NULL, job->spec.env, added) + added->count;

	buffer_clear(scratch);
	struct pack p = pack_message(scratch, count);
	for (uint32_t i = 0; i < added->count; i++)
		pack_str(&p, added->entries[i]);
	encode_other_variables(&p, job->spec.env, added);
	must(pack_err(&p) == OK);
	for (uint32_t i = 0; i < added->count; i++)
		free(added->entries[i]);
	added->count = 0;
	/* A job that uses every variable itself does without its number. */
	return count > ARGV_MAX ? job->spec.env : buffer_bytes(scratch);
}

/* With `p` NULL, only count. Validation has left them room; `room` only keeps the message valid. */
static uint32_t encode_inherited(struct pack *p, struct bytes inherited, struct bytes env,
				 uint32_t room)
{
	uint32_t kept = 0;
	struct unpack u;

	for (uint32_t left = unpack_init_array(&u, inherited); left > 0 && kept < room; left--) {
		const struct bytes entry = unpack_text(&u, JOB_TEXT_MAX);

		if (bytes_has_prefix(entry, BYTES("WITAN_")) ||
		    job_variables_have(env, bytes_before(entry, '=')))
			continue;
		kept++;
		if (p)
			pack_text(p, entry);
	}
	return kept;
}

struct bytes launch_inherit(struct bytes env, struct bytes inherited, struct buffer *scratch)
{
	struct unpack u;
	const uint32_t count = unpack_init_array(&u, env), room = ARGV_MAX - count;

	if (inherited.len == 0)
		return env;
	buffer_clear(scratch);
	struct pack p = pack_message(scratch, count + encode_inherited(NULL, inherited, env, room));

	if (count > 0)
		pack_raw(&p, u.remaining);
	encode_inherited(&p, inherited, env, room);
	must(pack_err(&p) == OK);
	return buffer_bytes(scratch);
}

static_assert(sizeof(((struct job_spec *)0)->stdout_path) / 2 * ID_TEXT_LEN <= OUTPUT_PATH_MAX,
	      "an expanded path must fit");

/* Replace %j, %n, %i and %%. Returns false for any other %. */
static bool expand(const char *pattern, const struct job *job, uint32_t number,
		   struct output_path *out)
{
	const uint32_t index = job_spec_is_gang(&job->spec) ? job->step : job->array_index;
	size_t len = 0;

	for (; *pattern; pattern++) {
		char *end = out->s + len;
		const size_t room = sizeof(out->s) - len;

		if (*pattern != '%' || *++pattern == '%')
			out->s[len++] = *pattern;
		else if (*pattern == 'j')
			len += (size_t)snprintf(end, room, "%s", id_text(job->id).s);
		else if (*pattern == 'n' || *pattern == 'i')
			len += (size_t)snprintf(end, room, "%u", *pattern == 'n' ? number : index);
		else
			return false;
	}
	out->s[len] = '\0';
	return true;
}

const char *launch_check_spec(const struct job_spec *spec)
{
	static const struct job example;
	struct output_path path;

	if (spec->warn_signal && !spec->warn_before_ms)
		return "`warn_signal` needs `warn_before`";
	if (!spec->stdout_path[0] && !spec->stderr_path[0] && spec->warn_before_ms == 0)
		return NULL;
	if (!expand(spec->stdout_path, &example, 0, &path) ||
	    !expand(spec->stderr_path, &example, 0, &path))
		return "an output file's name may contain only %j (id), %n (number), %i (index) "
		       "and %%";
	if (spec->warn_before_ms > 0 && job_spec_warned_step_count(spec) == 0)
		return "`warn_before` needs a longer timeout, from the job or its owner's limits";
	return NULL;
}

struct supervision launch_supervision(const struct job *job, uint32_t number,
				      struct output_path paths[2])
{
	const struct job_spec *spec = &job->spec;
	struct supervision supervision = {.warn_signal = spec->warn_signal,
					  .check = bytes_str(spec->check)};

	if (expand(spec->stdout_path, job, number, &paths[0]))
		supervision.stdout_path = bytes_str(paths[0].s);
	if (expand(spec->stderr_path, job, number, &paths[1]))
		supervision.stderr_path = bytes_str(paths[1].s);
	supervision.warn_after_ms = job_spec_warn_after_ms(spec, job->step);
	return supervision;
}
