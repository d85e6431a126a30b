/* Receives and splits a list of rows. */
#include "sched/files/archive/row_list.h"

#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/proto/rpc.h"
#include "sched/files/archive/pack_writer.h"

void row_list_receive(struct row_list *list)
{
	uint8_t header[sizeof(uint32_t)];

	*list = (struct row_list){.content = BUFFER_INIT(PREPARE_ROWS_MAX + 1)};
	cli_receive(header, sizeof(header));
	const size_t len = get_u32(header);
	uint8_t *content = buffer_reserve(&list->content, len + 1);

	if (!content)
		_exit(EXIT_ERROR);
	cli_receive(content, len);
	content[len] = '\0';
	list->rest = bytes_of(content, len);
}

bool row_list_next(struct row_list *list)
{
	uint32_t count = 0;

	if (list->rest.len == 0)
		return false;
	for (;;) {
		const struct bytes path = bytes_split(list->rest, '\0', &list->rest);

		GROW(list->paths, list->capacity, count + 1, 8);
		if (path.len == 0)
			break;
		list->paths[count++] = (char *)path.data;
	}
	list->paths[count] = NULL;
	return true;
}

void row_list_fini(struct row_list *list)
{
	buffer_fini(&list->content);
	free(list->paths);
}
