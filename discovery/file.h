/* A file that lists nodes, `host[:port]` on each line, # before a comment: read again and again, so that whatever writes
 * it need not tell us. Its targets are asked as seeds are (static.h).
 *
 *                its time has come (seed_file_wake)
 *   SEED_FILE_WAITING ------------------------------> SEED_FILE_READING
 *        ^                                            |
 *        +------------- READ (seed_file_handle_read) ------------+
 *
 * A file that is missing, empty or has a line that names nobody changes nothing: the last good list stays. That is said
 * only when the next look finds the same, for a file may be seen half written; and once, until it is good again. A file
 * system that hangs is waited for: another question would hang, too. */
#ifndef DISCOVERY_FILE_H
#define DISCOVERY_FILE_H

#include "discovery/static.h"

#define SEED_FILE_SIZE_MAX (256u << 10) /* bytes: ten thousand lines */

enum seed_file_state { SEED_FILE_WAITING, SEED_FILE_READING };

struct seed_file {
	const struct discovery_config *config;
	struct seed_list hosts; /* at most SEEDS_MAX: of a longer list each node draws its own */
	enum seed_file_state state;
	struct rng rng;
	uint64_t due_us; /* WAITING: next look; READING: it hangs if it is not read by then */
	uint64_t last_read_us;
	uint64_t token;    /* of the reading under way, or the last */
	uint32_t failures; /* looks in a row that found nothing good */
	char path[CONFIG_PATH_MAX + 1];
	char error[256]; /* the last look was no good; empty: it was */
};

/* Without config->file there is nothing to read, for ever. */
void seed_file_init(struct seed_file *file, const struct discovery_config *config, uint32_t list_id,
		    uint64_t now_us);
void seed_file_fini(struct seed_file *file);
/* Another file from now on, "": none. The hosts stay until that one was read. */
void seed_file_set_path(struct seed_file *file, const char *path, uint64_t now_us);
void seed_file_wake(struct seed_file *file, uint64_t now_us, struct outbox *outbox);
/* The READ ended. */
void seed_file_handle_read(struct seed_file *file, const struct event *event,
			   struct outbox *outbox);
uint64_t seed_file_deadline_us(const struct seed_file *file);
void seed_file_list_status(const struct seed_file *file, uint64_t now_us,
			   struct listing_builder *listing);

/* What a list's text names: ERR_MALFORMED with the number of the first line that names nobody, ERR_NOT_FOUND when none
 * names anybody. Of more than SEEDS_MAX targets a choice, the same for the same text and `seed`. */
MUST_USE enum err seed_file_parse(struct bytes text, uint16_t port, uint64_t rng_seed,
				  struct host_spec list[SEEDS_MAX], uint32_t *count,
				  uint32_t *error_line);

#endif
