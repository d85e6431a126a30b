/* Groups the files of all rows by their generic labels. */
#include "cli/job/sweep/metric_files.h"

#include <stdlib.h>

#include "cli/job/sweep/results_index.h"
#include "core/base/grow.h"
#include "core/base/must.h"

struct file_group {
	uint32_t file_count, last_row;
	bool is_ambiguous; /* a row has two of its files, or one label is in two groups */
};

static struct id key_of(struct bytes label)
{
	return results_values_hash(&label, 1);
}

static struct id generic_key_of(struct metric_file file)
{
	return key_of(file.generic_label.len > 0 ? file.generic_label : file.label);
}

static void add_pattern(struct metric_files *files, struct metric_file file)
{
	const struct id key = key_of(file.label);
	const struct id pair = results_values_hash((struct bytes[]){file.label, file.pattern}, 2);

	if (id_map_find(&files->patterns, pair) != ID_MAP_NONE)
		return;
	must_ok(id_map_add(&files->patterns, pair, 0));
	if (id_map_find(&files->by_label, key) != ID_MAP_NONE &&
	    !metric_files_need_pattern(files, file))
		must_ok(id_map_add(&files->shared_labels, key, 0));
}

static void add_file(struct metric_files *files, struct metric_file file, uint32_t row)
{
	const struct id key = key_of(file.label), generic_key = generic_key_of(file);
	const uint32_t earlier = id_map_find(&files->by_label, key);
	uint32_t position = id_map_find(&files->by_generic_label, generic_key);

	add_pattern(files, file);
	if (position == ID_MAP_NONE) {
		position = files->count++;
		must_ok(id_map_add(&files->by_generic_label, generic_key, position));
		GROW(files->groups, files->capacity, files->count, 8);
		files->groups[position] = (struct file_group){0};
	}
	struct file_group *group = &files->groups[position];

	if (group->file_count++ > 0 && group->last_row == row)
		group->is_ambiguous = true;
	group->last_row = row;
	if (earlier == ID_MAP_NONE)
		must_ok(id_map_add(&files->by_label, key, position));
	else if (earlier != position)
		group->is_ambiguous = files->groups[earlier].is_ambiguous = true;
}

void metric_files_init(struct metric_files *files)
{
	*files = (struct metric_files){0};
	id_map_init(&files->patterns, METRIC_NAMES_MAX);
	id_map_init(&files->shared_labels, METRIC_NAMES_MAX);
	id_map_init(&files->by_label, METRIC_NAMES_MAX);
	id_map_init(&files->by_generic_label, METRIC_NAMES_MAX);
}

void metric_files_fini(struct metric_files *files)
{
	id_map_fini(&files->patterns);
	id_map_fini(&files->shared_labels);
	id_map_fini(&files->by_label);
	id_map_fini(&files->by_generic_label);
	free(files->groups);
}

void metric_files_add_row(struct metric_files *files, struct metric_list list, uint32_t row)
{
	while (metrics_next_file(&list))
		add_file(files, list.file, row);
}

bool metric_files_need_pattern(const struct metric_files *files, struct metric_file file)
{
	return id_map_find(&files->shared_labels, key_of(file.label)) != ID_MAP_NONE;
}

struct bytes metric_files_label(const struct metric_files *files, struct metric_file file)
{
	if (file.generic_label.len == 0)
		return file.label;
	const uint32_t position = id_map_find(&files->by_generic_label, generic_key_of(file));

	return position == ID_MAP_NONE || files->groups[position].is_ambiguous ? file.label
									       : file.generic_label;
}

bool metric_files_have_label(const struct metric_files *files, struct bytes label)
{
	const struct id key = key_of(label);

	return id_map_find(&files->by_label, key) != ID_MAP_NONE ||
	       id_map_find(&files->by_generic_label, key) != ID_MAP_NONE;
}
