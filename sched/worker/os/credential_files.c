/* A list of names, and a test for each of witan's formats. */
#include "sched/worker/os/credential_files.h"

#include <ctype.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "core/proto/credentials.h"
#include "core/proto/invite.h"

#define SECRET_HEX_LEN  64u
#define INVITE_FILE_MAX (8 * INVITE_TEXT_MAX)

static const struct known_name {
	const char *parent; /* how the path of its directory ends, or NULL for any */
	const char *name;
	mode_t type;
} known_names[] = {
	{NULL, ".ssh", S_IFDIR},
	{NULL, ".aws", S_IFDIR},
	{NULL, ".gnupg", S_IFDIR},
	{"/.config", "gcloud", S_IFDIR},
	{NULL, ".netrc", S_IFREG},
	{NULL, ".git-credentials", S_IFREG},
	{NULL, ".pgpass", S_IFREG},
	{NULL, ".pypirc", S_IFREG},
	{NULL, ".vault-token", S_IFREG},
	{"/.docker", "config.json", S_IFREG},
	{"/.kube", "config", S_IFREG},
	{"/.config/witan", "logins", S_IFREG}, /* also after an edit */
	{"/witan", "job.key", S_IFREG},        /* also with host names */
	{"/witan", "slurm.key", S_IFREG},      /* random bytes, without a format */
};

/* --- Formats --- */

static bool is_hex_secret(struct bytes text)
{
	if (text.len != SECRET_HEX_LEN)
		return false;
	for (size_t i = 0; i < text.len; i++)
		if (!isxdigit(text.data[i]))
			return false;
	return true;
}

static bool is_token(struct bytes text)
{
	text = bytes_trim(text, " \t\n\v\f\r");
	return bytes_strip_prefix(&text, BYTES("witan_")) && is_hex_secret(text);
}

/* `witan keygen` writes an invite too. As `witan join` does, this ignores a byte order mark, white space
 * and quotes. The checksum rules out other text.
 *
 * An invite is ASCII, so UTF-16 only adds zero bytes. Converting it would let the invite through on a
 * host where iconv cannot load its converter. */
static bool is_invite(struct bytes text)
{
	char word[INVITE_TEXT_MAX];
	struct invite invite;
	size_t len = 0;

	if (text.len > INVITE_FILE_MAX)
		return false;
	const bool is_utf16 = bytes_strip_prefix(&text, BYTES("\xff\xfe")) ||
			      bytes_strip_prefix(&text, BYTES("\xfe\xff"));

	(void)bytes_strip_prefix(&text, BYTES("\xef\xbb\xbf"));
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.data[i];

		if (isspace(c) || c == '"' || c == '\'' || (is_utf16 && c == '\0'))
			continue;
		if (c == '\0' || (len == 0 && c != 'w') || len == sizeof(word) - 1)
			return false;
		word[len++] = (char)c;
	}
	word[len] = '\0';
	return invite_parse(word, &invite) == OK;
}

static bool is_node_file(struct bytes content)
{
	static struct credentials credentials;
	struct identity identity;
	struct keyring ring;

	return bytes_has_prefix(content, BYTES("witan-")) &&
	       (identity_decode(content, &identity) == OK || keyring_decode(content, &ring) == OK ||
		credentials_decode(content, &credentials) == OK);
}

/* The first login decides. */
static bool is_logins_file(struct bytes content)
{
	if (!bytes_strip_prefix(&content, BYTES("[default]\naddress = ")) &&
	    !bytes_strip_prefix(&content, BYTES("[login]\naddress = ")))
		return false;
	(void)bytes_split(content, '\n', &content);
	return bytes_strip_prefix(&content, BYTES("token = ")) &&
	       is_token(bytes_before(content, '\n'));
}

static bool is_address_with_port(struct bytes text)
{
	char string[64];
	struct addr addr;

	return bytes_to_string(text, string, sizeof(string)) &&
	       addr_parse(string, 0, &addr) == OK && addr.port != 0;
}

/* See JOB_KEY_FILE. The second space is there even without a fingerprint. */
static bool is_job_key(struct bytes line)
{
	struct bytes rest, fingerprint;

	if (line.len <= SECRET_HEX_LEN || line.data[SECRET_HEX_LEN] != ' ' ||
	    !is_hex_secret(bytes_split(line, ' ', &rest)) || !memchr(rest.data, ' ', rest.len))
		return false;
	struct bytes addresses = bytes_split(rest, ' ', &fingerprint);

	do {
		if (!is_address_with_port(bytes_split(addresses, ',', &addresses)))
			return false;
	} while (addresses.len > 0);
	return fingerprint.len == 0 ||
	       (bytes_strip_prefix(&fingerprint, BYTES("sha256:")) && is_hex_secret(fingerprint));
}

bool credential_content_matches(struct bytes content)
{
	if (content.len == 0 || content.len > CREDENTIAL_SIZE_MAX)
		return false;
	const bool has_newline = content.data[content.len - 1] == '\n';
	const struct bytes line = bytes_of(content.data, content.len - has_newline);

	return is_invite(content) || is_node_file(content) || is_logins_file(content) ||
	       is_token(line) || is_job_key(line);
}

bool credential_file_matches(const char *path)
{
	static uint8_t content[CREDENTIAL_SIZE_MAX];
	struct stat st;

	if (stat(path, &st) != 0 || !S_ISREG(st.st_mode) || st.st_size > CREDENTIAL_SIZE_MAX)
		return false;
	AUTO_FD fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	const ssize_t len = fd < 0 ? -1 : read(fd, content, (size_t)st.st_size);

	return len > 0 && credential_content_matches(bytes_of(content, (size_t)len));
}

/* --- Paths --- */

/* The path may be relative to that very directory, so it is resolved. */
static bool has_parent(const char *path, const char *name, const char *ending)
{
	char directory[PATH_MAX], resolved[PATH_MAX];

	snprintf(directory, sizeof(directory), "%.*s.", (int)(name - path), path);
	if (!realpath(directory, resolved) || strlen(resolved) < strlen(ending))
		return false;
	return strcmp(resolved + strlen(resolved) - strlen(ending), ending) == 0;
}

/* A copy of a node's key does not make a directory one, so the node's lock must be there too. */
static bool is_data_directory(const char *path)
{
	char file[PATH_MAX + sizeof("/node.key")];

	snprintf(file, sizeof(file), "%s/node.key", path);
	if (!credential_file_matches(file))
		return false;
	snprintf(file, sizeof(file), "%s/lock", path);
	return access(file, F_OK) == 0;
}

bool credential_path_matches(const char *path, mode_t mode)
{
	const char *slash = strrchr(path, '/');
	const char *name = slash ? slash + 1 : path;

	for (size_t i = 0; i < sizeof(known_names) / sizeof(*known_names); i++) {
		const struct known_name *known = &known_names[i];

		if (known->type == (mode & S_IFMT) && strcmp(known->name, name) == 0 &&
		    (!known->parent || has_parent(path, name, known->parent)))
			return true;
	}
	return S_ISDIR(mode) && is_data_directory(path);
}
