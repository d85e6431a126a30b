/* The codec for a job's dependency list. */
#include "sched/shared/job/spec/dependency.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"

#define PREFIX_MAX_LEN 13u

const char *const dependency_prefixes[] = {"", "ok:", "failed:", "started:", "each:", "singleton:"};

uint32_t dependencies_count(struct bytes encoded)
{
	return dependencies_read(encoded).left;
}

/* Returns false if the id is empty or too long. */
static bool decode_dependency(struct unpack *u, struct job_dependency *out)
{
	struct bytes text = unpack_text(u, PREFIX_MAX_LEN + JOB_REF_LEN);

	*out = (struct job_dependency){.condition = DEPENDENCY_CONDITION_COUNT - 1};
	out->is_alternative = bytes_strip_prefix(&text, BYTES(DEPENDENCY_ALTERNATIVE_PREFIX));
	while (out->condition > DEPENDENCY_ENDED &&
	       !bytes_strip_prefix(&text, bytes_str(dependency_prefixes[out->condition])))
		out->condition--;
	if (text.len == 0 || text.len > JOB_REF_LEN)
		return false;
	memcpy(out->job, text.data, text.len);
	return true;
}

enum err dependency_list_add(struct dependency_list *list, struct bytes job,
			     enum dependency_condition condition)
{
	if (job.len == 0 || job.len > JOB_REF_LEN)
		return ERR_USAGE;
	if (memchr(job.data, ':', job.len)) /* it would be decoded as a condition */
		return ERR_USAGE;
	if (list->count == DEPENDENCIES_MAX)
		return ERR_TOO_BIG;
	struct job_dependency dependency = {.condition = condition};

	memcpy(dependency.job, job.data, job.len);
	dependency_list_append(list, &dependency);
	return OK;
}

void dependency_list_append(struct dependency_list *list, const struct job_dependency *dependency)
{
	GROW(list->items, list->capacity, list->count + 1, 8);
	list->items[list->count++] = *dependency;
}

void dependency_list_fini(struct dependency_list *list)
{
	free(list->items);
	*list = (struct dependency_list){0};
}

struct dependency_reader dependencies_read(struct bytes encoded)
{
	struct dependency_reader reader;

	reader.left = unpack_init_array(&reader.u, encoded);
	return reader;
}

bool dependencies_next(struct dependency_reader *reader, struct job_dependency *out)
{
	if (reader->left == 0)
		return false;
	reader->left--;
	must(decode_dependency(&reader->u, out)); /* validated by dependencies_decode */
	return true;
}

struct job_dependency dependencies_at(struct bytes encoded, uint32_t i)
{
	struct dependency_reader reader = dependencies_read(encoded);
	struct job_dependency dependency;

	must(i < reader.left);
	unpack_skip(&reader.u, i);
	(void)dependencies_next(&reader, &dependency);
	return dependency;
}

static bool may_stand_at(const struct job_dependency *dependency, uint32_t index, uint32_t count)
{
	if (dependency->condition == DEPENDENCY_SINGLETON)
		return index + 1 == count && !dependency->is_alternative;
	if (dependency->is_alternative || dependency->condition == DEPENDENCY_CORRESPONDING)
		return count <= DEPENDENCY_SHORT_LIST_MAX;
	return true;
}

struct bytes dependencies_decode(struct unpack *u)
{
	struct bytes start = u->remaining;
	uint32_t n = unpack_array_in(u, 1, DEPENDENCIES_MAX);
	struct job_dependency dependency;

	for (uint32_t i = 0; i < n && unpack_err(u) == OK; i++)
		if (!decode_dependency(u, &dependency) || !may_stand_at(&dependency, i, n))
			unpack_fail(u, ERR_MALFORMED);
	return unpack_since(u, start);
}

enum err dependencies_encode(const struct job_dependency *dependencies, uint32_t count,
			     struct buffer *out)
{
	must(count <= DEPENDENCIES_MAX);
	if (count == 0)
		return OK;
	struct pack p = pack_message(out, count);
	for (uint32_t i = 0; i < count; i++) {
		char text[PREFIX_MAX_LEN + JOB_REF_LEN + 1] = "";

		if (dependencies[i].is_alternative)
			strcat(text, DEPENDENCY_ALTERNATIVE_PREFIX);
		strcat(text, dependency_prefixes[dependencies[i].condition]);
		strcat(text, dependencies[i].job);
		pack_str(&p, text);
	}
	return pack_end(&p);
}
