/* Classifies each job by what a failover drill did to it. */
#include "cli/cmd/drill_report.h"

#include "cli/format/listing_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/job/job.h"

struct job_snapshot {
	bool exists;
	bool is_executing, has_failed;
	uint64_t attempt;
	bool has_exit_code;
	bool worker_unreachable;
};

static struct listing_cell read_cell(const struct table *jobs, uint32_t row, enum job_column id)
{
	return column_read(jobs, row, &job_columns[id]);
}

static struct job_snapshot read_job(const struct table *jobs, uint32_t row)
{
	const struct bytes state = read_cell(jobs, row, JOB_COLUMN_STATE).text;

	return (struct job_snapshot){
		.exists = row < jobs->row_count,
		.is_executing = bytes_equal(state, bytes_str(job_state_name(JOB_EXECUTING))),
		.has_failed = bytes_equal(state, bytes_str(job_state_name(JOB_FAILED))),
		.attempt = read_cell(jobs, row, JOB_COLUMN_ATTEMPT).number,
		.has_exit_code = read_cell(jobs, row, JOB_COLUMN_EXIT_CODE).kind != CELL_NIL,
		.worker_unreachable = read_cell(jobs, row, JOB_COLUMN_UNREACHABLE).number != 0,
	};
}

static void count_job(struct drill_report *report, struct job_snapshot before,
		      struct job_snapshot after)
{
	const bool was_running = before.is_executing;

	/* A job that failed on its own has an exit code. */
	if (!after.exists || (after.has_failed && !after.has_exit_code))
		report->lost++;
	else if (was_running && after.attempt != before.attempt)
		report->restarted++;
	else if (was_running && after.worker_unreachable)
		report->unknown++;
	else if (was_running)
		report->survived++;
}

struct drill_report drill_report_build(struct bytes before, struct bytes after,
				       struct bytes (*fetch_job)(void *context, const char *id),
				       void *context)
{
	const char *id_column = job_columns[JOB_COLUMN_ID].name;
	AUTO_TABLE old_jobs = table_decode_or_empty(before);
	AUTO_TABLE new_jobs = table_decode_or_empty(after);
	struct drill_report report = {0};
	char id[ID_TEXT_LEN + 1];

	for (uint32_t row = 0; row < old_jobs.row_count; row++) {
		table_text(&old_jobs, row, id_column, id, sizeof(id));
		struct job_snapshot job =
			read_job(&new_jobs, table_find_row(&new_jobs, id_column, id));

		if (!job.exists) {
			AUTO_TABLE single = table_decode_or_empty(fetch_job(context, id));

			job = read_job(&single, 0);
		}
		count_job(&report, read_job(&old_jobs, row), job);
	}
	return report;
}
