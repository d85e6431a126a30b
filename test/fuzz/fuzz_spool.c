/* The files in a worker's spool: an accepted status or epoch can be written again. */
#include <stddef.h>
#include <stdint.h>

#include "core/base/must.h"
#include "sched/worker/cached_directories.h"
#include "sched/worker/spool.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_holds(struct bytes file)
{
	AUTO_BUFFER saved = BUFFER_INIT(OUTPUT_HOLDS_MAX * OUTPUT_HOLD_RECORD_SIZE);
	struct output_holds holds = {0};

	output_holds_load(&holds, file);
	output_holds_encode(&holds, &saved);
	must(saved.len <= file.len);
	output_holds_expire(&holds, 1);
	output_holds_expire(&holds, 1 + OUTPUT_HOLD_MAX_S * SECOND_US);
	must(holds.count == 0);
	output_holds_fini(&holds);
}

static void check_directories(struct bytes file)
{
	struct cached_directories directories = {0};

	cached_directories_decode(&directories, file);
	must(directories.count <= CACHED_DIRECTORIES_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes file = bytes_of(data, size);
	const uint8_t machine_boot[16] = {0};
	struct spool_entry entry = {.attempt = {.job = {{1}}, .number = 1},
				    .assignment = BUFFER_INIT(FRAME_MAX),
				    .out_tail = BUFFER_INIT(OUTPUT_TAIL_MAX),
				    .err_tail = BUFFER_INIT(OUTPUT_TAIL_MAX)};
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);
	struct fence fence;
	bool same_boot;

	if (spool_assignment_decode(file, machine_boot, &entry, &same_boot) == OK)
		must(entry.assignment.len > 0);
	if (spool_status_decode(file, &entry) == OK)
		must(spool_status_encode(&entry, &out) == OK);
	if (spool_epoch_decode(file, &fence) == OK)
		must(spool_epoch_encode(&fence, &out) == OK);
	check_holds(file);
	check_directories(file);
	buffer_fini(&entry.assignment);
	buffer_fini(&entry.out_tail);
	buffer_fini(&entry.err_tail);
	owned_gaps_fini(&entry.gaps);
	return 0;
}
