/* The configuration of one command: file, environment, flags. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "cli/base/command.h"
#include "cli/base/files.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"

#define CONFIG_FILE     "/etc/witan/witan.conf"
#define CONFIG_FILE_MAX (1u << 20)

extern char **environ;

/* --config may stand anywhere among the flags, and must be known before they are read. */
static const char *config_path_from_args(int argc, char **argv)
{
	for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++) {
		if (!strncmp(argv[i], "--config=", 9))
			return argv[i] + 9;
		if (!strcmp(argv[i], "--config") && i + 1 < argc)
			return argv[i + 1];
	}
	const char *explicit_path = getenv("WITAN_CONFIG");
	return explicit_path && explicit_path[0] ? explicit_path : NULL;
}

static int load_file(struct config *c, const char *explicit_path, bool allow_missing,
		     char error[CONFIG_ERROR_MAX])
{
	const char *path = explicit_path ? explicit_path : CONFIG_FILE;
	struct buffer text;
	int code = EXIT_OK;
	struct stat info;

	if (!path[0])
		return fail_into(error, EXIT_USAGE, "--config takes the path of a file");
	buffer_init(&text, CONFIG_FILE_MAX);
	enum err err = file_read(path, &text);
	if (err == ERR_NOT_FOUND && (!explicit_path || allow_missing))
		err = OK;
	else if (err == ERR_DENIED && !explicit_path)
		code = fail_into(error, EXIT_DENIED, "%s: permission denied: " FIX_JOIN_GROUP,
				 path);
	else if (err && stat(path, &info) == 0 && S_ISDIR(info.st_mode))
		code = fail_into(error, EXIT_CONFIG, "%s is a directory: name the file in it",
				 path);
	else if (err)
		code = fail_into(error, EXIT_CONFIG, "%s: %s", path, err_text(err));
	else if (config_parse_file(c, path, buffer_bytes(&text), error) != OK)
		code = EXIT_CONFIG;
	buffer_fini(&text);
	return code;
}

static int gather(struct config *c, const char *role, bool allow_missing, int argc, char **argv,
		  char ***rest, int *rest_count, char error[CONFIG_ERROR_MAX])
{
	*rest_count = 0;
	*rest = calloc((size_t)argc + 1, sizeof(**rest));
	must(*rest);
	config_init(c);
	int code = load_file(c, config_path_from_args(argc, argv), allow_missing, error);
	if (code != EXIT_OK)
		return code;
	if (config_parse_env(c, (const char *const *)environ, error) != OK ||
	    config_parse_flags(c, argc, argv, *rest, rest_count, error) != OK ||
	    (role && config_set(c, "role", role, ORIGIN_FLAG, error) != OK))
		return EXIT_CONFIG;
	return EXIT_OK;
}

int settings_load_quiet(struct config *c, int argc, char **argv, char ***rest, int *rest_count,
			char error[CONFIG_ERROR_MAX])
{
	return gather(c, NULL, false, argc, argv, rest, rest_count, error);
}

int settings_load(struct config *c, const char *role, int argc, char **argv, char ***rest,
		  int *rest_count)
{
	char error[CONFIG_ERROR_MAX];
	int code = gather(c, role, false, argc, argv, rest, rest_count, error);

	return code == EXIT_OK ? code : fail(code, "%s", error);
}

int settings_to_write(struct config *c, const char *role, int argc, char **argv, char ***rest,
		      int *rest_count)
{
	char error[CONFIG_ERROR_MAX];
	int code = gather(c, role, true, argc, argv, rest, rest_count, error);

	return code == EXIT_OK ? code : fail(code, "%s", error);
}

bool settings_again(struct config *c, const char *role, int argc, char **argv,
		    char error[CONFIG_ERROR_MAX])
{
	char **rest = NULL;
	int count;
	int code = gather(c, role, false, argc, argv, &rest, &count, error);

	free(rest);
	return code == EXIT_OK && config_check(c, error) == OK;
}

/* Flags that a program asking a node understands; `--name` of a job is not `--name` of a node. */
static bool is_client_flag(const char *word, bool *takes_next)
{
	static const char *const names[] = {"--socket", "--config", "--data_dir", "--data-dir"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
		size_t len = strlen(names[i]);
		if (strncmp(word, names[i], len) != 0 || (word[len] != '=' && word[len] != '\0'))
			continue;
		*takes_next = word[len] == '\0';
		return true;
	}
	return false;
}

