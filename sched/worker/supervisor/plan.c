/* Reads a plan. A keeper outlasts an upgrade, so the previous release's form stays valid. */
#include "sched/worker/supervisor/plan.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/signal_name.h"
#include "core/base/text.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/worker/report/report.h"

bool plan_has_later_steps(const struct job_plan *plan)
{
	return plan->image.reference || plan->image.overlays_upload || plan->files.has_stdin ||
	       plan->files.download.len > 0 || plan->files.checkpoint;
}

/* The value stays valid, because the C library never frees an entry of the environment. */
static const char *take_variable(const char *name)
{
	const char *value = getenv(name);

	unsetenv(name);
	return value && value[0] ? value : NULL;
}

static bool read_number(const char *text, uint64_t *out)
{
	return text_to_u64(text, out) == OK || report("%s is not a number", text);
}

static bool read_signal(const char *name, int *out)
{
	const int position = signal_name_find(name);

	if (position < 0)
		return report("unknown signal %s", name);
	*out = signal_name_number(position);
	return true;
}

static bool read_session(const char *text, struct job_plan *plan)
{
	plan->input_session = text;
	return id_parse(text, &(struct id){0}) == OK || report("%s is not an id", text);
}

static bool read_mount(const char *text, struct image_plan *image)
{
	if (image->mount_count == IMAGE_MOUNTS_MAX)
		return report("a job has at most %u mounts", IMAGE_MOUNTS_MAX);
	const char *problem =
		image_mount_parse(bytes_str(text), &image->mounts[image->mount_count++]);

	return !problem || report("%s", problem);
}

/* Returns false if `word` is not an option without a value. */
static bool read_flag(struct image_plan *image, const char *word)
{
	if (strcmp(word, "--job-directory") == 0)
		image->uses_job_directory = true;
	else if (strcmp(word, "--allow-stale") == 0)
		image->allows_stale = true;
	else if (strcmp(word, "--stale") == 0)
		image->is_stale = true;
	else if (strcmp(word, "--pull") == 0)
		image->resolver_pulls = true;
	else if (strcmp(word, "--overlay") == 0)
		image->overlays_upload = true;
	else
		return false;
	return true;
}

static bool read_option(struct job_plan *plan, const char *option, const char *value)
{
	if (strcmp(option, "--entrypoint") == 0)
		plan->image.entrypoint = value;
	else if (strcmp(option, "--workdir") == 0)
		plan->image.workdir = value;
	else if (strcmp(option, "--user") == 0)
		plan->image.user = value;
	else if (strcmp(option, "--owner") == 0)
		plan->image.owner = value;
	else if (strcmp(option, "--stdout-file") == 0)
		plan->stdout_path = value;
	else if (strcmp(option, "--stderr-file") == 0)
		plan->stderr_path = value;
	else if (strcmp(option, "--check") == 0)
		plan->check = value;
	else if (strcmp(option, "--input-session") == 0)
		return read_session(value, plan);
	else if (strcmp(option, "--mount") == 0)
		return read_mount(value, &plan->image);
	else if (strcmp(option, "--started") == 0)
		return read_number(value, &plan->started_ms);
	else if (strcmp(option, "--warn-after") == 0)
		return read_number(value, &plan->warn_after_ms);
	else if (strcmp(option, "--warn-signal") == 0)
		return read_signal(value, &plan->warn_signal);
	else
		return report("unknown option %s; see " IMAGE_HELPER "(1)", option);
	return true;
}

bool plan_read_arguments(struct job_plan *plan, char **words)
{
	if (!words[0])
		return report("missing image");
	plan->image = (struct image_plan){.reference = words[0][0] ? words[0] : NULL,
					  .entrypoint = "",
					  .workdir = "",
					  .owner = "",
					  .user = "",
					  .is_swept = take_variable(IMAGE_SWEPT_VARIABLE) != NULL};
	for (words++; *words && strcmp(*words, "--") != 0; words++) {
		if (read_flag(&plan->image, *words))
			continue;
		if (!words[1])
			return report("%s needs a value", words[0]);
		if (!read_option(plan, words[0], words[1]))
			return false;
		words++;
	}
	plan->command = *words ? words + 1 : words;
	if (plan->command[0] && !plan->command[0][0] && !plan->command[1])
		plan->command++; /* how a job says that it has no command */
	if (!plan->command[0] && !plan->image.reference)
		return report("missing command");
	return true;
}

static bool read_id(struct bytes text, struct blob_id *out)
{
	return bytes_equal(text, BYTES("-")) || blob_id_parse(text, out) == OK ||
	       report(FILES_HASHES_VARIABLE " is malformed");
}

bool plan_take_variables(struct files_plan *files)
{
	const char *for_job = take_variable(FILES_VARIABLE);
	const char *for_packer = take_variable(PACK_VARIABLE);
	const char *text = for_job ? for_job : for_packer;
	const char *hashes = take_variable(FILES_HASHES_VARIABLE);
	const char *kill_after = take_variable(KILL_AFTER_VARIABLE);
	const char *optional = take_variable(OPTIONAL_VARIABLE);
	uint64_t optional_count = 0;
	struct bytes rest;

	if (!text || strlen(text) < 2)
		return report(FILES_VARIABLE " is malformed");
	*files = (struct files_plan){.unpack = (enum unpack_mode)text[0],
				     .has_stdin = text[1] == 'i',
				     .download = bytes_str(text + 2),
				     .inputs = take_variable(INPUTS_VARIABLE),
				     .checkpoint = take_variable(CHECKPOINT_VARIABLE),
				     .kill_after_ms = DEFAULT_KILL_AFTER_MS,
				     .skipped_steps = take_variable(SKIPPED_STEPS_VARIABLE),
				     .rereads = take_variable(REREAD_VARIABLE) != NULL,
				     .creates_parents = take_variable(PARENTS_VARIABLE) != NULL,
				     .only_packs = for_job == NULL,
				     .is_private = take_variable(PRIVATE_VARIABLE) != NULL,
				     .may_keep_directory = take_variable(KEEP_VARIABLE) != NULL,
				     .source = take_variable(SOURCE_VARIABLE)};
	if (files->source) /* it works in another job's directory, where it must delete nothing */
		files->is_private = false;
	if (kill_after && !read_number(kill_after, &files->kill_after_ms))
		return false;
	if (optional && !read_number(optional, &optional_count))
		return false;
	files->required = job_files_required(files->download, (uint32_t)optional_count);
	if (!hashes)
		return report(FILES_HASHES_VARIABLE " is missing");
	const struct bytes upload = bytes_split(bytes_str(hashes), ' ', &rest);
	const struct bytes input = bytes_split(rest, ' ', &rest);

	return read_id(upload, &files->upload_id) && read_id(input, &files->stdin_id);
}
