/* Formats log entries and writes them to the journal, stderr or a file. */
#define SD_JOURNAL_SUPPRESS_LOCATION
#include "net/os/log_output.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <systemd/sd-journal.h>
#include <time.h>
#include <unistd.h>

#include "core/base/json_output.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"

#define JOURNAL_SOCKET "/run/systemd/journal/socket"

static bool journal_is_available(void)
{
	return access(JOURNAL_SOCKET, W_OK) == 0;
}

/* True if systemd connected stderr to the journal. The presence of JOURNAL_STREAM is not enough: a
 * child with a redirected stderr inherits it too. */
static bool stderr_is_journal(void)
{
	const char *stream = getenv("JOURNAL_STREAM");
	unsigned long long device, inode;
	struct stat st;

	if (!stream || sscanf(stream, "%llu:%llu", &device, &inode) != 2)
		return false;
	return fstat(STDERR_FILENO, &st) == 0 && st.st_dev == device && st.st_ino == inode;
}

static int open_log_file(const char *path)
{
	return open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
}

enum err log_output_open(struct log_output *output, const char *target, bool json, char error[200])
{
	*output = (struct log_output){.target = LOG_TARGET_FILE,
				      .fd = STDERR_FILENO,
				      .json = json,
				      .has_budget = !getenv("WITAN_JOURNAL_UNLIMITED")};
	if (strcmp(target, "journal") == 0 && !journal_is_available()) {
		(void)snprintf(error, 200, "log = journal, but there is no %s: use log = stderr",
			       JOURNAL_SOCKET);
		return ERR_IO;
	}
	if (strcmp(target, "journal") == 0 ||
	    (strcmp(target, "auto") == 0 && stderr_is_journal() && journal_is_available()))
		output->target = LOG_TARGET_JOURNAL;
	if (strncmp(target, "file:", 5) == 0) {
		output->path = target + 5;
		output->fd = open_log_file(output->path);
		if (output->fd < 0) {
			(void)snprintf(error, 200, "log = file:%.120s: %s", output->path,
				       strerror(errno));
			return ERR_IO;
		}
	}
	buffer_init(&output->line, LOG_OUTPUT_ENTRY_MAX);
	return OK;
}

void log_output_close(struct log_output *output)
{
	if (output->path)
		(void)close(output->fd);
	buffer_fini(&output->line);
	output->path = NULL;
	output->fd = -1;
}

enum err log_output_reopen(struct log_output *output)
{
	if (!output->path)
		return OK;
	int fd = open_log_file(output->path);
	if (fd < 0)
		return ERR_IO;
	(void)close(output->fd);
	output->fd = fd;
	return OK;
}

static int syslog_priority(enum log_level level)
{
	/* LOG_ERR, LOG_WARNING, LOG_INFO, LOG_DEBUG */
	static const int priorities[] = {3, 4, 6, 7};

	must(level <= LOG_LEVEL_DEBUG);
	return priorities[level];
}

/* Apply journald's rules for field names. A leading underscore is reserved for its trusted
 * fields. */
