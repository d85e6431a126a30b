/* Recognizes an attempt whose supervisor has found its files damaged, or no room for them
 * (sched/proto/files/job_files.h). */
#include <stdio.h>
#include <string.h>

#include "core/proto/rpc.h"
#include "sched/worker/internal.h"

/* An attempt that an earlier agent has started has no `input`, and perhaps no assignment. */
static bool may_have_files(const struct spool_entry *entry)
{
	struct assignment assignment;

	return assignment_decode(buffer_bytes(&entry->assignment), &assignment) != OK ||
	       job_files_any(&assignment.options.files);
}

/* Whether the supervisor has ended before the command, for a fault that its message names. */
static bool has_signalled(const struct spool_entry *entry)
{
	return entry->signal == FILES_DAMAGE_SIGNAL && !end_reason_is_lost(entry->end_reason) &&
	       entry->kill == KILL_NONE && entry->out_size == 0 && may_have_files(entry);
}

static bool has_printed(const struct spool_entry *entry, const char *text)
{
	return entry->err_tail.len > 0 &&
	       memmem(entry->err_tail.data, entry->err_tail.len, text, strlen(text));
}

/* An adopted attempt has no `input`. The next attempt then finds the damage again. */
static void suspect(struct worker *w, struct job_files files)
{
	if (job_files_any(&files))
		w->suspect_input = files;
}

/* Turns an end for damaged files into a refusal. */
static void check_for_damage(struct worker *w, struct spool_entry *entry)
{
	if (has_signalled(entry) && has_printed(entry, FILES_DAMAGE_TEXT)) {
		suspect(w, entry->input);
		entry->code = REFUSAL_DAMAGED_FILES;
		entry->signal = 0;
		snprintf(entry->reason, sizeof(entry->reason),
			 "its copy of the job's files is damaged");
	} else if (entry->code == EXIT_RUN_FAILED) {
		/* Damage may also show while the command runs. A suspect bundle is deleted
		 * unchecked, so it is left out. */
		struct job_files files = entry->input;

		files.inputs.bundle = (struct blob_id){0};
		suspect(w, files);
	}
}

/* This stays an end, because it is the job's result unless the director has another worker. */
static void check_for_no_room(struct spool_entry *entry)
{
	const bool is_message_lost = strcmp(entry->reason, END_TEXT_OUTPUT_LOST) == 0;

	if (!has_signalled(entry) || !(is_message_lost || has_printed(entry, FILES_NO_ROOM_TEXT)))
		return;
	entry->code = EXIT_RUN_FAILED;
	entry->signal = 0;
	entry->end_reason = END_REASON_NO_ROOM;
	snprintf(entry->reason, sizeof(entry->reason), "%s",
		 end_reason_wire_text(END_REASON_NO_ROOM));
}

void file_faults_check(struct worker *w, struct spool_entry *entry)
{
	check_for_no_room(entry); /* first, because a lost message may have been about damage */
	check_for_damage(w, entry);
}
