/* Reading and writing the credentials, keyring and node key files. */
#include "cli/setup/key_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/must.h"
#include "core/base/text_value.h"
#include "core/os/fd.h"
#include "core/proto/node_info.h"
#include "core/proto/rpc.h"

#define KEY_FILE_MAX  4096u

#define KEYRING_PATHS 3u

struct path {
	char s[PATH_MAX];
};

static struct path path_in(const char *directory, const char *name)
{
	struct path path;

	snprintf(path.s, sizeof(path.s), "%s/%s", directory, name);
	return path;
}

void key_files_forbid_core_dumps(void)
{
	(void)!prctl(PR_SET_DUMPABLE, 0);
}

/* The places for a keyring, in order of precedence. One may be "". */
static void keyring_paths(const struct config *c, const char *data_dir,
			  struct path out[KEYRING_PATHS])
{
	const char *config =
		c->path[0] ? c->path : c->config; /* `init` may have yet to create it */
	const char *slash = strrchr(config, '/');

	out[0] = path_in(data_dir, "keyring");
	out[1] = (struct path){""};
	out[2] = (struct path){KEYRING_FILE};
	if (config[0])
		snprintf(out[1].s, sizeof(out[1].s), "%.*skeyring",
			 slash ? (int)(slash - config + 1) : 0, config);
}

static int fail_read(const char *path, enum err err, char error[CONFIG_ERROR_MAX], const char **fix)
{
	if (err != ERR_DENIED)
		return fail_into(error, EXIT_CONFIG, "%s: %s", path, err_text(err));
	*fix = "run as root or as user witan";
	return fail_into(error, EXIT_DENIED, "%s: permission denied", path);
}

static int load_shared_key(const struct config *c, const char *data_dir, struct credentials *out,
			   char error[CONFIG_ERROR_MAX], const char **fix)
{
	struct path paths[KEYRING_PATHS];
	struct keyring ring;
	struct buffer text = BUFFER_INIT(KEY_FILE_MAX);
	enum err err = ERR_NOT_FOUND;
	const char *path = NULL;
	int code = EXIT_OK;

	keyring_paths(c, data_dir, paths);
	for (size_t i = 0; i < KEYRING_PATHS && err == ERR_NOT_FOUND; i++) {
		path = paths[i].s;
		err = file_read(path, &text);
	}
	if (err == ERR_NOT_FOUND) {
		*fix = c->invite_file[0] ? "start the node, which enrols with its invite_file"
					 : "run \"witan init\" on the first machine, or \"witan "
					   "join -\" here";
		code = fail_into(error, EXIT_CONFIG, "no cluster key");
	} else if (err) {
		code = fail_read(path, err, error, fix);
	} else if (keyring_decode(buffer_bytes(&text), &ring) != OK) {
		code = fail_into(error, EXIT_CONFIG, "%s is not a keyring", path);
		*fix = "remove it and run \"witan join -\"";
	} else {
		credentials_from_keyring(out, &ring);
	}
	keyring_wipe(&ring);
	credentials_buffer_fini(&text);
	return code;
}

static int read_credentials(const char *path, struct credentials *out, char error[CONFIG_ERROR_MAX],
			    const char **fix)
{
	struct buffer file = BUFFER_INIT(CREDENTIALS_MAX);
	int code = EXIT_OK;

	const enum err err = file_read(path, &file);

	if (err) {
		code = fail_read(path, err, error, fix);
	} else if (credentials_decode(buffer_bytes(&file), out) != OK) {
		code = fail_into(error, EXIT_CONFIG, "%s is damaged, or from a newer version",
				 path);
		*fix = "restore it, or move it away and run \"witan join\" with a new invite";
	}
	credentials_buffer_fini(&file);
	return code;
}

/* The configuration parser removes quotes, which an older cluster may have in its id. */
static bool matches_cluster_id(const struct config *c, const char *cluster)
{
	return !c->cluster_id[0] || strcmp(c->cluster_id, cluster) == 0 ||
	       bytes_equal(bytes_str(c->cluster_id), text_unquote(bytes_str(cluster)));
}

