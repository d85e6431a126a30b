/* A queue can have a million jobs, so each is kept as one packed row: its keys, each as a number and a
 * text, and then its cells. Every text ends with a NUL. */
#include "cli/slurm/listings/sorted_jobs.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/slurm/listings/job_fields.h"
#include "core/base/bytes_ops.h"
#include "core/base/grow.h"

#define LAST UINT64_MAX

/* Compared by number, and then by text. */
struct key {
	uint64_t number;
	const char *text;
};

/* In Slurm, a held job has the lowest priority, and an older job has a higher one than a newer. */
static uint64_t priority_key(const struct slurm_job *job)
{
	return job->is_held ? 0 : (uint64_t)job->priority << 32 | (UINT32_MAX - job->number);
}

static struct key number_key(uint64_t number)
{
	return (struct key){number, ""};
}

static struct key read_key(const struct slurm_job *job, const struct slurm_field *field,
			   bool is_descending)
{
	const uint64_t start_s = slurm_job_start_us(job) / 1000000;
	const uint64_t end_s = slurm_job_end_us(job) / 1000000;

	switch (field->id) {
	case FIELD_ID_TEXT:
		return number_key(job->number);
	case FIELD_PRIORITY:
	case FIELD_PRIORITY_FRACTION:
		return number_key(priority_key(job));
	case FIELD_MEMORY:
		return number_key(job->request.memory_per_cpu ? job->request.memory_per_cpu
							      : job->shape.node_memory);
	case FIELD_SUBMITTED:
		return number_key(job->submitted_us / 1000000);
	case FIELD_STARTED: /* without one, a job comes last in either direction */
		return number_key(start_s || is_descending ? start_s : LAST);
	case FIELD_ENDED:
		return number_key(start_s && !end_s ? LAST : end_s);
	case FIELD_ELAPSED:
		return number_key(slurm_job_elapsed_s(job));
	case FIELD_TIME_LIMIT:
		return number_key(job->limit_s ? job->limit_s : LAST);
	case FIELD_TIME_LEFT:
		if (!job->limit_s)
			return number_key(LAST);
		return number_key(job->limit_s - MIN(slurm_job_elapsed_s(job), job->limit_s));
	default:
		break;
	}
	const char *text = job_fields_text(job, field, STYLE_SQUEUE);
	const bool is_absent = field->id == FIELD_NODES && !text[0];

	return (struct key){is_absent ? LAST : 0, text};
}

static int compare_numbers(uint64_t a, uint64_t b)
{
	return (a > b) - (a < b);
}

/* Counts and the names of nodes sort by their numbers, so that 9 comes before 10. */
static int compare_texts(const struct slurm_field *field, const char *a, const char *b)
{
	const bool is_name =
		field->id == FIELD_NAME || field->id == FIELD_USER || field->id == FIELD_PARTITION;

	return is_name ? strcmp(a, b) : strverscmp(a, b);
}

static const char *take_text(const uint8_t **row)
{
	const char *text = (const char *)*row;

	*row += strlen(text) + 1;
	return text;
}

static struct key take_key(const uint8_t **row)
{
	uint64_t number;

	memcpy(&number, *row, sizeof(number));
	*row += sizeof(number);
	return (struct key){number, take_text(row)};
}

static int compare_rows(const void *left, const void *right, void *context)
{
	const struct sorted_jobs *jobs = context;
	const struct slurm_order *order = jobs->order;
	const size_t left_offset = *(const size_t *)left, right_offset = *(const size_t *)right;
	const uint8_t *left_row = jobs->rows.data + left_offset;
	const uint8_t *right_row = jobs->rows.data + right_offset;

	for (uint32_t i = 0; i < order->count; i++) {
		const struct key a = take_key(&left_row), b = take_key(&right_row);
		int result = compare_numbers(a.number, b.number);

		if (result == 0)
			result = compare_texts(order->keys[i].field, a.text, b.text);
		if (result != 0)
			return order->keys[i].is_descending ? -result : result;
	}
	return compare_numbers(left_offset, right_offset);
}

static void append_text(struct buffer *rows, const char *text)
{
	buffer_must_append(rows, bytes_of(text, strlen(text) + 1));
}

void sorted_jobs_add(void *context, const struct slurm_job *job)
{
	struct sorted_jobs *jobs = context;

	if (jobs->count == 0)
		buffer_init(&jobs->rows, SIZE_MAX / 2);
	GROW(jobs->offsets, jobs->capacity, jobs->count + 1, 256);
	jobs->offsets[jobs->count++] = jobs->rows.len;
	for (uint32_t i = 0; i < jobs->order->count; i++) {
		const struct key key = read_key(job, jobs->order->keys[i].field,
						jobs->order->keys[i].is_descending);

		buffer_must_append(&jobs->rows, bytes_of(&key.number, sizeof(key.number)));
		append_text(&jobs->rows, key.text);
	}
	for (uint32_t i = 0; i < jobs->format->count; i++)
		append_text(&jobs->rows,
			    job_fields_text(job, jobs->format->columns[i].field, STYLE_SQUEUE));
}

static void print_row(const struct sorted_jobs *jobs, const uint8_t *row)
{
	const size_t mark = slurm_strings_mark();
	const char *cells[SLURM_COLUMNS_MAX];

	for (uint32_t i = 0; i < jobs->order->count; i++)
		(void)take_key(&row);
	for (uint32_t i = 0; i < jobs->format->count; i++)
		cells[i] = take_text(&row);
	slurm_format_print(jobs->format, cells);
	slurm_strings_release(mark);
}

void sorted_jobs_print(struct sorted_jobs *jobs)
{
	if (jobs->count > 1)
		qsort_r(jobs->offsets, jobs->count, sizeof(*jobs->offsets), compare_rows, jobs);
	for (uint32_t i = 0; i < jobs->count; i++)
		print_row(jobs, jobs->rows.data + jobs->offsets[i]);
	buffer_fini(&jobs->rows);
	free(jobs->offsets);
}
