/* Reading and writing the keyring and node key files. */
#include "cli/setup/key_files.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"

#define KEY_FILE_MAX 4096u

static int read_keyring(const char *path, struct keyring *ring, bool *found,
			char error[CONFIG_ERROR_MAX], const char **fix)
{
	struct buffer text;
	int code = EXIT_OK;

	buffer_init(&text, KEY_FILE_MAX);
	enum err err = file_read(path, &text);
	*found = err != ERR_NOT_FOUND;
	if (err == ERR_DENIED) {
		code = fail_into(error, EXIT_DENIED, "%s: permission denied", path);
		*fix = "run as root or as user witan";
	} else if (err && *found) {
		code = fail_into(error, EXIT_CONFIG, "%s: %s", path, err_text(err));
	} else if (*found && keyring_decode(buffer_bytes(&text), ring) != OK) {
		code = fail_into(error, EXIT_CONFIG, "%s is not a keyring", path);
		*fix = "remove it and run \"witan join INVITE\"";
	}
	if (text.data)
		sodium_memzero(text.data, text.len);
	buffer_fini(&text);
	return code;
}

int key_files_load_keyring(const struct config *c, const char *data_dir, struct keyring *ring,
			   char error[CONFIG_ERROR_MAX], const char **fix)
{
	char beside_config[PATH_MAX] = "", in_data_dir[PATH_MAX];
	bool found = false;

	*fix = "";
	snprintf(in_data_dir, sizeof(in_data_dir), "%s/keyring", data_dir);
	if (c->path[0]) {
		const char *slash = strrchr(c->path, '/');
		snprintf(beside_config, sizeof(beside_config), "%.*skeyring",
			 slash ? (int)(slash - c->path + 1) : 0, c->path);
	}
	const char *const paths[] = {in_data_dir, beside_config, KEYRING_FILE};
	for (size_t i = 0; i < 3 && !found; i++) {
		int code = paths[i][0] ? read_keyring(paths[i], ring, &found, error, fix) : EXIT_OK;
		if (code != EXIT_OK)
			return code;
	}
	if (!found) {
		*fix = "run \"witan init\" on the first machine, or \"witan join INVITE\" here";
		return fail_into(error, EXIT_CONFIG, "no cluster key");
	}
	if (c->cluster_id[0] && strcmp(c->cluster_id, ring->cluster) != 0)
		return fail_into(error, EXIT_CONFIG,
				 "cluster_id is %s, but the keyring belongs to cluster %s",
				 c->cluster_id, ring->cluster);
	return EXIT_OK;
}

int key_files_load_keyring_or_report(const struct config *c, const char *data_dir,
				     struct keyring *ring)
{
	char error[CONFIG_ERROR_MAX];
	const char *fix;
	int code = key_files_load_keyring(c, data_dir, ring, error, &fix);

	return code == EXIT_OK ? code : fail(code, "%s%s%s", error, fix[0] ? ": " : "", fix);
}

int key_files_load_identity(const char *data_dir, struct identity *identity)
{
	char path[PATH_MAX];
	struct buffer text;
	uint8_t seed[32];
	int code = EXIT_OK;

	snprintf(path, sizeof(path), "%s/node.key", data_dir);
	buffer_init(&text, KEY_FILE_MAX);
	enum err err = file_read(path, &text);
	if (err == ERR_NOT_FOUND) {
		randombytes_buf(seed, sizeof(seed));
		err = identity_encode(seed, &text);
		must(err == OK);
		err = file_write(path, buffer_bytes(&text), 0600, (gid_t)-1);
		sodium_memzero(seed, sizeof(seed));
	}
	if (err)
		code = fail(EXIT_CONFIG, "%s: %s", path, err_text(err));
	else if (identity_decode(buffer_bytes(&text), identity) != OK)
		code = fail(EXIT_CONFIG,
			    "%s is damaged; remove it to start this node with a new identity",
			    path);
	if (text.data)
		sodium_memzero(text.data, text.len);
	buffer_fini(&text);
	return code;
}

int key_files_write_keyring(const char *path, const struct keyring *ring, unsigned group)
{
	struct buffer text;

	buffer_init(&text, KEY_FILE_MAX);
	enum err err = keyring_encode(ring, &text);
	if (!err)
		err = file_write(path, buffer_bytes(&text), 0640, (gid_t)group);
	if (text.data)
		sodium_memzero(text.data, text.len);
	buffer_fini(&text);
	return err ? fail(EXIT_CONFIG, "%s: %s", path, err_text(err)) : EXIT_OK;
}
