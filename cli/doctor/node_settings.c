/* Settings name programs that doctor runs, and files that it sends to servers. It therefore takes
 * them only from its own user: otherwise a node's account could act as root through `sudo witan doctor`. */
#include "cli/doctor/node_settings.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/files.h"
#include "cli/base/settings.h"
#include "cli/doctor/data_lock.h"
#include "cli/doctor/settings_record.h"
#include "core/base/must.h"
#include "core/os/fd.h"

#define RECORD_FILE "node.settings"
#define VALUE_MAX   sizeof(struct config)

static bool is_recorded(const struct config *config, const struct setting *setting)
{
	if (setting->id == SETTING_config)
		return false;
	return setting->id == SETTING_role || config->origin[setting->id] > ORIGIN_FILE;
}

/* Links are not resolved, because the keyring is beside the name that the node was given. */
static void print_absolute_path(FILE *file, const char *path)
{
	char directory[PATH_MAX];

	if (path[0] && path[0] != '/' && getcwd(directory, sizeof(directory)))
		fprintf(file, "%s/", directory);
	fprintf(file, "%s\n", path);
}

static void print_record(FILE *file, const struct config *config)
{
	char *value = must_malloc(VALUE_MAX);

	fprintf(file, "%d\n", getpid());
	print_absolute_path(file, config->path);
	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		const struct setting *setting = config_setting(id);

		if (!is_recorded(config, setting))
			continue;
		if (setting->flags & SECRET) {
			fprintf(file, "%s\n", setting->name);
			continue;
		}
		must_ok(config_get(config, setting->name, value, VALUE_MAX));
		fprintf(file, "%s=%s\n", setting->name, value);
	}
	free(value);
}

/* The file needs no sync, because it means nothing after a reboot. */
void node_settings_record(const struct config *config, const char *data_dir)
{
	char path[PATH_MAX + sizeof(RECORD_FILE)];

	snprintf(path, sizeof(path), "%s/" RECORD_FILE, data_dir);
	(void)unlink(path);
	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	FILE *file = fdopen(fd, "w");

	must(file);
	print_record(file, config);
	if (fclose(file) != 0)
		(void)unlink(path);
}

static bool is_ours(int fd)
{
	struct stat info;

	return fstat(fd, &info) == 0 && info.st_uid == geteuid();
}

/* Ends `out` with a NUL. */
static enum err read_record(const char *data_dir, struct buffer *out, char error[CONFIG_ERROR_MAX])
{
	AUTO_FD directory = open(data_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (directory < 0)
		return ERR_NOT_FOUND;
	AUTO_FD fd = openat(directory, RECORD_FILE, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return ERR_NOT_FOUND;
	if (!is_ours(directory) || !is_ours(fd)) {
		snprintf(error, CONFIG_ERROR_MAX, "the node belongs to another user");
		return ERR_DENIED;
	}
	if (!fd_read_all(fd, out) || buffer_append(out, bytes_of("", 1)) != OK)
		return ERR_NOT_FOUND;
	return OK;
}

static enum err apply_file(struct config *merged, const char *path, char error[CONFIG_ERROR_MAX])
{
	AUTO_BUFFER text = BUFFER_INIT(CONFIG_FILE_MAX);
	const enum err err = file_read(path, &text);

	if (err == OK)
		return config_parse_file(merged, path, buffer_bytes(&text), error);
	snprintf(error, CONFIG_ERROR_MAX, "%.400s: %s", path, err_text(err));
	return ERR_USAGE;
}

static enum err apply_overrides(struct config *merged, const struct config *own,
				char error[CONFIG_ERROR_MAX])
{
	char *value = must_malloc(VALUE_MAX);
	enum err err = OK;

	for (enum setting_id id = 0; err == OK && id < SETTING_COUNT; id++) {
		const char *name = config_setting(id)->name;

		if (own->origin[id] <= ORIGIN_FILE)
			continue;
		must_ok(config_get(own, name, value, VALUE_MAX));
		err = config_set(merged, name, value, own->origin[id], error);
	}
	free(value);
	return err;
}

static enum err merge(struct config *config, struct settings_record *record, const char **secret,
		      char error[CONFIG_ERROR_MAX])
{
	const char *path = config->config[0] ? config->path : record->path;
	struct config *merged = must_malloc(sizeof(*merged));

	config_init(merged);
	enum err err = path[0] ? apply_file(merged, path, error) : OK;

	if (err == OK)
		err = apply_overrides(merged, config, error);
	if (err == OK)
		err = settings_record_apply(record, merged, secret, error);
	if (err == OK)
		err = config_check(merged, error);
	if (err == OK)
		*config = *merged;
	free(merged);
	return err;
}

enum err node_settings_adopt(struct config *config, const char *data_dir, const char **secret,
			     char error[CONFIG_ERROR_MAX])
{
	AUTO_BUFFER text = BUFFER_INIT(CONFIG_FILE_MAX);
	const uint32_t holder = data_lock_holder(data_dir);
	const enum err err = holder ? read_record(data_dir, &text, error) : ERR_NOT_FOUND;
	struct settings_record record;

	if (err != OK)
		return err;
	if (settings_record_decode((char *)text.data, &record) != OK || record.pid != holder)
		return ERR_NOT_FOUND;
	return merge(config, &record, secret, error);
}
