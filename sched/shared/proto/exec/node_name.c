/* Makes a node's name safe to use in a job. */
#include "sched/shared/proto/exec/node_name.h"

#include <ctype.h>
#include <string.h>

void node_name_sanitize(char *name)
{
	for (char *c = name; *c != '\0'; c++)
		if (!isalnum((unsigned char)*c) && (c == name || strchr("._-", *c) == NULL))
			*c = '_';
}
