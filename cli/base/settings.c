/* Loads the configuration for a command. */
#include "cli/base/settings.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/agent_dir.h"
#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/options.h"
#include "core/base/must.h"

#define CONFIG_FILE "/etc/witan/witan.conf"

extern char **environ;

/* The file is read before the flags, so --config has to be found first. */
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

static bool allows_missing_file(const struct command *command)
{
	return command->settings == SETTINGS_SETUP || command->settings == SETTINGS_DEV;
}

static struct config_needs needs_of(const struct command *command)
{
	static const enum setting_id to_find_socket[] = {SETTING_socket, SETTING_data_dir,
							 SETTING_role, SETTING_COUNT};

	return (struct config_needs){
		.settings = command->settings == SETTINGS_CLIENT ? to_find_socket : NULL};
}

static int load_file(struct config *c, const struct command *command, const char *explicit_path,
		     char error[CONFIG_ERROR_MAX])
{
	const char *path = explicit_path ? explicit_path : CONFIG_FILE;
	AUTO_BUFFER text = BUFFER_INIT(CONFIG_FILE_MAX);
	int code = EXIT_OK;
	struct stat info;

	if (!path[0])
		return fail_into(error, EXIT_USAGE, "--config takes the path of a file");
	enum err err = file_read(path, &text);
	if (err == ERR_NOT_FOUND && (!explicit_path || allows_missing_file(command)))
		err = OK;
	else if (err == ERR_DENIED && !explicit_path)
		code = fail_into(error, EXIT_DENIED, "%s: permission denied: %s", path,
				 fix_permission_denied());
	else if (err && stat(path, &info) == 0 && S_ISDIR(info.st_mode))
		code = fail_into(error, EXIT_CONFIG, "%s is a directory, not a configuration file",
				 path);
	else if (err)
		code = fail_into(error, file_error_exit_code(err), "%s: %s", path, err_text(err));
	else if (config_parse_needed(c, path, buffer_bytes(&text), needs_of(command), error) != OK)
		code = EXIT_CONFIG;
	/* Programs that call sbatch often parse its standard error too. */
	else if (c->skipped_error[0] && isatty(STDERR_FILENO))
		print_warning("%s", c->skipped_error);
	return code;
}

static int apply_overrides(struct config *c, const struct command *command, int argc, char **argv,
			   struct word_list *rest, char error[CONFIG_ERROR_MAX])
{
	if (config_parse_env(c, (const char *const *)environ, error) != OK ||
	    config_parse_flags(c, argc, argv, rest->words, &rest->count, error) != OK ||
	    (command->role && config_set(c, "role", command->role, ORIGIN_FLAG, error) != OK))
		return EXIT_CONFIG;
	return EXIT_OK;
}

static bool reads_system_file(const struct command *command)
{
	return command->settings != SETTINGS_AGENT && command->settings != SETTINGS_DEV;
}

static bool starts_node(const struct command *command)
{
	return command->lists_settings || command->settings == SETTINGS_SETUP ||
	       !reads_system_file(command);
}

/* True if a flag or a variable says which node is meant. */
static bool names_node(const struct config *c)
{
	return c->origin[SETTING_socket] > ORIGIN_FILE || c->origin[SETTING_data_dir] > ORIGIN_FILE;
}

/* Returns true, and replaces `c` with the settings for it, if the command goes to the user's agent. */
static bool select_agent(struct config *c, const struct command *command, int argc, char **argv,
			 struct word_list *rest)
{
	char data_dir[AGENT_DIR_MAX], error[CONFIG_ERROR_MAX];

	if (starts_node(command) || names_node(c) || !agent_dir_select(c, data_dir))
		return false;
	config_init(c);
	must(apply_overrides(c, command, argc, argv, rest, error) == EXIT_OK);
	return config_set(c, "data_dir", data_dir, ORIGIN_ENVIRONMENT, error) == OK;
}

static int load_sources(struct config *c, const struct command *command, int argc, char **argv,
			struct word_list *rest, char error[CONFIG_ERROR_MAX])
{
	const char *path = config_path_from_args(argc, argv);
	char override_error[CONFIG_ERROR_MAX];
	int code = EXIT_OK;

	config_init(c);
	if (path || reads_system_file(command))
		code = load_file(c, command, path, error);
	/* A user with an agent need not be able to read the system's file. */
	if (code != EXIT_OK && (path || code != EXIT_DENIED))
		return code;
	if (apply_overrides(c, command, argc, argv, rest, override_error) != EXIT_OK)
		return code != EXIT_OK ? code : fail_into(error, EXIT_CONFIG, "%s", override_error);
	if (!path && select_agent(c, command, argc, argv, rest))
		return EXIT_OK;
	if (code == EXIT_OK || starts_node(command))
		return code;
	if (names_node(c)) /* as in an agent's jobs */
		return EXIT_OK;
	if (!agent_dir_has_other_node(c))
		return fail_into(
			error, code,
			"found no node on this machine; start `witan agent`, or use `witan "
			"login`. If there is a service: %s: permission denied: %s",
			CONFIG_FILE, fix_permission_denied());
	return code;
}

static struct word_list word_list_with_capacity(int capacity)
{
	return (struct word_list){.words = must_calloc((size_t)capacity + 1, sizeof(char *))};
}

/* Sort the words into connection options, with their values, and the rest. */
static void split_connection_options(int argc, char **argv, struct word_list *connection,
				     struct word_list *rest)
{
	bool options_ended = false;

	for (int i = 0; i < argc; i++) {
		const char *value = NULL;

		options_ended = options_ended || !strcmp(argv[i], "--");
		if (options_ended || !connection_option_find(argv[i], &value)) {
			rest->words[rest->count++] = argv[i];
			continue;
		}
		connection->words[connection->count++] = argv[i];
		if (!value && i + 1 < argc)
			connection->words[connection->count++] = argv[++i];
	}
}

int settings_load(struct config *c, const struct command *command, int argc, char **argv,
		  struct word_list *rest, char error[CONFIG_ERROR_MAX])
{
	*rest = word_list_with_capacity(argc);
	if (command->settings != SETTINGS_CLIENT)
		return load_sources(c, command, argc, argv, rest, error);

	struct word_list connection = word_list_with_capacity(argc);
	struct word_list unused = word_list_with_capacity(argc);

	split_connection_options(argc, argv, &connection, rest);
	int code = load_sources(c, command, connection.count, connection.words, &unused, error);
	free(connection.words);
	free(unused.words);
	return code;
}

bool settings_reload(struct config *c, const struct command *command, int argc, char **argv,
		     char error[CONFIG_ERROR_MAX])
{
	struct word_list rest;
	int code = settings_load(c, command, argc, argv, &rest, error);

	free(rest.words);
	return code == EXIT_OK && config_check(c, error) == OK;
}

void settings_advise_if_missing(const struct config *c, const struct command *command)
{
	if (command->settings == SETTINGS_CLIENT || starts_node(command) || c->path[0])
		return;
	if (c->origin[SETTING_socket] > ORIGIN_FILE &&
	    c->origin[SETTING_data_dir] == ORIGIN_DEFAULT)
		fail(EXIT_CONFIG,
		     "this command needs the node's files, and only its socket is known; "
		     "export WITAN_CONFIG too, as `witan dev` prints it");
	else if (c->origin[SETTING_data_dir] == ORIGIN_DEFAULT)
		fail(EXIT_CONFIG, "for a cluster of `witan dev`, " FIX_REACH_DEV);
}
