/* A list of nodes in a file: refused whole, or targets that say what they were read from. */
#include "core/base/must.h"
#include "discovery/file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct host_spec list[SEEDS_MAX], again;
	uint32_t count = 0, line = 0;

	if (seed_file_parse(bytes_of(data, size), 8081, 1, list, &count, &line) != OK)
		return 0;
	must(count > 0);
	must(count <= SEEDS_MAX);
	for (uint32_t i = 0; i < count; i++) {
		must(host_spec_parse(host_spec_text(&list[i]).s, 1, &again) == OK);
		must(host_spec_equal(&list[i], &again));
	}
	return 0;
}
