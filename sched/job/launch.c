/* Adds the job's number to its environment, and its output files to its command. */
#include "sched/job/launch.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/job/job_number.h"

#define REDIRECT_ARGUMENTS 6u

/* With `p` NULL, only count. A job that submits another may pass its own number on. */
static uint32_t encode_other_variables(struct pack *p, struct bytes env)
{
	uint32_t kept = 0;
	struct unpack u;

	unpack_init(&u, env);
	for (uint32_t left = env.len > 0 ? unpack_array(&u, 0) : 0; left > 0; left--) {
		const struct bytes entry = unpack_text(&u, JOB_TEXT_MAX);

		if (bytes_has_prefix(entry, BYTES(JOB_NUMBER_VARIABLE)))
			continue;
		kept++;
		if (p)
			pack_text(p, entry);
	}
	return kept;
}

struct bytes launch_environment(const struct job *job, uint32_t number, struct buffer *scratch)
{
	const uint32_t count = encode_other_variables(NULL, job->spec.env);
	char variable[sizeof(JOB_NUMBER_VARIABLE) + 10];
	struct pack p;

	if (number == 0 || count >= ARGV_MAX)
		return job->spec.env;
	snprintf(variable, sizeof(variable), JOB_NUMBER_VARIABLE "%u", number);
	buffer_clear(scratch);
	pack_init(&p, scratch);
	pack_array(&p, count + 1);
	pack_str(&p, variable);
	encode_other_variables(&p, job->spec.env);
	must(pack_err(&p) == OK);
	return buffer_bytes(scratch);
}

struct output_path {
	char s[sizeof(((struct job_spec *)0)->stdout_path) / 2 * ID_TEXT_LEN];
};

/* Replace %j, %n, %i and %%. Returns false for any other %. */
static bool expand(const char *pattern, const struct job *job, uint32_t number,
		   struct output_path *out)
{
	size_t len = 0;

	for (; *pattern; pattern++) {
		char *end = out->s + len;
		const size_t room = sizeof(out->s) - len;

		if (*pattern != '%' || *++pattern == '%')
			out->s[len++] = *pattern;
		else if (*pattern == 'j')
			len += (size_t)snprintf(end, room, "%s", id_text(job->id).s);
		else if (*pattern == 'n' || *pattern == 'i')
			len += (size_t)snprintf(end, room, "%u",
						*pattern == 'n' ? number : job->array_index);
		else
			return false;
	}
	out->s[len] = '\0';
	return true;
}

const char *launch_check_output_files(const struct job_spec *spec)
{
	static const struct job example;
	struct output_path path;

	if (!spec->stdout_path[0] && !spec->stderr_path[0])
		return NULL;
	if (!expand(spec->stdout_path, &example, 0, &path) ||
	    !expand(spec->stderr_path, &example, 0, &path))
		return "an output file's name may contain only %j (id), %n (number), %i (index) "
		       "and %%";
	for (uint32_t i = 0; i < job_spec_step_count(spec); i++) {
		struct unpack u;

		unpack_init(&u, job_spec_step(spec, i).command);
		if (unpack_array(&u, 0) + REDIRECT_ARGUMENTS > JOB_ARGUMENTS_MAX)
			return "a job with output files has at most 65,530 arguments";
	}
	return NULL;
}

struct bytes launch_command(const struct job *job, uint32_t number, struct bytes command,
			    struct buffer *scratch)
{
	const struct job_spec *spec = &job->spec;
	struct output_path out, err;
	char script[64];
	struct unpack u;
	struct pack p;

	if ((!spec->stdout_path[0] && !spec->stderr_path[0]) ||
	    !expand(spec->stdout_path, job, number, &out) ||
	    !expand(spec->stderr_path, job, number, &err))
		return command;
	/* Appending loses nothing when attempts, steps or both streams share a file. */
	snprintf(script, sizeof(script), "exec%s%s; shift 2; exec \"$@\"",
		 out.s[0] ? " >>\"$1\"" : "", err.s[0] ? " 2>>\"$2\"" : "");
	const char *const arguments[REDIRECT_ARGUMENTS] = {"/bin/sh", "-c",  script,
							   "witan",   out.s, err.s};

	buffer_clear(scratch);
	pack_init(&p, scratch);
	unpack_init(&u, command);
	pack_array(&p, REDIRECT_ARGUMENTS + unpack_array(&u, 1));
	for (uint32_t i = 0; i < REDIRECT_ARGUMENTS; i++)
		pack_str(&p, arguments[i]);
	pack_raw(&p, u.remaining);
	must(pack_err(&p) == OK);
	return buffer_bytes(scratch);
}
