/* Describes this process's directory and environment for a job. */
#include "cli/job/submit/here.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/submit/here_witness.h"
#include "cli/job/submit/inheritance.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/string_order.h"
#include "core/base/text.h"
#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/job/spec/variables.h"

static int check_spec(const struct job_spec *spec)
{
	if (spec->directory[0])
		return fail(EXIT_USAGE,
			    "--here cannot be combined with `directory`; change to that "
			    "directory first");
	if (spec->checkpoint[0])
		return fail(EXIT_USAGE, "--here needs no `checkpoint`: the next attempt finds the "
					"files in this directory");
	const char *problem = job_spec_check_here(spec);

	return problem ? fail(EXIT_USAGE, "%s", problem) : EXIT_OK;
}

static int set_directory(struct here *here, struct job_spec *spec)
{
	if (!getcwd(spec->directory, sizeof(spec->directory)))
		return errno == ERANGE
			       ? fail(EXIT_USAGE,
				      "--here: this directory's path is longer than %zu bytes",
				      sizeof(spec->directory) - 1)
			       : fail(EXIT_ERROR, "--here: cannot find the current directory: %s",
				      strerror(errno));
	char *logical = get_current_dir_name(); /* $PWD, if that is right */
	const bool is_usable =
		logical && logical[0] == '/' && strlen(logical) < sizeof(here->logical_path);

	snprintf(here->logical_path, sizeof(here->logical_path), "%s",
		 is_usable ? logical : spec->directory);
	free(logical);
	return EXIT_OK;
}

/* Returns a copy of NAME=value without the items of its colon-separated value that are in the outer
 * job's cache, or NULL if that leaves none. */
static char *copy_without_cache(const char *entry)
{
	char *copy = must_strndup(entry, strlen(entry));
	char *const value = strchr(copy, '=') + 1;
	const char *item = entry + (value - copy);
	char *end = value;

	for (bool is_last = false; !is_last;) {
		const size_t len = strcspn(item, ":");

		if (!inheritance_is_in_cache(bytes_of(item, len))) {
			end = mempcpy(end, item, len);
			*end++ = ':';
		}
		is_last = item[len] == '\0';
		item += len + 1;
	}
	if (end == value) {
		free(copy);
		return NULL;
	}
	end[-1] = '\0';
	return copy;
}

/* A reservation sets all of these to WITAN_CPUS. Another value is the user's choice. */
static bool is_outer_core_count(struct bytes name)
{
	static const char *const names[] = {THREAD_VARIABLES};
	const char *cores = getenv("WITAN_CPUS");
	bool is_outer = false;

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		const char *value = getenv(names[i]);

		if (!cores || !value)
			return false;
		if (bytes_equal(name, bytes_str(names[i])))
			is_outer = strcmp(value, cores) == 0;
	}
	return is_outer;
}

/* The row, task, Slurm allocation or cores of a job that submits another. */
static bool describes_outer_job(const char *entry)
{
	const struct bytes name = bytes_before(bytes_str(entry), '=');

	if (getenv("WITAN_ARRAY") && text_has_prefix(entry, COLUMN_VARIABLE_PREFIX))
		return true;
	if (getenv("WITAN_NODES") && job_variable_is_of_task(name))
		return true;
	if (getenv("SLURM_JOB_ID") && text_has_prefix(entry, "SLURM_"))
		return true;
	return is_outer_core_count(name);
}

