/* The messages that list a worker's result files. Whatever is accepted must survive a round trip. */
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/proto/results/held_results.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void round_trip(const struct held_results *results, struct buffer *encoded)
{
	struct held_results copy = {0};
	enum err err = held_results_encode(results, encoded);

	if (err == OK)
		err = held_results_decode(buffer_bytes(encoded), &copy);
	must(err == OK && id_equal(copy.worker, results->worker) &&
	     !strcmp(copy.name, results->name));
	must(copy.bytes == results->bytes && copy.running == results->running);
	must(held_results_count(&copy) == held_results_count(results));
	for (size_t i = 0; i < held_results_count(results); i++)
		must(id_equal(held_results_job(&copy, i), held_results_job(results, i)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct held_results results;
	struct buffer encoded;
	struct held_results_request request, copy = {0};

	buffer_init(&encoded, size + 256);
	if (held_results_decode(bytes_of(data, size), &results) == OK)
		round_trip(&results, &encoded);
	buffer_clear(&encoded);
	if (held_results_request_decode(bytes_of(data, size), &request) == OK) {
		enum err err = held_results_request_encode(&request, &encoded);

		if (err == OK)
			err = held_results_request_decode(buffer_bytes(&encoded), &copy);
		must(err == OK && copy.release == request.release && copy.retry == request.retry &&
		     copy.of_leave == request.of_leave);
	}
	buffer_fini(&encoded);
	return 0;
}
