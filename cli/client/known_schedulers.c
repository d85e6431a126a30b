/* Reads and replaces the file of known schedulers. */
#include "cli/client/known_schedulers.h"

#include <errno.h>
#include <inttypes.h>
#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/client/saved_login.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "core/os/clock.h"

#define FILE_NAME     "schedulers"
#define KEY_BYTES     16u
#define LINE_SIZE     (LEARNED_LIST_SIZE + LEARNED_ADDRESS_SIZE + 128u)
#define LINES_MAX     SAVED_LOGINS_MAX
#define FILE_SIZE_MAX (LINES_MAX * LINE_SIZE)
#define NO_ADDRESS    "-"
/* Then the user's first address, which may be a load balancer, gets its turn again. */
#define PREFERENCE_S 3600u

struct key {
	char s[2 * KEY_BYTES + 1];
};

static struct key key_of(const struct remote_config *remote)
{
	char addresses[REMOTE_LIST_SIZE], text[PATH_MAX + REMOTE_LIST_SIZE + 1];
	uint8_t digest[crypto_hash_sha256_BYTES];
	struct key key;

	snprintf(text, sizeof(text), "%s\n%s",
		 remote->fingerprint[0] ? remote->fingerprint : remote->ca_file,
		 remote_addresses_format(&remote->addresses, addresses));
	crypto_hash_sha256(digest, (const uint8_t *)text, strlen(text));
	sodium_bin2hex(key.s, sizeof(key.s), digest, KEY_BYTES);
	return key;
}

static bool has_key(struct bytes line, const struct key *key)
{
	return bytes_equal(bytes_before(line, ' '), bytes_str(key->s));
}

/* Tokens go where the file says, so it counts only if nobody else can have written it. */
static void read_lines(const char *path, struct buffer *out)
{
	struct stat info;

	if (stat(path, &info) != 0 || !S_ISREG(info.st_mode) || info.st_uid != geteuid() ||
	    (info.st_mode & (S_IWGRP | S_IWOTH)) || file_read(path, out) != OK)
		buffer_clear(out);
}

static void parse_line(struct bytes line, struct remote_config *remote)
{
	char text[LEARNED_LIST_SIZE];
	uint64_t since_s = 0;

	(void)bytes_split(line, ' ', &line);
	if (bytes_to_string(bytes_split(line, ' ', &line), text, sizeof(text)))
		learned_addresses_parse(text, &remote->learned);
	const struct bytes preferred = bytes_split(line, ' ', &line);

	if (!bytes_to_string(bytes_before(line, ' '), text, sizeof(text)) ||
	    text_to_u64(text, &since_s) != OK || bytes_equal(preferred, BYTES(NO_ADDRESS)))
		return;
	const uint64_t wall_s = clock_wall_us() / SECOND_US;

	if (since_s > wall_s || wall_s - since_s >= PREFERENCE_S)
		return;
	(void)bytes_to_string(preferred, remote->preferred, sizeof(remote->preferred));
	remote->preferred_since_s = since_s;
}

void known_schedulers_load(struct remote_config *remote)
{
	const struct key key = key_of(remote);
	AUTO_BUFFER lines = BUFFER_INIT(FILE_SIZE_MAX);
	char path[PATH_MAX];

	remote->follows = true;
	if (saved_logins_find_path(FILE_NAME, path))
		read_lines(path, &lines);
	for (struct bytes rest = buffer_bytes(&lines); rest.len > 0;) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		if (has_key(line, &key)) {
			parse_line(line, remote);
			return;
		}
	}
}

/* Under `sudo -E`, root must leave nothing in the user's home. */
static bool is_in_own_directory(const char *path)
{
	char copy[PATH_MAX];
	struct stat info;
	char *directory = dirname(strcpy(copy, path));

	while (stat(directory, &info) != 0) {
		if (errno != ENOENT || strlen(directory) == 1)
			return false;
		directory = dirname(directory);
	}
	return info.st_uid == geteuid();
}

static void save(const struct remote_config *remote)
{
	const struct key key = key_of(remote);
	char path[PATH_MAX], directory[PATH_MAX], learned[LEARNED_LIST_SIZE], own[LINE_SIZE];
	AUTO_BUFFER old = BUFFER_INIT(FILE_SIZE_MAX);
	AUTO_BUFFER lines = BUFFER_INIT(FILE_SIZE_MAX + LINE_SIZE + 1);
	uint32_t count = 1;

	if (!saved_logins_find_path(FILE_NAME, path) || !is_in_own_directory(path) ||
	    directory_create(dirname(strcpy(directory, path)), 0700) != OK)
		return;
	snprintf(own, sizeof(own), "%s %s %s %" PRIu64 "\n", key.s,
		 learned_addresses_format(&remote->learned, learned),
		 remote->preferred[0] ? remote->preferred : NO_ADDRESS, remote->preferred_since_s);
	buffer_must_append(&lines, bytes_str(own));
	read_lines(path, &old);
	for (struct bytes rest = buffer_bytes(&old); rest.len > 0 && count < LINES_MAX;) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		if (has_key(line, &key))
			continue;
		buffer_must_append(&lines, line);
		buffer_must_append(&lines, BYTES("\n"));
		count++;
	}
	(void)!file_write(path, buffer_bytes(&lines), 0600, (gid_t)-1);
}

/* Returns whether the preference has changed. */
static bool prefer(struct remote_config *remote, const char *answering)
{
	const char *preferred = strcmp(answering, remote->addresses.items[0]) ? answering : "";

	if (strcmp(preferred, remote->preferred) == 0)
		return false;
	strcpy(remote->preferred, preferred);
	remote->preferred_since_s = preferred[0] ? clock_wall_us() / SECOND_US : 0;
	return true;
}

void known_schedulers_learn(struct remote_config *remote, const struct remote_news *news)
{
	const bool has_new_list = learned_addresses_update(&remote->learned, news->schedulers);

	if (prefer(remote, news->answering) || has_new_list)
		save(remote);
}
