/* What a worker needs to know about a job's image. */
#include "sched/director/control/workers/image_assignment.h"

#include <stdio.h>

#include "sched/auth/owner.h"
#include "sched/director/control/context.h"

void image_assignment_complete(const struct director *d, const struct job *job,
			       struct assignment *assignment)
{
	struct exec_options *options = &assignment->options;

	snprintf(options->image.owner, sizeof(options->image.owner), "%s",
		 OWNER_OF(d->map, job).key);
	const bool has_steps = job_has_shared_workdir(job) && !job_spec_is_gang(&job->spec);

	options->image.uses_job_directory =
		job->spec.directory[0] || has_steps || job->spec.checkpoint[0] ||
		options->files.upload.size > 0 || options->files.inputs.text.len > 0 ||
		options->files.download.len > 0;
	if (!job_image_is_pending(&options->image))
		return;
	/* Whatever creates a shared workdir has to unpack the files. */
	const struct exec_options all = *options;

	*options = (struct exec_options){.secrets = all.secrets, .image = all.image};
	if (assignment->run != 0 || job_image_is_in_job_directory(&all.image))
		options->files =
			(struct job_files){.upload = all.files.upload, .inputs = all.files.inputs};
	if (all.image.awaits_pulls)
		options->limits = all.limits;
	options->image.resolve_only = true;
	assignment->noop = false;
}
