#include "discovery/file.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "discovery/status.h"

#define LOOK_LOW_MS  1000u
#define LOOK_HIGH_MS 1900u
#define HANGS_US     30000000u

/* Without the comment and the blanks around. False when nothing is left. */
static bool line_target(struct bytes line, char out[CONFIG_HOST_MAX + 2])
{
	const char *at = (const char *)line.at;
	const char *hash = memchr(at, '#', line.len);
	size_t len = hash ? (size_t)(hash - at) : line.len;

	for (; len > 0 && strchr(" \t\r", *at) && *at; len--)
		at++;
	while (len > 0 && at[len - 1] && strchr(" \t\r", at[len - 1]))
		len--;
	if (len > CONFIG_HOST_MAX + 1)
		len = CONFIG_HOST_MAX + 1; /* too long to be a target, and refused as such */
	memcpy(out, at, len);
	out[len] = '\0';
	return len > 0;
}

enum err file_parse(struct bytes text, uint16_t port, uint64_t seed, struct target list[SEEDS_MAX],
		    uint32_t *count, uint32_t *line)
{
	char item[CONFIG_HOST_MAX + 2];
	uint32_t found = 0, number = 0;
	struct target t;
	struct rng rng;

	rng_init(&rng, seed);
	while (text.len > 0) {
		const uint8_t *end = memchr(text.at, '\n', text.len);
		size_t len = end ? (size_t)(end - text.at) : text.len;
		struct bytes here = bytes_of(text.at, len);

		len += end != NULL;
		text = bytes_of(text.at + len, text.len - len);
		number++;
		if (!line_target(here, item))
			continue;
		if (memchr(here.at, '\0', here.len) || target_parse(item, port, &t) != OK) {
			*line = number;
			return ERR_MALFORMED;
		}
		/* Each line is as likely as any other to be among those kept. */
		uint64_t place = found < SEEDS_MAX ? found : rng_below(&rng, found + 1);
		if (place < SEEDS_MAX)
			list[place] = t;
		found++;
	}
	*count = found < SEEDS_MAX ? found : SEEDS_MAX;
	return found > 0 ? OK : ERR_NOT_FOUND;
}

void file_init(struct file *f, const struct discovery_config *config, uint32_t which,
	       uint64_t now_us)
{
	*f = (struct file){.config = config, .due_us = config->file ? now_us : UINT64_MAX};
	if (config->file) {
		must(strlen(config->file) <= CONFIG_PATH_MAX);
		(void)snprintf(f->path, sizeof(f->path), "%s", config->file);
	}
	static_init(&f->hosts, config, "file", which);
	rng_init(&f->rng, config->seed + which);
}

void file_fini(struct file *f)
{
	static_fini(&f->hosts);
}

void file_change(struct file *f, const char *path, uint64_t now_us)
{
	if (strcmp(f->path, path) == 0)
		return;
	must(strlen(path) <= CONFIG_PATH_MAX);
	(void)snprintf(f->path, sizeof(f->path), "%s", path);
	f->token++; /* what is being read is the old one */
	f->state = FILE_WAITING;
	f->due_us = path[0] ? now_us : UINT64_MAX;
	f->bad = 0;
	f->why[0] = '\0';
	if (!path[0])
		(void)static_set(&f->hosts, NULL, 0, now_us);
}

static void say(const struct file *f, struct outbox *outbox)
{
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "discovery_file is no good, looking on: file=%s error=\"%s\" targets_kept=%u",
		   f->path, f->why, f->hosts.count);
}

void file_wake(struct file *f, uint64_t now_us, struct outbox *outbox)
{
	if (now_us >= f->due_us && f->state == FILE_WAITING) {
		f->state = FILE_READING;
		f->due_us = now_us + HANGS_US;
		outbox_read(outbox, f->path, 0, FILE_LIST_MAX + 1, ++f->token);
	} else if (now_us >= f->due_us) {
		f->due_us = UINT64_MAX;
		(void)snprintf(f->why, sizeof(f->why), "it can not be read, its file system hangs");
		if (f->bad < 2)
			say(f, outbox);
		f->bad = 2;
	}
	static_wake(&f->hosts, now_us, outbox);
}

/* OK, or an error and its sentence. */
static enum err take(struct file *f, const struct event *e, struct outbox *outbox)
{
	struct target list[SEEDS_MAX];
	uint32_t count = 0, line = 0;
	enum err err = e->read.err;

	if (err == OK && e->read.body.len > FILE_LIST_MAX)
		err = ERR_TOO_BIG;
	if (err != OK) {
		(void)snprintf(f->why, sizeof(f->why), "%s", err_text(err));
		return err;
	}
	err = file_parse(e->read.body, f->config->port, f->config->seed, list, &count, &line);
	if (err == ERR_MALFORMED)
		(void)snprintf(f->why, sizeof(f->why), "line %u is not host or host:port", line);
	if (err == ERR_NOT_FOUND)
		(void)snprintf(f->why, sizeof(f->why), "it names nobody");
	if (err == OK && static_set(&f->hosts, list, count, e->now_us))
		outbox_log(outbox, LOG_LEVEL_INFO, "discovery_file read: file=%s targets=%u",
			   f->path, count);
	return err;
}

void file_heard(struct file *f, const struct event *event, struct outbox *outbox)
{
	must(event->kind == EVENT_READ);
	if (event->read.token != f->token || f->state != FILE_READING)
		return;
	f->state = FILE_WAITING;
	f->due_us = event->now_us + rng_between(&f->rng, LOOK_LOW_MS, LOOK_HIGH_MS) * 1000;
	if (take(f, event, outbox) != OK) {
		if (++f->bad == 2)
			say(f, outbox);
		return;
	}
	if (f->bad >= 2)
		outbox_log(outbox, LOG_LEVEL_INFO, "discovery_file is good again: file=%s",
			   f->path);
	f->bad = 0;
	f->why[0] = '\0';
	f->read_us = event->now_us;
}

uint64_t file_deadline_us(const struct file *f)
{
	uint64_t hosts = static_deadline_us(&f->hosts);

	return f->due_us < hosts ? f->due_us : hosts;
}

void file_sheet(const struct file *f, uint64_t now_us, struct sheet *sheet)
{
	if (!f->path[0])
		return;
	sheet_text(sheet, "file");
	sheet_text(sheet, f->path);
	sheet_text(sheet, f->state == FILE_READING ? "reading" : f->bad ? "no good" : "read");
	row_times(sheet, f->read_us, f->due_us, now_us);
	sheet_text(sheet, f->why);
	static_sheet(&f->hosts, now_us, sheet);
}
