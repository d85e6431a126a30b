/* The record of a worker's pause: an accepted one means the same when it is written again. */
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/director/model/failure_streak.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct pause_record record = {0};
	AUTO_BUFFER first = BUFFER_INIT(1024);
	AUTO_BUFFER second = BUFFER_INIT(1024);

	if (pause_record_decode(bytes_of(data, size), &record) != OK)
		return 0;
	must(record.streak.state == STREAK_COUNTING);
	must_ok(pause_record_encode(&record, &first));
	must_ok(pause_record_decode(buffer_bytes(&first), &record));
	must_ok(pause_record_encode(&record, &second));
	must(bytes_cmp(buffer_bytes(&first), buffer_bytes(&second)) == 0);
	return 0;
}
