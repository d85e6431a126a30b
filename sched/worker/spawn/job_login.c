/* Reads the job key for each Slurm job, so that a new one needs no restart. */
#include "sched/worker/spawn/job_login.h"

#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/shared/proto/exec/slurm_job.h"

#define IF_EXPOSED   "; if others could read the key, revoke it"
#define KEY_TEXT_LEN (2 * JOB_KEY_SIZE)

/* It keeps the token out of the script's variables. A helper's words may come before it. */
static bool runs_slurm_supervisor(const char *const *argv)
{
	for (; argv[1] != NULL; argv++)
		if (slurm_role_of_argv(argv) == SLURM_ROLE_SUPERVISOR)
			return true;
	return false;
}

/* Returns NULL, or the problem. The launcher, which is root, uses no key that the agent can read. */
static const char *parse_key(const char *line, uint8_t key[JOB_KEY_SIZE])
{
	const mode_t forbidden = geteuid() == 0 ? 077 : 027;
	struct stat st;

	if (stat(JOB_KEY_FILE, &st) != 0 || st.st_uid != 0 || (st.st_mode & forbidden))
		return geteuid() == 0 ? "it needs the owner root and mode 600" IF_EXPOSED
				      : "it needs the owner root and mode 640" IF_EXPOSED;
	if (strcspn(line, " ") != KEY_TEXT_LEN ||
	    sodium_hex2bin(key, JOB_KEY_SIZE, line, KEY_TEXT_LEN, NULL, NULL, NULL) != 0)
		return "it is not the output of `witan token create --job-key`";
	return NULL;
}

bool job_login_prepare(struct launch_plan *plan)
{
	const struct spawn_request *spawn = plan->spawn;
	char line[JOB_KEY_FILE_MAX];
	uint8_t key[JOB_KEY_SIZE];

	if (!runs_slurm_supervisor(spawn->argv) ||
	    !read_file_string(JOB_KEY_FILE, line, sizeof(line)))
		return false;
	const char *problem = parse_key(line, key);

	if (problem)
		snprintf(plan->job_login, sizeof(plan->job_login), JOB_LOGIN_VARIABLE "=%s",
			 problem);
	else
		snprintf(plan->job_login, sizeof(plan->job_login), JOB_LOGIN_VARIABLE "=%s%s",
			 job_token_sign(key, spawn->job, spawn->attempt, spawn->secrets).s,
			 line + KEY_TEXT_LEN);
	sodium_memzero(line, sizeof(line));
	sodium_memzero(key, sizeof(key));
	return true;
}
