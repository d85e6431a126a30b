/* Recognizes an attempt whose supervisor has found its files damaged, or no room for them
 * (sched/shared/proto/files/job_files.h). */
#include "core/proto/rpc.h"
#include "sched/worker/internal.h"

/* An attempt that an earlier agent has started has no `input`, and perhaps no assignment. */
static bool may_have_files(const struct spool_entry *entry)
{
	struct assignment assignment;

	return assignment_decode(buffer_bytes(&entry->assignment), &assignment) != OK ||
	       job_files_any(&assignment.options.files);
}

/* Whether the supervisor has ended before the command, for a fault of the files. */
static bool has_signalled(const struct spool_entry *entry)
{
	return entry->signal == FILES_DAMAGE_SIGNAL && !end_reason_is_lost(entry->end_reason) &&
	       entry->kill == KILL_NONE && entry->out_size == 0 && may_have_files(entry);
}

/* An adopted attempt has no `input`. The next attempt then finds the damage again. */
static void suspect(struct worker *w, struct job_files files)
{
	if (job_files_any(&files))
		w->suspect_input = files;
}

void file_faults_check(struct worker *w, struct spool_entry *entry)
{
	const enum file_fault fault = has_signalled(entry) ? entry->file_fault : FILE_FAULT_NONE;

	if (fault == FILE_FAULT_DAMAGED) { /* the end becomes a refusal */
		suspect(w, entry->input);
		entry->code = REFUSAL_DAMAGED_FILES;
		entry->signal = 0;
		spool_entry_set_reason(entry, END_REASON_OTHER,
				       "its copy of the job's files is damaged");
		return;
	}
	/* This stays an end, because it is the job's result unless the director has another worker. */
	if (fault == FILE_FAULT_NO_ROOM) {
		entry->code = EXIT_RUN_FAILED;
		entry->signal = 0;
		spool_entry_set_reason(entry, END_REASON_NO_ROOM, NULL);
	}
	if (entry->code == EXIT_RUN_FAILED) {
		/* Damage may also show while the command runs. A suspect bundle is deleted
		 * unchecked, so it is left out. */
		struct job_files files = entry->input;

		files.inputs.bundle = (struct blob_id){0};
		suspect(w, files);
	}
}