/* The caller frees the entries, also after an error. */
static int copy_variables(char *entries[HERE_VARIABLES_MAX], uint32_t *count)
{
	size_t position = 0;

	for (const char *entry; (entry = inheritance_next_variable(&position));) {
		if (inheritance_scope(bytes_str(entry)) != SCOPE_OF_USER ||
		    describes_outer_job(entry))
			continue;
		const struct bytes name = text_prefix(bytes_before(bytes_str(entry), '='), 100);

		if (strlen(entry) > JOB_TEXT_MAX)
			return fail(EXIT_USAGE,
				    "--here: the variable %.*s is longer than %u KiB; leave it out "
				    "with `env -u '%.*s' witan ...`",
				    BYTES_ARG(name), JOB_TEXT_MAX >> 10, BYTES_ARG(name));
		if (*count == HERE_VARIABLES_MAX)
			return fail(EXIT_USAGE, ERROR_TOO_MANY_VARIABLES_HERE);
		entries[*count] = copy_without_cache(entry);
		if (entries[*count])
			++*count;
	}
	return EXIT_OK;
}

/* Sorted, so that two shells with the same variables give the same job. */
static int collect_variables(struct here *here)
{
	char directory[sizeof("PWD=") + sizeof(here->logical_path)];
	char *entries[HERE_VARIABLES_MAX];
	uint32_t count = 0;

	snprintf(directory, sizeof(directory), "PWD=%s", here->logical_path);
	entries[count++] = must_strndup(directory, strlen(directory));
	int code = copy_variables(entries, &count);

	qsort(entries, count, sizeof(*entries), string_order);
	buffer_init(&here->variables, JOB_SIZE_MAX);
	if (code == EXIT_OK &&
	    string_array_encode((const char *const *)entries, count, &here->variables) != OK)
		code = fail(EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	while (count > 0)
		free(entries[--count]);
	return code;
}

int here_prepare(struct here *here, struct job_spec *spec)
{
	int code = check_spec(spec);

	if (code == EXIT_OK)
		code = set_directory(here, spec);
	return code == EXIT_OK ? collect_variables(here) : code;
}

static uint64_t site_of(const struct here_proof *proof)
{
	const uint64_t numbers[] = {proof->uid,
				    proof->device,
				    proof->directory.number,
				    proof->inner.inode.number,
				    proof->outer.inode.number,
				    (uint64_t)time(NULL) / 60};
	uint8_t hash[crypto_generichash_BYTES_MIN];
	crypto_generichash_state state;

	crypto_generichash_init(&state, proof->boot, sizeof(proof->boot), sizeof(hash));
	crypto_generichash_update(&state, (const uint8_t *)numbers, sizeof(numbers));
	crypto_generichash_update(&state, (const uint8_t *)proof->logical_path,
				  strlen(proof->logical_path));
	crypto_generichash_final(&state, hash, sizeof(hash));
	return get_u64(hash);
}

static int make_proof(struct here *here)
{
	struct here_proof proof = {.uid = geteuid(), .umask = inheritance_umask()};
	int inner_error;

	memcpy(proof.logical_path, here->logical_path, sizeof(proof.logical_path));
	if (!here_witness_prove(&proof, &inner_error))
		return fail(EXIT_ERROR, "--here: cannot identify this directory: %s",
			    strerror(errno));
	if (!here_proof_has_witness(&proof))
		print_warning("only this machine can run the job: to recognize the directory, "
			      "others need a file in it, and that cannot be written: %s",
			      strerror(inner_error));
	proof.site = site_of(&proof);
	buffer_init(&here->proof, HERE_PROOF_MAX);
	must_ok(here_proof_encode(&proof, &here->proof));
	return EXIT_OK;
}

void here_apply(const struct here *here, struct job_spec *spec)
{
	spec->inherited_env = buffer_bytes(&here->variables);
	spec->exec_options.here = buffer_bytes(&here->proof);
}

int here_complete(struct here *here, struct job_spec *spec)
{
	const int code = here->proof.len > 0 ? EXIT_OK : make_proof(here);

	if (code != EXIT_OK)
		return code;
	here_apply(here, spec);
	const char *problem = job_spec_validate(spec);

	return problem ? fail(EXIT_USAGE, "%s", problem) : EXIT_OK;
}

void here_fini(struct here *here)
{
	buffer_fini(&here->variables);
	buffer_fini(&here->proof);
}
