/* The footer of a result archive, the search for losses in its entries, and their merging. */
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/results/gaps_note.h"
#include "sched/shared/proto/results/result_merger.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void add_to_total(void *total, const struct result_loss *loss)
{
	must(loss->kind < LOSS_KIND_COUNT && strlen(loss->path) < PATH_MAX);
	*(uint64_t *)total = *(uint64_t *)total * 31 + strlen(loss->message);
}

/* A summary of the losses, if the archive is given twice, in pieces of `step` bytes. */
static uint64_t scan(struct bytes archive, uint64_t changed_size, size_t step)
{
	uint64_t total = 0;
	struct result_losses *losses = result_losses_open(
		&(struct result_losses_config){.patterns = BYTES("out\n**/*.txt\n*\n"),
					       .names_max = 64,
					       .match_cost_max = 20000,
					       .report = add_to_total,
					       .context = &total});

	for (int element = 0; element < 2; element++) {
		result_losses_begin_archive(losses, changed_size);
		for (size_t at = 0; at < archive.len; at += step)
			result_losses_scan(losses, bytes_of(archive.data + at,
							    min_u64(step, archive.len - at)));
		result_losses_end_element(losses, "element");
	}
	result_losses_finish(losses);
	result_losses_close(losses);
	return total;
}

/* The checksum of the stream, if the archive is followed by itself with one byte changed. */
static uint32_t merge(struct bytes archive, uint64_t changed_size, size_t step)
{
	uint64_t total = 0;
	uint32_t crc = 0;
	AUTO_BUFFER copy = BUFFER_INIT(archive.len);
	struct result_merger *merger = result_merger_open(&(struct result_merger_config){
		.names_max = 64, .held_size_max = 1024, .report = add_to_total, .context = &total});

	buffer_must_append(&copy, archive);
	for (uint32_t element = 0; element < 2; element++) {
		result_merger_begin_archive(merger, (struct result_origin){element, ORIGIN_NONE},
					    changed_size);
		for (size_t at = 0; at < copy.len; at += step)
			crc = crc32c(crc, result_merger_pass(
						  merger, bytes_of(copy.data + at,
								   min_u64(step, copy.len - at))));
		if (copy.len > 0)
			copy.data[copy.len / 2] ^= 1;
	}
	if (result_merger_error(merger)) /* the last piece is withheld, whatever its size */
		crc = 0;
	result_merger_finish(merger);
	result_merger_close(merger);
	return crc;
}

/* As for a name in the record of the files that were kept apart. */
static void find_suffixes(struct bytes text)
{
	char name[PATH_MAX];

	if (!bytes_to_string(bytes_before(text, '\0'), name, sizeof(name)))
		return;
	for (size_t start = 0; name[start]; start++)
		must(start + result_suffix_len(name, start) <= strlen(name));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes file = bytes_of(data, size);
	struct results_checker checker;

	find_suffixes(file);
	must(results_footer_patterns(file).len <= size);
	must(gaps_note_offset(file) <= results_archive_end(file));
	must(gaps_note_decode(file).is_measured || gaps_note_decode(file).missing.len == 0);
	if (results_archive_end(file) == 0)
		return 0;
	results_checker_init(&checker, results_archive_end(file));
	results_checker_add(&checker, file);
	must(!results_checker_finish(&checker) || size >= results_archive_end(file));

	const struct bytes archive =
		bytes_of(data + RESULTS_HEADER_SIZE, size - RESULTS_HEADER_SIZE);
	const uint64_t changed_size = get_u64(data + RESULTS_CHANGED_OFFSET);

	must(scan(archive, changed_size, size) == scan(archive, changed_size, 97));
	must(merge(archive, changed_size, size) == merge(archive, changed_size, 97));
	return 0;
}
