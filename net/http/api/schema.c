/* Lookups in field tables. */
#include "net/http/api/schema.h"

#include <string.h>

static bool is_selected(const struct api_field *selection, uint32_t id)
{
	const struct api_field *field = &selection->columns[id];

	if (!field->name || column_view_place(selection->view, id) == 0)
		return false;
	if (field->parent && selection->parent)
		return strcmp(field->parent, selection->parent) == 0;
	return !field->parent && !selection->parent &&
	       (selection->parts ? field->parts & selection->parts : !field->parts);
}

const struct api_field *api_schema_next(const struct api_schema *schema,
					const struct api_field *previous)
{
	const struct api_field *selection = schema->fields;

	if (!selection->view) {
		const struct api_field *next = previous ? previous + 1 : schema->fields;

		return next->name ? next : NULL;
	}
	for (uint32_t id = previous ? (uint32_t)(previous - selection->columns) + 1 : 0;
	     id < selection->view->count; id++)
		if (is_selected(selection, id))
			return &selection->columns[id];
	return NULL;
}

static const struct api_field *skip_fields(const struct api_schema *schema, uint32_t *left)
{
	const struct api_field *field = schema->base ? skip_fields(schema->base, left) : NULL;

	if (field)
		return field;
	for (; (field = api_schema_next(schema, field)); --*left)
		if (*left == 0)
			return field;
	return NULL;
}

const struct api_field *api_schema_field(const struct api_schema *schema, uint32_t index)
{
	return schema ? skip_fields(schema, &index) : NULL;
}

const struct api_field *api_schema_find(const struct api_schema *schema, const char *name)
{
	for (; schema; schema = schema->base)
		for (const struct api_field *field = NULL;
		     (field = api_schema_next(schema, field));)
			if (strcmp(field->name, name) == 0)
				return field;
	return NULL;
}

int api_choice_index(const char *const *choices, const char *text)
{
	for (int i = 0; choices[i]; i++)
		if (strcmp(choices[i], text) == 0)
			return i;
	return -1;
}
