/* The entries of a results directory's index while a job is gathered into it. It makes no requests. */
#pragma once

#include "cli/job/sweep/element_store.h"
#include "cli/job/sweep/results_table.h"
#include "cli/job/sweep/shared_files.h"

struct gathered_row {
	struct results_entry entry;   /* its line is empty until the row is written */
	struct result_lines lines;    /* unless the entry borrows them from the directory */
	struct entry_storage storage; /* likewise */
	enum results_gap gap;
	uint32_t attempt, printed_attempt; /* the first is that of its line */
	bool has_succeeded, is_cancelled;
	bool is_stale; /* it has been seen waiting or running since its entry was made */
	bool needs_confirmation;
};

struct gathered_rows {
	struct results_directory *directory;
	/* By position in the array, as far as rounds have come. */
	struct gathered_row *items;
	uint32_t count, capacity;
	struct bytes unvisited; /* the directory's entries beyond those */
	bool needs_save;

	struct shared_files shared_files; /* of the job, with its reruns */
	struct buffer shared_storage;
	struct buffer header_line;
	struct table_inputs input_names; /* read from the header, once there is one */
	bool has_input_names;
	struct element_names names;
};

void gathered_rows_init(struct gathered_rows *rows, struct results_directory *directory,
			struct id job);
void gathered_rows_fini(struct gathered_rows *rows);
/* Adds the row of the next element in `range`, with the entry that the directory has for it. */
void gathered_rows_add(struct gathered_rows *rows, const struct job_array *range);
/* Takes the names of the inputs from the job, in case no element is left to name them. */
void gathered_rows_name_inputs(struct gathered_rows *rows, const struct job_detail *job);
/* Call in index order, so that the directories' names do not depend on the order of the elements' ends. */
void gathered_rows_choose_name(struct gathered_rows *rows, const struct job_detail *detail,
			       struct results_entry *entry);
void gathered_rows_record_origin(const struct gathered_rows *rows, const struct job_detail *detail,
				 struct results_entry *entry);
/* Writes the row's lines of the tables. */
void gathered_rows_write(struct gathered_rows *rows, const struct job_detail *detail,
			 struct gathered_row *row);
/* For an element that has left the history. A line that it has stays. */
void gathered_rows_forget(struct gathered_rows *rows, struct results_entry *entry);
/* Appends all entries, also those that the directory has from earlier jobs. */
MUST_USE enum err gathered_rows_merge(const struct gathered_rows *rows, struct buffer *out);