bool key_files_has_credentials(const char *data_dir)
{
	return file_exists(path_in(data_dir, CREDENTIALS_FILE).s);
}

int key_files_load_credentials(const struct config *c, const char *data_dir,
			       struct credentials *out, char error[CONFIG_ERROR_MAX],
			       const char **fix)
{
	const bool is_secure = key_files_has_credentials(data_dir);

	key_files_forbid_core_dumps();
	*fix = "";
	const int code =
		is_secure ? read_credentials(path_in(data_dir, CREDENTIALS_FILE).s, out, error, fix)
			  : load_shared_key(c, data_dir, out, error, fix);

	if (code == EXIT_OK && !matches_cluster_id(c, out->keyring.cluster))
		return fail_into(error, EXIT_CONFIG, "cluster_id is %s, but the %s to cluster %s",
				 c->cluster_id,
				 is_secure ? "credentials belong" : "keyring belongs",
				 out->keyring.cluster);
	return code;
}

int key_files_load_credentials_or_report(const struct config *c, const char *data_dir,
					 struct credentials *out)
{
	char error[CONFIG_ERROR_MAX];
	const char *fix;
	int code = key_files_load_credentials(c, data_dir, out, error, &fix);

	return code == EXIT_OK ? code : fail(code, "%s%s%s", error, fix[0] ? ": " : "", fix);
}

int key_files_refuse_demotion(const struct credentials *credentials, uint32_t roles,
			      const char *data_dir)
{
	if ((roles & ROLE_SCHEDULER) || !credentials_has_ca_secret(credentials))
		return EXIT_OK;
	return fail(EXIT_CONFIG,
		    "%s holds a scheduler's keys, which a worker must not have; to make this node "
		    "a worker, revoke it, remove that directory, and join with a worker's invite",
		    data_dir);
}

