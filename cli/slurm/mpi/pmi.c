/* A request is a line such as `cmd=get kvsname=NAME key=KEY`. */
#include "cli/slurm/mpi/pmi.h"

#include <search.h>
#include <sodium.h>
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
	{"barrier_in", "", SLURM_MPI_BARRIER},
	{"finalize", "cmd=finalize_ack", SLURM_MPI_FINALIZE},
	{"abort", "", SLURM_MPI_ABORT},
	{"publish_name", "cmd=publish_result rc=-1 msg=not_supported", SLURM_MPI_NONE},
	{"unpublish_name", "cmd=unpublish_result rc=-1 msg=not_supported", SLURM_MPI_NONE},
	{"lookup_name", "cmd=lookup_result rc=-1 msg=not_supported", SLURM_MPI_NONE},
};

static int compare_keys(const void *a, const void *b)
{
	return bytes_cmp(bytes_of(a, strcspn(a, " ")), bytes_of(b, strcspn(b, " ")));
}

static void store(struct pmi_server *server, struct bytes lines)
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

void pmi_end_barrier(struct pmi_server *server, struct bytes lines)
{
	store(server, lines);
	buffer_clear(&server->puts);
}

/* MPICH names its shared memory after the key space, so each step needs a name of its own. The
 * step's key is random and the same on all nodes, but secret, and so must not show in a file name. */
static void name_key_space(struct pmi_server *server, const struct slurm_step *step)
{
	uint8_t hash[PMI_NAME_SIZE / 2];

	crypto_generichash(hash, sizeof(hash), step->pmix_key, sizeof(step->pmix_key), NULL, 0);
	sodium_bin2hex(server->name, sizeof(server->name), hash, sizeof(hash));
}

void pmi_init(struct pmi_server *server, const struct slurm_step *step)
{
	const uint32_t node_count = step->node_names.count;
	const uint32_t tasks = step->is_cyclic ? 1 : step->total_tasks / node_count;
	const uint32_t fuller = step->is_cyclic ? 0 : step->total_tasks % node_count;
	char first_block[32] = "", mapping[128];

	*server = (struct pmi_server){.task_count = step->total_tasks};
	name_key_space(server, step);
	buffer_init(&server->puts, SLURM_GATHER_MAX);
	/* A block is the first node, the number of nodes, and the tasks on each. The list repeats. */
	if (fuller > 0)
		snprintf(first_block, sizeof(first_block), "(0,%u,%u),", fuller, tasks + 1);
	snprintf(mapping, sizeof(mapping), "PMI_process_mapping (vector,%s(%u,%u,%u))", first_block,
		 fuller, node_count - fuller, tasks);
	store(server, bytes_str(mapping));
}

void pmi_fini(struct pmi_server *server)
{
	tdestroy(server->values, free);
	buffer_fini(&server->puts);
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

/* A value may contain spaces, so it is the rest of the line. This removes it from `line`. */
static struct bytes take_value(struct bytes *line)
{
	const struct bytes prefix = BYTES(" value=");
	const uint8_t *start =
		line->len > 0 ? memmem(line->data, line->len, prefix.data, prefix.len) : NULL;

	if (!start)
		return BYTES("");
	const size_t offset = (size_t)(start - line->data);
	const struct bytes value = bytes_of(start + prefix.len, line->len - offset - prefix.len);

	line->len = offset;
	return value;
}

struct pmi_result pmi_handle(struct pmi_server *server, struct bytes line)
{
	const struct bytes value = take_value(&line);
	char command[PMI_LINE_MAX], key[PMI_LINE_MAX], field[PMI_LINE_MAX];
	struct pmi_result result = {
		.exit_code = (int)strtol(read_field(line, "exitcode=", field), NULL, 10)};

	if (strcmp(read_field(line, "pmi_version=", field), "2") == 0)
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
	} else if (strcmp(command, "get_my_kvsname") == 0) {
		snprintf(result.reply, PMI_LINE_MAX, "cmd=my_kvsname kvsname=%s", server->name);
	} else if (strcmp(command, "get") == 0) {
		char *const *slot = tfind(key, &server->values, compare_keys);
		const char *space = slot ? strchr(*slot, ' ') : NULL;

		snprintf(result.reply, PMI_LINE_MAX, "cmd=get_result rc=%d value=%s",
			 space ? 0 : -1, space ? space + 1 : "unknown");
	} else if (strcmp(command, "put") == 0) {
		char entry[2 * PMI_LINE_MAX + 1];

		if (!bytes_to_string(value, field, sizeof(field)))
			return (struct pmi_result){.reply = "cmd=put_result rc=-1 msg=bad_value"};
		snprintf(entry, sizeof(entry), "%s %s\n", key, field);
		if (buffer_append(&server->puts, bytes_str(entry)) != OK)
			return (struct pmi_result){.event = SLURM_MPI_UNSUPPORTED};
		snprintf(result.reply, PMI_LINE_MAX, "cmd=put_result rc=0");
	} else {
		result.event = SLURM_MPI_UNSUPPORTED;
	}
	return result;
}
