/* Usage requests, stored usage and attempt histories: accepted input must survive a round trip. */
#include "core/base/must.h"
#include "sched/director/model/usage_record.h"
#include "sched/shared/api/usage.h"
#include "sched/shared/job/records/attempt_history.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_rows(struct bytes value)
{
	struct usage_row row, again;
	struct buffer encoded;

	buffer_init(&encoded, USAGE_ROW_SIZE_MAX);
	while (usage_row_take(&value, &row)) {
		if (row.tier < USAGE_CLUSTER)
			row = usage_row_coarsen(row);
		must(usage_row_days(&row) <= 31 && usage_row_key(&row).len > 0);
		buffer_clear(&encoded);
		usage_row_append(&row, &encoded);
		struct bytes rest = buffer_bytes(&encoded);

		must(usage_row_take(&rest, &again) && rest.len == 0);
		must(memcmp(&row.totals, &again.totals, sizeof(row.totals)) == 0);
	}
	buffer_fini(&encoded);
}

static void fuzz_history(struct bytes value)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	const struct past_attempt latest = {.number = 7};
	struct buffer scratch;
	struct unpack u;

	unpack_init(&u, value);
	buffer_init(&scratch, ATTEMPT_HISTORY_SIZE_MAX);
	const uint32_t count = attempt_history_list(
		attempt_history_append(attempt_history_decode(&u), &latest, &scratch), attempts);

	must(count > 0 && attempts[count - 1].number == latest.number);
	buffer_fini(&scratch);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes body = bytes_of(data, size);
	struct usage_request request;

	if (usage_request_decode(body, &request) == OK)
		SOMETIMES(usage_grouping_parse(request.owner, &request.by));
	fuzz_rows(body);
	fuzz_history(body);
	return 0;
}