int key_files_load_identity(const char *data_dir, struct identity *identity)
{
	const struct path path = path_in(data_dir, NODE_KEY_FILE);
	struct buffer text = BUFFER_INIT(KEY_FILE_MAX);
	uint8_t seed[32];
	int code = EXIT_OK;
	AUTO_FD lock_fd = open(data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	/* Two commands at once must get one key, or the saved certificate may be for the other. */
	if (lock_fd >= 0)
		(void)flock(lock_fd, LOCK_EX); /* not every network file system can */
	enum err err = file_read(path.s, &text);
	if (err == ERR_NOT_FOUND) {
		randombytes_buf(seed, sizeof(seed));
		must_ok(identity_encode(seed, &text));
		err = file_write(path.s, buffer_bytes(&text), 0600, (gid_t)-1);
		sodium_memzero(seed, sizeof(seed));
	}
	if (err)
		code = fail(EXIT_CONFIG, "%s: %s", path.s, err_text(err));
	else if (identity_decode(buffer_bytes(&text), identity) != OK)
		code = fail(EXIT_CONFIG,
			    "%s is damaged; remove it to start this node with a new identity",
			    path.s);
	credentials_buffer_fini(&text);
	return code;
}

static int write_keyring(const char *path, const struct keyring *ring, mode_t mode, gid_t group)
{
	struct buffer text = BUFFER_INIT(KEY_FILE_MAX);

	enum err err = keyring_encode(ring, &text);
	if (!err)
		err = file_write(path, buffer_bytes(&text), mode, group);
	credentials_buffer_fini(&text);
	return err ? fail_file(path, err) : EXIT_OK;
}

int key_files_write_keyring(const char *path, const struct keyring *ring, unsigned group)
{
	return write_keyring(path, ring, 0640, (gid_t)group);
}

int key_files_write_private_keyring(const char *path, const struct keyring *ring)
{
	return write_keyring(path, ring, 0600, (gid_t)-1);
}

int key_files_create_agent_dir(const char *data_dir, const struct keyring *ring)
{
	char path[PATH_MAX + sizeof("/keyring")];

	if (directory_create(data_dir, 0700) != OK)
		return fail(EXIT_CONFIG, "cannot create %s: %s; choose another --data_dir",
			    data_dir, strerror(errno));
	snprintf(path, sizeof(path), "%s/keyring", data_dir);
	return key_files_write_private_keyring(path, ring);
}

int key_files_check_cluster_name(const char *cluster)
{
	if (!cluster || keyring_is_valid_cluster_id(cluster))
		return EXIT_OK;
	return fail(EXIT_USAGE,
		    "--cluster must be 1 to %u bytes long, without `/` or a leading `.`",
		    CLUSTER_ID_MAX_LEN);
}

static void generate_cluster_name(char out[CLUSTER_ID_MAX_LEN + 1])
{
	char host[NAME_MAX_LEN + 1] = "";

	if (gethostname(host, sizeof(host) - 1) != 0 || !host[0])
		strcpy(host, "witan");
	host[strcspn(host, ".")] = '\0';
	snprintf(out, CLUSTER_ID_MAX_LEN + 1, "%.48s-%04x", host, randombytes_uniform(0x10000));
}

void key_files_generate_keyring(const char *cluster, struct keyring *out)
{
	char generated[CLUSTER_ID_MAX_LEN + 1];
	uint8_t secret[32];

	generate_cluster_name(generated);
	randombytes_buf(secret, sizeof(secret));
	must_ok(keyring_init(out, cluster ? cluster : generated, secret));
	sodium_memzero(secret, sizeof(secret));
}

int key_files_write_credentials(const char *data_dir, const struct credentials *credentials)
{
	const struct path path = path_in(data_dir, CREDENTIALS_FILE);
	struct buffer file = BUFFER_INIT(CREDENTIALS_MAX);

	enum err err = credentials_encode(credentials, &file);
	if (!err)
		err = file_write(path.s, buffer_bytes(&file), 0600, (gid_t)-1);
	credentials_buffer_fini(&file);
	return err ? fail_file(path.s, err) : EXIT_OK;
}

/* The reader of a service's log is neither root nor user witan. */
static bool needs_sudo(const struct stat *file)
{
	const struct passwd *service = getpwnam("witan");

	return file->st_uid != geteuid() || file->st_uid == 0 ||
	       (service && file->st_uid == service->pw_uid);
}

/* Returns false if there is no such file. */
static bool check_mode(const char *path, mode_t forbidden, key_files_report *report, void *context)
{
	char problem[PATH_MAX + 80], fix[PATH_MAX + 32];
	struct stat st;

	if (stat(path, &st) != 0)
		return false;
	if (st.st_mode & forbidden) {
		snprintf(problem, sizeof(problem), "%s has mode %04o, so other users can %s it",
			 path, st.st_mode & 0777,
			 st.st_mode & forbidden & 0044 ? "read" : "change");
		snprintf(fix, sizeof(fix), "%schmod %o %s", needs_sudo(&st) ? "sudo " : "",
			 st.st_mode & 0777 & ~forbidden, path);
		report(context, problem, fix);
	}
	return true;
}

void key_files_check_modes(const struct config *c, const char *data_dir, key_files_report *report,
			   void *context)
{
	bool found = check_mode(path_in(data_dir, CREDENTIALS_FILE).s, 0066, report, context);
	struct path keyrings[KEYRING_PATHS];

	keyring_paths(c, data_dir, keyrings);
	for (size_t i = 0; i < KEYRING_PATHS && !found; i++)
		found = check_mode(keyrings[i].s, 0026, report, context);
	(void)check_mode(path_in(data_dir, NODE_KEY_FILE).s, 0066, report, context);
	(void)check_mode(c->invite_file, 0026, report, context);
	(void)check_mode(data_dir, 0002, report, context);
}
