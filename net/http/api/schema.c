/* Lookups in field tables. */
#include "net/http/api/schema.h"

#include <string.h>

static const struct api_field *skip_fields(const struct api_schema *schema, uint32_t *left)
{
	const struct api_field *field = schema->base ? skip_fields(schema->base, left) : NULL;

	if (field)
		return field;
	for (field = schema->fields; field->name; field++, --*left)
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
		for (const struct api_field *field = schema->fields; field->name; field++)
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
