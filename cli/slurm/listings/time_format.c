/* The variable is `standard`, `relative` or a format of strftime(). */
#include "cli/slurm/listings/time_format.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/base/fail.h"
#include "cli/slurm/strings.h"

#define STANDARD_FORMAT "%Y-%m-%dT%H:%M:%S"
#define TEXT_SIZE       256

static const char *relative_format(const struct tm *when)
{
	const time_t now = time(NULL);
	struct tm today;

	if (!localtime_r(&now, &today) || when->tm_year != today.tm_year)
		return "%-d %b %Y";
	const int days = when->tm_yday - today.tm_yday;

	if (days == -1)
		return "Ystday %H:%M";
	if (days == 0)
		return "%H:%M:%S";
	if (days == 1)
		return "Tomorr %H:%M";
	return days > 1 && days < 7 ? "%a %H:%M" : "%-d %b %H:%M";
}

static const char *selected_format(const struct tm *when)
{
	static bool has_warned;
	const char *value = getenv("SLURM_TIME_FORMAT");

	if (!value || !value[0] || strcmp(value, "standard") == 0)
		return STANDARD_FORMAT;
	if (strcmp(value, "relative") == 0)
		return relative_format(when);
	if (strchr(value, '%'))
		return value;
	if (!has_warned)
		print_warning("ignoring SLURM_TIME_FORMAT: it takes standard, relative, or a "
			      "format such as %%H:%%M");
	has_warned = true;
	return STANDARD_FORMAT;
}

const char *slurm_time_format(uint64_t wall_us)
{
	const time_t seconds = (time_t)(wall_us / 1000000);
	char text[TEXT_SIZE];
	struct tm when;

	if (!localtime_r(&seconds, &when))
		return "Unknown";
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* strftime() reads no further arguments */
	const size_t len = strftime(text, sizeof(text), selected_format(&when), &when);
#pragma GCC diagnostic pop

	if (len == 0)
		exit(slurm_fail("SLURM_TIME_FORMAT must give between 1 and %d characters",
				TEXT_SIZE - 1));
	return slurm_copy(bytes_of(text, len));
}
