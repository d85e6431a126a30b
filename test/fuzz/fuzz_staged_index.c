/* The index of the archives that `run --download` has staged. */
#include "cli/job/files/staged_index.h"
#include "core/base/must.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool are_in_order(const struct staged_archive *a, const struct staged_archive *b)
{
	return a->index < b->index ||
	       (a->index == b->index && a->receipt == b->receipt && a->step < b->step);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct staged_index index = {0};

	must(staged_index_read(&index, bytes_of(data, size)) <= size);
	for (uint32_t i = 0; i < index.count; i++) {
		const struct staged_archive *archive = &index.archives[i];
		const struct result_source source = {
			.index = archive->index,
			.attempt = {.step = archive->step, .number = archive->attempt_number}};

		must(i == 0 || are_in_order(archive - 1, archive));
		must(staged_index_find(&index, &source) == archive);
		must(archive->offset + archive->size <= index.archives_end);
	}
	staged_index_fini(&index);
	return 0;
}
