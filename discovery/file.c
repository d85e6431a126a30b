/* Polling and parsing of the seed file. */
#include "discovery/file.h"

#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text_file.h"
#include "core/base/text_value.h"
#include "core/proto/status_values.h"
#include "discovery/status.h"

#define POLL_MIN_MS     1000u
#define POLL_MAX_MS     1900u
#define READ_TIMEOUT_US 30000000u

struct host_sample {
	struct host_spec *list;
	uint32_t found;
	struct rng rng;
};

static bool add_line(struct host_sample *sample, struct bytes line, uint16_t port)
{
	struct bytes rest = host_list_line(line), item;

	while (text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &item)) {
		char text[CONFIG_HOST_MAX + 2] = "";
		struct host_spec host;

		if (item.len >= sizeof(text) || memchr(item.data, '\0', item.len))
			return false;
		memcpy(text, item.data, item.len);
		if (host_spec_parse(text, port, &host) != OK)
			return false;
		/* Reservoir sampling: every entry is equally likely to be kept. */
		uint64_t index = sample->found < SEEDS_MAX
					 ? sample->found
					 : rng_below(&sample->rng, sample->found + 1);
		if (index < SEEDS_MAX)
			sample->list[index] = host;
		sample->found++;
	}
	return true;
}

enum err seed_file_parse(struct bytes text, uint16_t port, uint64_t rng_seed,
			 struct host_spec list[SEEDS_MAX], uint32_t *count, uint32_t *error_line)
{
	struct host_sample sample = {.list = list};
	AUTO_BUFFER normalized = {0};
	bool valid = text_file_copy(text, &normalized) == NULL;
	uint32_t line_number = valid ? 0 : 1;

	rng_init(&sample.rng, rng_seed);
	for (text = buffer_bytes(&normalized); valid && text.len > 0; line_number++)
		valid = add_line(&sample, bytes_split(text, '\n', &text), port);
	if (!valid) {
		*error_line = line_number;
		return ERR_MALFORMED;
	}
	*count = sample.found < SEEDS_MAX ? sample.found : SEEDS_MAX;
	return sample.found > 0 ? OK : ERR_NOT_FOUND;
}

void seed_file_init(struct seed_file *file, const struct discovery_config *config, uint32_t list_id)
{
	*file = (struct seed_file){.config = config, .due_us = UINT64_MAX};
	seed_list_init(&file->hosts, config, "file", list_id);
	rng_init(&file->rng, config->rng_seed + list_id);
}

void seed_file_fini(struct seed_file *file)
{
	seed_list_fini(&file->hosts);
}

void seed_file_set_path(struct seed_file *file, const char *path, uint64_t now_us)
{
	if (strcmp(file->path, path) == 0)
		return;
	must(strlen(path) <= CONFIG_PATH_MAX);
	(void)snprintf(file->path, sizeof(file->path), "%s", path);
	file->token++; /* ignore a read of the old path that is still in flight */
	file->state = SEED_FILE_WAITING;
	file->due_us = path[0] ? now_us : UINT64_MAX;
	file->failures = 0;
	file->error[0] = '\0';
	if (!path[0])
		(void)seed_list_set(&file->hosts, NULL, 0, now_us);
}

static void log_failure(const struct seed_file *file, struct outbox *outbox)
{
	outbox_log(outbox, LOG_LEVEL_WARN,
		   "discovery_file is no good, looking on: file=%s error=\"%s\" targets_kept=%u",
		   file->path, file->error, file->hosts.count);
}

void seed_file_wake(struct seed_file *file, uint64_t now_us, struct outbox *outbox)
{
	if (now_us >= file->due_us && file->state == SEED_FILE_WAITING) {
		file->state = SEED_FILE_READING;
		file->due_us = now_us + READ_TIMEOUT_US;
		outbox_read(outbox, file->path, 0, SEED_FILE_SIZE_MAX + 1, ++file->token);
	} else if (now_us >= file->due_us) {
		file->due_us = UINT64_MAX;
		(void)snprintf(file->error, sizeof(file->error),
			       "read timed out; the file system is not responding");
		if (file->failures < 2)
			log_failure(file, outbox);
		file->failures = 2;
	}
	seed_list_wake(&file->hosts, now_us, outbox);
}

/* Replace the seed list with the file's contents. On failure, sets file->error. */
static enum err apply_contents(struct seed_file *file, const struct event *event,
			       struct outbox *outbox)
{
	struct host_spec list[SEEDS_MAX];
	uint32_t count = 0, line = 0;
	enum err err = event->read.err;

	if (err == OK && event->read.body.len > SEED_FILE_SIZE_MAX)
		err = ERR_TOO_BIG;
	if (err != OK) {
		(void)snprintf(file->error, sizeof(file->error), "%s",
			       err == ERR_REFUSED ? "not a regular file" : err_text(err));
		return err;
	}
	err = seed_file_parse(event->read.body, file->config->default_port, file->config->rng_seed,
			      list, &count, &line);
	if (err == ERR_MALFORMED)
		(void)snprintf(file->error, sizeof(file->error), "line %u is not host or host:port",
			       line);
	if (err == ERR_NOT_FOUND)
		(void)snprintf(file->error, sizeof(file->error), "the file lists no hosts");
	if (err == OK && seed_list_set(&file->hosts, list, count, event->now_us))
		outbox_log(outbox, LOG_LEVEL_INFO, "discovery_file read: file=%s targets=%u",
			   file->path, count);
	return err;
}

void seed_file_handle_read(struct seed_file *file, const struct event *event, struct outbox *outbox)
{
	must(event->kind == EVENT_READ);
	if (event->read.token != file->token || file->state != SEED_FILE_READING)
		return;
	file->state = SEED_FILE_WAITING;
	file->due_us = event->now_us + rng_between(&file->rng, POLL_MIN_MS, POLL_MAX_MS) * 1000;
	if (apply_contents(file, event, outbox) != OK) {
		if (++file->failures == 2)
			log_failure(file, outbox);
		return;
	}
	if (file->failures >= 2)
		outbox_log(outbox, LOG_LEVEL_INFO, "discovery_file is valid again: file=%s",
			   file->path);
	file->failures = 0;
	file->error[0] = '\0';
	file->last_read_us = event->now_us;
}

uint64_t seed_file_deadline_us(const struct seed_file *file)
{
	return min_u64(file->due_us, seed_list_deadline_us(&file->hosts));
}

void seed_file_list_status(const struct seed_file *file, uint64_t now_us,
			   struct listing_builder *listing)
{
	if (!file->path[0])
		return;
	const char *state = file->state == SEED_FILE_READING ? DISCOVERY_TEXT_READING
			    : file->failures                 ? "no good"
							     : "read";

	discovery_status_add(listing,
			     (struct discovery_status){"file", file->path, state,
						       file->last_read_us, file->due_us,
						       file->error},
			     now_us);
	seed_list_status(&file->hosts, now_us, listing);
}