int client_settings(struct config *c, int argc, char **argv, char ***rest, int *rest_count)
{
	char **ours = calloc((size_t)argc + 1, sizeof(*ours));
	char **none = NULL;
	int our_count = 0, none_count = 0;
	bool end = false, next = false;

	must(ours);
	*rest_count = 0;
	*rest = calloc((size_t)argc + 1, sizeof(**rest));
	must(*rest);
	for (int i = 0; i < argc; i++) {
		end = end || !strcmp(argv[i], "--");
		if (end || !is_client_flag(argv[i], &next)) {
			(*rest)[(*rest_count)++] = argv[i];
			continue;
		}
		ours[our_count++] = argv[i];
		if (next && i + 1 < argc)
			ours[our_count++] = argv[++i];
	}
	int code = settings_load(c, NULL, our_count, ours, &none, &none_count);
	free(none);
	free(ours);
	return code;
}

/* Name, value and, when asked for, where it came from. */
static int show(const struct config *c, enum output_format format, bool origin)
{
	struct listing_builder s;
	struct buffer encoded;

	config_show(c, &s);
	buffer_init(&encoded, CONFIG_FILE_MAX);
	enum err err = listing_encode(&s, &encoded);
	must(err == OK);
	int code = render_listing(buffer_bytes(&encoded),
				  origin && format == FORMAT_TABLE ? FORMAT_WIDE : format, false);
	listing_fini(&s);
	buffer_fini(&encoded);
	return code;
}

/* The node that listens at the socket gets the signal of `systemctl reload`. */
static int reload(const struct config *config)
{
	struct client node;
	struct ucred who = {.pid = 0};
	socklen_t len = sizeof(who);
	int code = client_open(&node, config);

	if (code != EXIT_OK)
		(void)fail(code, "%s", node.error);
	else if (getsockopt(node.fd, SOL_SOCKET, SO_PEERCRED, &who, &len) < 0 || who.pid <= 0)
		code = fail(EXIT_ERROR, "the node runs in another container: reload it there");
	else if (kill(who.pid, SIGHUP) < 0)
		code = fail(EXIT_DENIED, "only root and the node's own user may reload it: %s",
			    strerror(errno));
	client_close(&node);
	return code;
}

int config_command(int argc, char **argv)
{
	enum output_format format = FORMAT_TABLE;
	struct config c;
	char error[CONFIG_ERROR_MAX];
	char **rest = NULL;
	int count = 0;
	bool origin = false;
	const char *what = NULL;
	int code = settings_load(&c, NULL, argc, argv, &rest, &count);

	if (code == EXIT_OK)
		code = show_flag(&count, rest, &format);
	for (int i = 0; code == EXIT_OK && i < count; i++) {
		if (!strcmp(rest[i], "--origin"))
			origin = true;
		else if (!what && (!strcmp(rest[i], "check") || !strcmp(rest[i], "show") ||
				   !strcmp(rest[i], "default") || !strcmp(rest[i], "reload")))
			what = rest[i];
		else if (rest[i][0] == '-') {
			config_error_unknown_flag(rest[i], error);
			code = fail(EXIT_USAGE, "%s", error);
		} else
			code = fail(EXIT_USAGE,
				    "`witan config` takes check, show, reload or default, not `%s`",
				    rest[i]);
	}
	if (code == EXIT_OK && !what)
		code = fail(EXIT_USAGE,
			    "say what: witan config check, or witan config show --origin");
	if (code == EXIT_OK && !strcmp(what, "default")) {
		struct buffer text;
		buffer_init(&text, CONFIG_FILE_MAX);
		if (config_write_default(&text) == OK)
			fwrite(text.data, 1, text.len, stdout);
		buffer_fini(&text);
	} else if (code == EXIT_OK && config_check(&c, error) != OK) {
		code = fail(EXIT_CONFIG, "%s", error);
	} else if (code == EXIT_OK && !strcmp(what, "show")) {
		code = show(&c, format, origin);
	} else if (code == EXIT_OK && !strcmp(what, "reload")) {
		code = reload(&c);
	} else if (code == EXIT_OK) {
		printf("the configuration is good%s%s\n", c.path[0] ? ": " : "", c.path);
	}
	free(rest);
	return code;
}
