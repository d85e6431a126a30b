/* Error messages of witan-files and witan-image. */
#include "sched/worker/report/report.h"

#include <errno.h>
#include <limits.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>

#include "core/base/text.h"
#include "core/os/disk_capacity.h"
#include "sched/shared/proto/files/job_files.h"

#define HINTS_SIZE 4096u

static bool has_seen_damage, has_seen_full_disk;
static char *hints; /* shared with children; NULL: they are not held back */
static void (*await_release)(void);

void report_hold(void (*await)(void))
{
	await_release = await;
}

bool report(const char *format, ...)
{
	char text[2 * PATH_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_sanitize(text, false);
	void (*const await)(void) = await_release;

	await_release = NULL;
	if (await)
		await();
	fprintf(stderr, "witan: %s\n", text);
	return false;
}

void report_hints_init(void)
{
	void *memory =
		mmap(NULL, HINTS_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	hints = memory == MAP_FAILED ? NULL : memory;
}

void report_hint(const char *format, ...)
{
	char text[HINTS_SIZE / 4];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_sanitize(text, false);
	if (hints)
		text_append(hints, HINTS_SIZE, "witan: %s\n", text);
	else
		report("%s", text);
}

void report_hints_print(void)
{
	if (hints)
		fputs(hints, stderr);
}

bool report_damage(const char *what, const uint8_t *hash)
{
	char hex[2 * BLOB_HASH_SIZE + 1];

	has_seen_damage = true;
	return report("the worker's copy of the job's %s is damaged: " BLOB_DIRECTORY
		      "/%s" FILES_DAMAGE_TEXT,
		      what, sodium_bin2hex(hex, sizeof(hex), hash, BLOB_HASH_SIZE));
}

bool report_has_seen_damage(void)
{
	return has_seen_damage;
}

static bool lacks_inodes(void)
{
	struct disk_capacity disk;

	return disk_capacity_read_path(".", &disk) && disk.inodes.total > 0 &&
	       disk.inodes.free == 0;
}

bool report_errno(const char *action, const char *path)
{
	const char *what = errno == EDQUOT ? "the worker's disk quota is full" : FILES_NO_ROOM_TEXT;

	if (errno != ENOSPC && errno != EDQUOT)
		return report("cannot %s%s: %s", action, path, strerror(errno));
	has_seen_full_disk = true;
	return report("cannot %s%s: %s%s", action, path, what,
		      lacks_inodes() ? ": it has no free inodes" : "");
}

bool report_has_seen_full_disk(void)
{
	return has_seen_full_disk;
}
