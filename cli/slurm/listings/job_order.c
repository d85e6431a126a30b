/* Each job's keys are computed once, because some depend on the clock or cost a request. */
#include "cli/slurm/listings/job_order.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/slurm/listings/job_fields.h"

#define LAST UINT64_MAX

/* Compared by number, and then by text. */
struct key {
	uint64_t number;
	const char *text;
};

struct entry {
	struct slurm_job *job;
	struct key *keys;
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

static int compare_entries(const void *left, const void *right, void *context)
{
	const struct slurm_order *order = context;
	const struct entry *a = left, *b = right;

	for (uint32_t i = 0; i < order->count; i++) {
		int result = compare_numbers(a->keys[i].number, b->keys[i].number);

		if (result == 0)
			result = compare_texts(order->keys[i].field, a->keys[i].text,
					       b->keys[i].text);
		if (result != 0)
			return order->keys[i].is_descending ? -result : result;
	}
	return compare_numbers(a->job->number, b->job->number);
}

void job_order_sort(const struct slurm_order *order, struct slurm_jobs *jobs)
{
	struct entry *entries = slurm_allocate(jobs->count, sizeof(*entries));
	struct slurm_order context = *order;

	for (uint32_t i = 0; i < jobs->count; i++) {
		entries[i].job = jobs->items[i];
		entries[i].keys = slurm_allocate(order->count, sizeof(struct key));
		for (uint32_t k = 0; k < order->count; k++)
			entries[i].keys[k] = read_key(jobs->items[i], order->keys[k].field,
						      order->keys[k].is_descending);
	}
	qsort_r(entries, jobs->count, sizeof(*entries), compare_entries, &context);
	for (uint32_t i = 0; i < jobs->count; i++)
		jobs->items[i] = entries[i].job;
}
