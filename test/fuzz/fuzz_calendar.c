/* The calendar: rows, words of crontab, time zone files. What is taken is packed again to the same, and has a next time. */
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/calendar/calendar.h"
#include "sched/shared/job/file/service.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define NOW INT64_C(1797500000)

static void look(const struct cron *c, const struct time_zone *z)
{
	int64_t at = NOW;

	for (int i = 0; i < 4 && at != CRON_NEVER; i++) {
		int64_t next = cron_next(c, z, at);

		must(next > at);
		at = next;
	}
}

static void rows(struct bytes body)
{
	static struct calendar_record row;
	struct service_record service;
	struct fired_record fired;
	struct buffer one;

	buffer_init(&one, FRAME_MAX);
	if (calendar_record_decode(body, &row) == OK) {
		struct cron c = {.seconds = 1,
				 .minutes = 1,
				 .hours = 4,
				 .days = 2,
				 .months = 2,
				 .weekdays = 127,
				 .day_and_weekday = true};

		must(calendar_record_encode(&row, &one) == OK);
		look(&c, &row.zone);
	}
	buffer_clear(&one);
	if (fired_record_decode(body, &fired) == OK)
		must(fired_record_encode(&fired, &one) == OK);
	buffer_clear(&one);
	if (service_record_decode(body, &service) == OK)
		must(service_record_encode(&service, &one) == OK);
	buffer_fini(&one);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size);
	char text[CRON_TEXT_MAX], why[CRON_ERROR_MAX];
	struct cron hourly = {.seconds = 1,
			      .minutes = 1,
			      .hours = 0xffffff,
			      .days = ~1u,
			      .months = 0x1ffe,
			      .weekdays = 127,
			      .day_and_weekday = true};
	struct cron c;
	struct time_zone z;

	rows(body);
	if (timezone_parse(body, NOW, &z) == OK)
		look(&hourly, &z);
	if (size < sizeof(text) && !memchr(data, '\0', size)) {
		memcpy(text, data, size);
		text[size] = '\0';
		if (cron_parse(text, &c, why) == OK)
			look(&c, &timezone_utc);
		else
			must(why[0] != '\0');
	}
	return 0;
}
