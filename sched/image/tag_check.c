/* The requests of the distribution specification's token authentication, sent by curl. */
#include "sched/image/tag_check.h"

#include <jansson.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/image/files.h"
#include "sched/image/tool.h"

#define RESPONSE_MAX (1u << 20)
#define CHALLENGE    "^www-authenticate: *bearer .*"
#define ACCEPT                                                                                     \
	"Accept: application/vnd.oci.image.index.v1+json, "                                        \
	"application/vnd.oci.image.manifest.v1+json, "                                             \
	"application/vnd.docker.distribution.manifest.list.v2+json, "                              \
	"application/vnd.docker.distribution.manifest.v2+json\n"

struct registry {
	const char *url;
	char ca_file[TAG_URL_MAX + 64];
	int directory;
	struct buffer response; /* the latest, with its headers */
};

struct match {
	char s[TAG_URL_MAX];
};

/* The pattern's first group in its last match; "" if there is none. */
static struct match find_last(struct bytes text, const char *pattern)
{
	AUTO_BUFFER copy = BUFFER_INIT(text.len + 1);
	struct match found = {0};
	regmatch_t groups[2];
	regex_t compiled;

	if (regcomp(&compiled, pattern, REG_EXTENDED | REG_ICASE | REG_NEWLINE) != 0)
		return found;
	buffer_must_append(&copy, text);
	buffer_must_append(&copy, BYTES("\0"));
	for (const char *rest = (const char *)copy.data;
	     regexec(&compiled, rest, 2, groups, 0) == 0; rest += groups[0].rm_eo)
		snprintf(found.s, sizeof(found.s), "%.*s", (int)(groups[1].rm_eo - groups[1].rm_so),
			 rest + groups[1].rm_so);
	regfree(&compiled);
	return found;
}

static struct match find_in_response(const struct registry *r, const char *pattern)
{
	return find_last(buffer_bytes(&r->response), pattern);
}

static bool has_status(const struct registry *r, const char *codes)
{
	const struct match status = find_in_response(r, "^HTTP/[0-9.]+ ([0-9]{3})");

	return status.s[0] && strstr(codes, status.s);
}

void tag_find_url(struct bytes log, char url[TAG_URL_MAX])
{
	memcpy(url, find_last(log, "msg=\"GET (https?://[^\" ]+/manifests/[^\" ]+)\"$").s,
	       TAG_URL_MAX);
}

/* `options` has at most 8 words. The credentials go through a file, because arguments are public. */
static void send_request(struct registry *r, const char *const *options, const char *scheme,
			 const char *credentials)
{
	AUTO_FD headers_fd = memfd_create("headers", 0);
	const char *protocols = strncmp(r->url, "https:", 6) == 0 ? "=https" : "=http,https";
	char headers[48];
	const char *argv[24] = {"curl",       "--disable", "--silent",
				"--globoff",  "--include", "--suppress-connect-headers",
				"--max-time", "10",        "--proto",
				protocols,    "--header",  headers};
	size_t count = 0;

	while (argv[count])
		count++;
	while (*options)
		argv[count++] = *options++;
	if (access(r->ca_file, R_OK) == 0) {
		argv[count++] = "--cacert";
		argv[count] = r->ca_file;
	}
	snprintf(headers, sizeof(headers), "@%.40s", fd_path(headers_fd, "").s);
	dprintf(headers_fd, ACCEPT);
	if (credentials && !strpbrk(credentials, "\r\n"))
		dprintf(headers_fd, "Authorization: %s %s\n", scheme, credentials);
	buffer_clear(&r->response);
	(void)tool_run(&(struct tool_call){.argv = argv,
					   .directory = r->directory,
					   .output = &r->response},
		       &(struct pull_error){0});
}

/* Follow the challenge in the latest response. Returns the token server's answer, or NULL. */
static json_t *request_token(struct registry *r, const char *realm, const char *login)
{
	char service[TAG_URL_MAX + 16], scope[TAG_URL_MAX + 16];

	snprintf(service, sizeof(service), "service=%s",
		 find_in_response(r, CHALLENGE "service=\"([^\"]*)\"").s);
	snprintf(scope, sizeof(scope), "scope=%s",
		 find_in_response(r, CHALLENGE "scope=\"([^\"]*)\"").s);
	send_request(r,
		     ARGV("--get", "--data-urlencode", service, "--data-urlencode", scope, "--url",
			  realm),
		     "Basic", login);
	if (!has_status(r, "200"))
		return NULL;
	const uint8_t *body = memmem(r->response.data, r->response.len, "\r\n\r\n", 4);

	if (!body)
		return NULL;
	return json_loadb((const char *)body, r->response.len - (size_t)(body - r->response.data),
			  0, NULL);
}

static void repeat_with_login(struct registry *r, const char *login)
{
	const struct match realm = find_in_response(r, CHALLENGE "realm=\"([^\"]*)\"");

	if (!realm.s[0]) {
		send_request(r, ARGV("--head", "--url", r->url), "Basic", login);
		return;
	}
	json_auto_t *answer = request_token(r, realm.s, login);
	const char *token = json_string_value(json_object_get(answer, "token"));

	if (!token)
		token = json_string_value(json_object_get(answer, "access_token"));
	if (token)
		send_request(r, ARGV("--head", "--url", r->url), "Bearer", token);
}

/* Returns USER:PASSWORD in base64, or NULL. */
static const char *find_login(const json_t *logins, const char *host)
{
	const bool is_docker_hub = strcmp(host, "registry-1.docker.io") == 0;
	const json_t *entry = json_object_get(logins, is_docker_hub ? "docker.io" : host);
	char url[TAG_URL_MAX + 8];

	snprintf(url, sizeof(url), "https://%s", is_docker_hub ? "index.docker.io/v1/" : host);
	if (!entry)
		entry = json_object_get(logins, url);
	return json_string_value(json_object_get(entry, "auth"));
}

static enum tag_state read_answer(const struct registry *r, const char *digest)
{
	const struct match current = find_in_response(r, "^docker-content-digest: *([[:graph:]]+)");

	if (has_status(r, "401 403 404"))
		return TAG_REFUSED;
	return has_status(r, "200") && strcmp(current.s, digest) == 0 ? TAG_UNCHANGED
								      : TAG_UNCONFIRMED;
}

enum tag_state tag_check(const char *url, const char *digest, int login_fd, int directory)
{
	struct registry r = {.url = url, .directory = directory};
	const struct match host = find_last(bytes_str(url), "^https?://([^/]+)");
	json_auto_t *config = json_load_file(fd_path(login_fd, "").s, 0, NULL);
	const json_t *logins = json_object_get(config, "auths");
	const char *login = find_login(logins, host.s);

	snprintf(r.ca_file, sizeof(r.ca_file), "/etc/containers/certs.d/%s/ca.crt", host.s);
	buffer_init(&r.response, RESPONSE_MAX);
	send_request(&r, ARGV("--head", "--url", url), NULL, NULL);
	if (has_status(&r, "401"))
		repeat_with_login(&r, login);
	const enum tag_state state = read_answer(&r, digest);

	buffer_fini(&r.response);
	/* skopeo knows more kinds of login. */
	return state == TAG_REFUSED && !login && json_object_size(logins) > 0 ? TAG_UNCONFIRMED
									      : state;
}
