/* Reads and writes the logins file, an INI file with a section for each login. */
#include "cli/client/saved_login.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/config/ini.h"

#define FILE_NAME     "logins"
#define FILE_SIZE_MAX (SAVED_LOGINS_MAX * sizeof(struct remote_config))

bool saved_logins_find_path(const char *name, char out[PATH_MAX])
{
	const char *base = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

	if (base && base[0] == '/')
		return snprintf(out, PATH_MAX, "%s/witan/%s", base, name) < PATH_MAX;
	return home && home[0] &&
	       snprintf(out, PATH_MAX, "%s/.config/witan/%s", home, name) < PATH_MAX;
}

/* --- reading --- */

/* Unknown names are skipped, so that later releases can add some. */
static bool set_field(struct remote_config *login, struct bytes name, struct bytes value)
{
	char text[REMOTE_LIST_SIZE];

	if (!bytes_to_string(value, text, sizeof(text)))
		return false;
	if (bytes_equal(name, BYTES("address")))
		return !remote_addresses_parse(text, &login->addresses);
	if (bytes_equal(name, BYTES("token")))
		return remote_token_is_valid(text) &&
		       bytes_to_string(value, login->token, REMOTE_TOKEN_SIZE);
	if (bytes_equal(name, BYTES("ca_file")))
		return bytes_to_string(value, login->ca_file, sizeof(login->ca_file));
	if (bytes_equal(name, BYTES("ca_fingerprint")))
		return remote_fingerprint_parse(text, login->fingerprint);
	return true;
}

static enum err visit_entry(void *context, const struct ini_entry *entry)
{
	struct saved_logins *logins = context;

	if (entry->kind == INI_SECTION && logins->count < SAVED_LOGINS_MAX) {
		if (logins->count++ == 0)
			logins->has_default = bytes_equal(entry->name, BYTES("default"));
		return OK;
	}
	if (entry->kind != INI_VALUE || logins->count == 0)
		return ERR_MALFORMED;
	return set_field(&logins->items[logins->count - 1], entry->name, entry->value)
		       ? OK
		       : ERR_MALFORMED;
}

int saved_logins_load(struct saved_logins *out)
{
	char path[PATH_MAX];
	AUTO_BUFFER text = BUFFER_INIT(FILE_SIZE_MAX);
	struct stat info;

	*out = (struct saved_logins){0};
	if (!saved_logins_find_path(FILE_NAME, path) || stat(path, &info) != 0 ||
	    info.st_uid != geteuid())
		return EXIT_OK;
	if (info.st_mode & (S_IRWXG | S_IRWXO))
		return fail(EXIT_CONFIG,
			    "other users can access your saved logins; run `chmod 600 %s`", path);
	out->items = must_calloc(SAVED_LOGINS_MAX, sizeof(*out->items));
	enum err err = file_read(path, &text);
	if (!err && text.len > 0)
		err = ini_read(buffer_bytes(&text), visit_entry, out);
	for (uint32_t i = 0; !err && i < out->count; i++)
		if (out->items[i].addresses.count == 0 || !out->items[i].token[0])
			err = ERR_MALFORMED;
	if (err)
		return fail(EXIT_CONFIG, "cannot read %s: %s; delete it and run `witan login`",
			    path, err_text(err));
	return EXIT_OK;
}

void saved_logins_fini(struct saved_logins *logins)
{
	free(logins->items);
	*logins = (struct saved_logins){0};
}

/* --- matching --- */

static uint32_t count_shared_addresses(const struct remote_config *a, const struct remote_config *b)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < a->addresses.count; i++)
		count += remote_addresses_contain(&b->addresses, a->addresses.items[i]);
	return count;
}

/* A pinned CA identifies the cluster at any address. Any other CA may also sign for strangers. */
static bool matches(const struct remote_config *login, const struct remote_config *wanted)
{
	const uint32_t shared = count_shared_addresses(wanted, login);

	if (wanted->fingerprint[0])
		return !strcmp(wanted->fingerprint, login->fingerprint);
	if (wanted->ca_file[0] && strcmp(wanted->ca_file, login->ca_file) != 0)
		return false;
	return login->fingerprint[0] ? shared > 0 : shared == wanted->addresses.count;
}

const struct remote_config *saved_logins_find(const struct saved_logins *logins,
					      const struct remote_config *wanted)
{
	for (uint32_t i = 0; i < logins->count; i++)
		if (matches(&logins->items[i], wanted))
			return &logins->items[i];
	return NULL;
}

static bool is_same_cluster(const struct remote_config *a, const struct remote_config *b)
{
	return count_shared_addresses(a, b) > 0 ||
	       (a->fingerprint[0] && !strcmp(a->fingerprint, b->fingerprint));
}

/* --- writing --- */

static void print_login(const struct remote_config *login, bool is_default, FILE *out)
{
	char addresses[REMOTE_LIST_SIZE];

	fprintf(out, "[%s]\naddress = %s\ntoken = %s\n", is_default ? "default" : "login",
		remote_addresses_format(&login->addresses, addresses), login->token);
	if (login->ca_file[0])
		fprintf(out, "ca_file = %s\n", login->ca_file);
	if (login->fingerprint[0])
		fprintf(out, "ca_fingerprint = %s\n", login->fingerprint);
}

static int rewrite(const char *path, const struct saved_logins *old,
		   const struct remote_config *login, bool add)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	must(out);
	if (add)
		print_login(login, true, out);
	for (uint32_t i = 0, count = add; i < old->count && count < SAVED_LOGINS_MAX; i++) {
		const struct remote_config *other = &old->items[i];

		if (!strcmp(other->token, login->token) || (add && is_same_cluster(other, login)))
			continue;
		print_login(other, !add && i == 0 && old->has_default, out);
		count++;
	}
	enum err err = fclose(out) == 0 ? file_write(path, bytes_of(text, len), 0600, (gid_t)-1)
					: ERR_FULL;
	free(text);
	return err ? fail(EXIT_CONFIG, "cannot write %s: %s", path, err_text(err)) : EXIT_OK;
}

static int update(const struct remote_config *login, bool add)
{
	char path[PATH_MAX], copy[PATH_MAX];
	struct saved_logins old;
	struct stat info;

	if (!saved_logins_find_path(FILE_NAME, path))
		return fail(EXIT_CONFIG, "cannot save the login: set HOME or XDG_CONFIG_HOME");
	if (stat(path, &info) == 0 && info.st_uid != geteuid())
		return fail(EXIT_CONFIG, "cannot save the login: %s belongs to another user", path);
	const char *dir = dirname(memcpy(copy, path, sizeof(copy)));
	int lock_fd = directory_create(dir, 0700) == OK ? open(dir, O_RDONLY | O_CLOEXEC) : -1;
	if (lock_fd < 0)
		return fail(EXIT_CONFIG, "cannot create %s: %s", dir, strerror(errno));
	(void)flock(lock_fd, LOCK_EX); /* not every network file system can */
	int code = saved_logins_load(&old);
	if (code == EXIT_OK)
		code = rewrite(path, &old, login, add);
	saved_logins_fini(&old);
	close(lock_fd);
	return code;
}

int saved_logins_add(const struct remote_config *login)
{
	return update(login, true);
}

int saved_logins_remove(const struct remote_config *login)
{
	return update(login, false);
}
