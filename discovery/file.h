/* File discovery: a seed list (static.h) read from a file with one `host[:port]` per line and #
 * comments. The file is polled, so its writer need not signal the agent.
 *
 *                         due (seed_file_wake)
 *    SEED_FILE_WAITING ---------------------------> SEED_FILE_READING
 *            ^                                              |
 *            +------ EVENT_READ (seed_file_handle_read) ----+
 *
 * A missing, empty or malformed file leaves the last good list in place. The warning is logged
 * once, on the second consecutive failure, because the first may have seen a partial write. If a
 * read hangs, no further one is started: it would hang too. */
#pragma once

#include "discovery/static.h"

#define SEED_FILE_SIZE_MAX (256u << 10) /* bytes; about ten thousand lines */

enum seed_file_state { SEED_FILE_WAITING, SEED_FILE_READING };

struct seed_file {
	const struct discovery_config *config;
	struct seed_list hosts; /* at most SEEDS_MAX; each node takes its own sample */
	enum seed_file_state state;
	struct rng rng;
	uint64_t due_us; /* WAITING: next read; READING: when to report a hang */
	uint64_t last_read_us;
	uint64_t token;    /* identifies the latest read */
	uint32_t failures; /* consecutive failed reads */
	char path[CONFIG_PATH_MAX + 1];
	char error[256]; /* why the last read failed; "" if it succeeded */
};

/* Nothing is read until seed_file_set_path. */
void seed_file_init(struct seed_file *file, const struct discovery_config *config,
		    uint32_t list_id);
void seed_file_fini(struct seed_file *file);
/* Switch to another file, keeping the current hosts until it has been read. "" disables the
 * mechanism and clears them. */
void seed_file_set_path(struct seed_file *file, const char *path, uint64_t now_us);
void seed_file_wake(struct seed_file *file, uint64_t now_us, struct outbox *outbox);
void seed_file_handle_read(struct seed_file *file, const struct event *event,
			   struct outbox *outbox);
uint64_t seed_file_deadline_us(const struct seed_file *file);
void seed_file_list_status(const struct seed_file *file, uint64_t now_us,
			   struct listing_builder *listing);

/* Parse a seed file. A file with more than SEEDS_MAX entries is sampled, deterministically for a
 * given `rng_seed`. Returns ERR_MALFORMED and sets `error_line` at the first invalid line, or
 * ERR_NOT_FOUND if there are no entries. */
MUST_USE enum err seed_file_parse(struct bytes text, uint16_t port, uint64_t rng_seed,
				  struct host_spec list[SEEDS_MAX], uint32_t *count,
				  uint32_t *error_line);
