/* Parses the `witnesses` setting. */
#include "core/config/witness_list.h"

#include <stdio.h>

#include "core/base/text_value.h"

enum err witness_list_parse(const char *text, struct witness_list *out, char error[200])
{
	struct bytes rest = text_plain(bytes_str(text != NULL ? text : "")), item;

	*out = (struct witness_list){.restricted =
					     rest.len > 0 && !bytes_equal(rest, BYTES("any"))};
	if (!out->restricted || bytes_equal(rest, BYTES("none")))
		return OK;
	while (text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &item)) {
		char id[2 * ID_TEXT_LEN];

		if (out->count == STORE_REPLICAS_MAX) {
			snprintf(error, 200, "witnesses: list at most %u nodes",
				 STORE_REPLICAS_MAX);
			return ERR_TOO_BIG;
		}
		snprintf(id, sizeof(id), "%.*s", BYTES_ARG(item));
		if (id_parse(id, &out->nodes[out->count++]) != OK) {
			snprintf(error, 200,
				 "witnesses: \"%s\" is not a node id; use any, none, or full ids "
				 "from "
				 "`witan members -o json`",
				 id);
			return ERR_MALFORMED;
		}
	}
	return OK;
}

bool witness_list_allows(const struct witness_list *list, struct id node)
{
	return !list->restricted || ids_contain(list->nodes, list->count, node);
}
