/* The progress of an upload or download. */
#include "cli/job/files/transfer_meter.h"

#include <stdio.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "core/base/text.h"

#define REDRAW_MS   200
#define LOG_LINE_MS 10000

static bool is_hidden;

void transfer_meter_hide_all(void)
{
	is_hidden = true;
}

static struct text_short rounded_size(uint64_t bytes)
{
	double value = (double)bytes / 1024;
	const char *unit = "KMGT";
	struct text_short text;

	for (; value >= 1024 && unit[1]; unit++)
		value /= 1024;
	snprintf(text.s, sizeof(text.s), "%.1f %ciB", value, *unit);
	return text;
}

struct transfer_meter transfer_meter_start(const char *activity, uint64_t total)
{
	const int64_t now_ms = monotonic_ms();

	return (struct transfer_meter){.activity = activity,
				       .total = total,
				       .started_ms = now_ms,
				       .shown_ms = now_ms,
				       .is_terminal = isatty(STDERR_FILENO)};
}

void transfer_meter_add(struct transfer_meter *meter, uint64_t bytes)
{
	const int64_t now_ms = monotonic_ms();
	char amount[128] = "";

	meter->bytes += bytes;
	if (is_hidden || now_ms - meter->shown_ms < (meter->is_terminal ? REDRAW_MS : LOG_LINE_MS))
		return;
	if (meter->bytes > 0)
		snprintf(amount, sizeof(amount), " %s%s%s, %s/s", rounded_size(meter->bytes).s,
			 meter->total ? " of " : "",
			 meter->total ? rounded_size(meter->total).s : "",
			 rounded_size(meter->bytes * 1000 / (uint64_t)(now_ms - meter->started_ms))
				 .s);
	fprintf(stderr, "witan: %s%s%s", meter->activity, amount,
		meter->is_terminal ? "\033[K\r" : "\n");
	meter->shown_ms = now_ms;
	meter->line_is_open = meter->is_terminal;
}

void transfer_meter_end(struct transfer_meter *meter, const char *result)
{
	if (meter->line_is_open)
		fputs("\033[K", stderr);
	meter->line_is_open = false;
	if (result && meter->is_terminal && !is_hidden)
		fprintf(stderr, "witan: %s %s in %.1f s\n", result, rounded_size(meter->bytes).s,
			(double)(monotonic_ms() - meter->started_ms) / 1000);
}
