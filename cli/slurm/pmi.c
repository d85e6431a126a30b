/* A request is a line such as `cmd=get kvsname=step key=NAME`. */
#include "cli/slurm/pmi.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"

static const struct {
	const char *command, *reply;
	enum slurm_mpi_event event;
} fixed[] = {
	{"init", "cmd=response_to_init pmi_version=1 pmi_subversion=1 rc=0", SLURM_MPI_INIT},
	{"get_maxes", "cmd=maxes kvsname_max=256 keylen_max=64 vallen_max=1024", SLURM_MPI_NONE},
	{"get_appnum", "cmd=appnum appnum=0", SLURM_MPI_NONE},
	{"get_my_kvsname", "cmd=my_kvsname kvsname=step", SLURM_MPI_NONE},
	{"barrier_in", "", SLURM_MPI_BARRIER},
	{"finalize", "cmd=finalize_ack", SLURM_MPI_FINALIZE},
	{"abort", "", SLURM_MPI_ABORT},
};

static int compare_keys(const void *a, const void *b)
{
	return bytes_cmp(bytes_of(a, strcspn(a, " ")), bytes_of(b, strcspn(b, " ")));
}

void pmi_store(struct pmi_server *server, struct bytes lines)
{
	while (lines.len > 0) {
		const struct bytes line = bytes_split(lines, '\n', &lines);
		char *entry = must_strndup((const char *)line.data, line.len);
		char **slot = tsearch(entry, &server->values, compare_keys);

		must(slot);
		if (*slot != entry)
			free(*slot);
		*slot = entry;
	}
}

void pmi_init(struct pmi_server *server, uint32_t task_count, uint32_t node_count, bool is_cyclic)
{
	const uint32_t tasks = is_cyclic ? 1 : task_count / node_count;
	const uint32_t fuller = is_cyclic ? 0 : task_count % node_count;
	/* A block is the first node, the number of nodes, and the tasks on each. The list repeats. */
	const char *first_block = fuller ? slurm_printf("(0,%u,%u),", fuller, tasks + 1) : "";

	*server = (struct pmi_server){.task_count = task_count};
	buffer_init(&server->puts, SLURM_GATHER_MAX);
	pmi_store(server, bytes_str(slurm_printf("PMI_process_mapping (vector,%s(%u,%u,%u))",
						 first_block, fuller, node_count - fuller, tasks)));
}

/* Returns `out`, which is empty if no word has that prefix. */
static const char *read_field(struct bytes line, const char *prefix, char out[PMI_LINE_MAX])
{
	while (line.len > 0) {
		struct bytes word = bytes_split(line, ' ', &line);

		if (bytes_strip_prefix(&word, bytes_str(prefix)) &&
		    bytes_to_string(word, out, PMI_LINE_MAX))
			return out;
	}
	out[0] = '\0';
	return out;
}

struct pmi_result pmi_handle(struct pmi_server *server, struct bytes line)
{
	char command[PMI_LINE_MAX], key[PMI_LINE_MAX], value[PMI_LINE_MAX];
	struct pmi_result result = {
		.exit_code = (int)strtol(read_field(line, "exitcode=", value), NULL, 10)};

	if (strcmp(read_field(line, "pmi_version=", value), "2") == 0)
		return (struct pmi_result){.event = SLURM_MPI_UNSUPPORTED};
	read_field(line, "cmd=", command);
	read_field(line, "key=", key);
	for (size_t i = 0; i < sizeof(fixed) / sizeof(*fixed); i++) {
		if (strcmp(command, fixed[i].command) != 0)
			continue;
		result.event = fixed[i].event;
		snprintf(result.reply, PMI_LINE_MAX, "%s", fixed[i].reply);
		return result;
	}
	if (strcmp(command, "get_universe_size") == 0) {
		snprintf(result.reply, PMI_LINE_MAX, "cmd=universe_size size=%u",
			 server->task_count);
	} else if (strcmp(command, "get") == 0) {
		char *const *slot = tfind(key, &server->values, compare_keys);
		const char *space = slot ? strchr(*slot, ' ') : NULL;

		snprintf(result.reply, PMI_LINE_MAX, "cmd=get_result rc=%d value=%s",
			 space ? 0 : -1, space ? space + 1 : "unknown");
	} else if (strcmp(command, "put") == 0) {
		char entry[2 * PMI_LINE_MAX + 1];

		snprintf(entry, sizeof(entry), "%s %s\n", key, read_field(line, "value=", value));
		if (buffer_append(&server->puts, bytes_str(entry)) != OK)
			return (struct pmi_result){.event = SLURM_MPI_UNSUPPORTED};
		snprintf(result.reply, PMI_LINE_MAX, "cmd=put_result rc=0");
	} else {
		result.event = SLURM_MPI_UNSUPPORTED;
	}
	return result;
}