static bool field_is_valid(const char *field, size_t len)
{
	size_t name_len = strspn(field, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");

	return name_len > 0 && name_len < len && field[name_len] == '=' && field[0] != '_' &&
	       name_len <= 64;
}

/* Return the next valid NAME=value line and advance `fields`. Returns NULL at the end. */
static const char *field_next(const char **fields, size_t *len)
{
	while (**fields) {
		const char *field = *fields;

		*len = strcspn(field, "\n");
		*fields += *len + (field[*len] == '\n');
		if (field_is_valid(field, *len))
			return field;
	}
	return NULL;
}

static bool has_message_id(const char *fields)
{
	static const char name[] = "MESSAGE_ID=";
	const char *field;
	size_t len;

	while ((field = field_next(&fields, &len)))
		if (strncmp(field, name, sizeof(name) - 1) == 0)
			return true;
	return false;
}

int log_output_take_priority(struct log_output *output, enum log_level level, const char *fields,
			     uint64_t now_us)
{
	if (!output->has_budget || level != LOG_LEVEL_INFO || has_message_id(fields))
		return syslog_priority(level);
	if (now_us >= output->window_end_us) {
		output->window_end_us = now_us + LOG_OUTPUT_WINDOW_US;
		output->budget_left = LOG_OUTPUT_INFO_BUDGET;
	}
	if (output->budget_left == 0)
		return syslog_priority(LOG_LEVEL_DEBUG);
	output->budget_left--;
	return syslog_priority(level);
}

static bool send_to_journal(struct log_output *output, enum log_level level, const char *fields,
			    const char *message)
{
	const uint64_t now_us = clock_read_us(CLOCK_MONOTONIC); /* as journald measures */
	const int priority = log_output_take_priority(output, level, fields, now_us);
	struct iovec iov[LOG_OUTPUT_FIELDS_MAX];
	char priority_field[16];
	const char *field;
	size_t len;
	int n = 0;

	(void)snprintf(priority_field, sizeof(priority_field), "PRIORITY=%d", priority);
	iov[n++] =
		(struct iovec){.iov_base = (char *)(uintptr_t)message, .iov_len = strlen(message)};
	iov[n++] = (struct iovec){.iov_base = priority_field, .iov_len = strlen(priority_field)};
	iov[n++] = (struct iovec){.iov_base = (char[]){"SYSLOG_IDENTIFIER=witan"}, .iov_len = 23};
	while ((size_t)n < LOG_OUTPUT_FIELDS_MAX && (field = field_next(&fields, &len)))
		iov[n++] = (struct iovec){.iov_base = (char *)(uintptr_t)field, .iov_len = len};
	return journal_is_available() && sd_journal_sendv(iov, n) == 0;
}

static enum err format_json(const char *timestamp, const char *level, const char *fields,
			    const char *text, struct buffer *out)
{
	json_t *entry = json_pack("{s:s, s:s, s:o}", "time", timestamp, "level", level, "message",
				  json_from_string(text));
	const char *field;
	size_t len;

	while ((field = field_next(&fields, &len))) {
		struct bytes value;
		const struct bytes name = bytes_split(bytes_of(field, len), '=', &value);

		json_add_member_bytes(entry, name, json_from_bytes(value));
	}
	const enum err err = json_write(out, entry);

	return err == OK ? buffer_append(out, BYTES("\n")) : err;
}

enum err log_output_format(bool json, enum log_level level, uint64_t wall_us, const char *fields,
			   const char *text, struct buffer *out)
{
	time_t seconds = (time_t)(wall_us / 1000000);
	char date_time[32], timestamp[48], prefix[64];
	struct tm tm;

	(void)gmtime_r(&seconds, &tm);
	(void)strftime(date_time, sizeof(date_time), "%Y-%m-%dT%H:%M:%S", &tm);
	(void)snprintf(timestamp, sizeof(timestamp), "%s.%03uZ", date_time,
		       (unsigned)(wall_us / 1000 % 1000));
	if (json)
		return format_json(timestamp, log_level_name(level), fields, text, out);
	(void)snprintf(prefix, sizeof(prefix), "%s %-5s ", timestamp, log_level_name(level));
	enum err err = buffer_append(out, bytes_str(prefix));
	if (err == OK)
		err = buffer_append(out, bytes_str(text));
	return err == OK ? buffer_append(out, BYTES("\n")) : err;
}

/* Write the entry with a single call if possible, so that entries from two processes do not
 * interleave. */
static bool write_line(int fd, struct bytes line)
{
	while (line.len > 0) {
		ssize_t n = write(fd, line.data, line.len);

		if (n < 0 && errno == EINTR)
			continue;
		/* A process that shares stderr may have made it non-blocking. */
		if (n < 0 && errno == EAGAIN &&
		    poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1) > 0)
			continue;
		if (n <= 0)
			return false;
		line = bytes_of(line.data + n, line.len - (size_t)n);
	}
	return true;
}

/* Return a sanitized copy of `prefix` and `text` for the caller to free, or NULL when out of
 * memory. */
static char *sanitized_copy(const char *prefix, const char *text)
{
	char *copy;

	if (asprintf(&copy, "%s%.*s", prefix, (int)(LOG_OUTPUT_ENTRY_MAX / 2), text) < 0)
		return NULL;
	text_sanitize(copy, true);
	return copy;
}

bool log_output_write(struct log_output *output, enum log_level level, uint64_t wall_us,
		      const char *fields, const char *text)
{
	static const char prefix[] = "MESSAGE=";
	char *message, *clean_fields;
	bool written = false;

	must(level <= LOG_LEVEL_DEBUG);
	message = sanitized_copy(prefix, text);
	clean_fields = sanitized_copy("", fields);
	if (message && clean_fields && output->target == LOG_TARGET_JOURNAL)
		written = send_to_journal(output, level, clean_fields, message);
	if (message && clean_fields && !written) {
		buffer_clear(&output->line);
		written = log_output_format(output->json, level, wall_us, clean_fields,
					    message + sizeof(prefix) - 1, &output->line) == OK &&
			  write_line(output->fd, buffer_bytes(&output->line));
	}
	free(message);
	free(clean_fields);
	return written;
}
