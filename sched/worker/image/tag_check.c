/* The requests of the distribution specification's token authentication, sent by curl. */
#include "sched/worker/image/tag_check.h"

#include <jansson.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/tool.h"

#define RESPONSE_MAX (1u << 20)
#define DOCKER_HUB   "registry-1.docker.io"
#define CHALLENGE    "^www-authenticate: *bearer .*"
/* In skopeo's log, HOST/PATH:TAG follows. */
#define LOCATION_PREFIX "msg=\"Trying to access "
#define LOCATION        LOCATION_PREFIX "\\\\\""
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

/* Whether skopeo may have a login for `host`. It knows more kinds than find_login(). */
static bool has_entry_for(json_t *logins, const char *host)
{
	const char *name = strcmp(host, DOCKER_HUB) == 0 ? "docker.io" : host;

	for (void *at = json_object_iter(logins); at; at = json_object_iter_next(logins, at))
		if (strstr(json_object_iter_key(at), name))
			return true;
	return false;
}

/* Returns USER:PASSWORD in base64, or NULL. */
static const char *find_login(const json_t *logins, const char *host)
{
	const bool is_docker_hub = strcmp(host, DOCKER_HUB) == 0;
	const json_t *entry = json_object_get(logins, is_docker_hub ? "docker.io" : host);
	char url[TAG_URL_MAX + 8];

	snprintf(url, sizeof(url), "https://%s", is_docker_hub ? "index.docker.io/v1/" : host);
	if (!entry)
		entry = json_object_get(logins, url);
	return json_string_value(json_object_get(entry, "auth"));
}

static enum tag_state read_answer(const struct registry *r, char digest[IMAGE_DIGEST_LEN + 1])
{
	const struct match current = find_in_response(r, "^docker-content-digest: *([[:graph:]]+)");

	if (has_status(r, "401 403 404"))
		return TAG_REFUSED;
	if (!has_status(r, "200") || !image_digest_is_valid(bytes_str(current.s)))
		return TAG_UNCONFIRMED;
	memcpy(digest, current.s, IMAGE_DIGEST_LEN + 1);
	return TAG_FOUND;
}

enum tag_state tag_check(const struct tag_query *query, struct tag_record *tag)
{
	const char *url = tag->url;
	struct registry r = {.url = url, .directory = query->directory};
	const struct match host = find_last(bytes_str(url), "^https?://([^/]+)");
	json_auto_t *config = json_load_file(fd_path(query->login_fd, "").s, 0, NULL);
	json_t *logins = json_object_get(config, "auths");
	const char *login = find_login(logins, host.s);

	snprintf(r.ca_file, sizeof(r.ca_file), "/etc/containers/certs.d/%s/ca.crt", host.s);
	buffer_init(&r.response, RESPONSE_MAX);
	send_request(&r, ARGV("--head", "--url", url), NULL, NULL);
	if (has_status(&r, "401"))
		repeat_with_login(&r, login);
	const enum tag_state state = read_answer(&r, tag->digest);

	buffer_fini(&r.response);
	if (state == TAG_REFUSED && !login && has_entry_for(logins, host.s))
		return TAG_UNCONFIRMED;
	return state;
}

/* `log` has what skopeo says about one mirror or registry. It tries HTTP only where that is allowed. */
static enum tag_state check_location(const struct tag_query *query, struct bytes log,
				     struct tag_record *tag)
{
	static const char *const pings[] = {"msg=\"GET (https://[^/\" ]+/v2/)\"$",
					    "msg=\"GET (http://[^/\" ]+/v2/)\"$"};
	const struct match path = find_last(log, LOCATION "[^/]+/([^:]+):");
	const struct match name = find_last(log, LOCATION "[^/]+/[^:]+:([[:alnum:]_.-]+)");
	enum tag_state state = TAG_UNCONFIRMED;

	for (size_t i = 0; i < sizeof(pings) / sizeof(*pings) && state == TAG_UNCONFIRMED; i++) {
		const struct match base = find_last(log, pings[i]);
		const int len = snprintf(tag->url, sizeof(tag->url), "%s%s/manifests/%s", base.s,
					 path.s, name.s);

		if (base.s[0] && name.s[0] && len < TAG_URL_MAX)
			state = tag_check(query, tag);
	}
	return state;
}

/* Remove the text up to the next location from `log`, and return it. */
static struct bytes take_location(struct bytes *log)
{
	const uint8_t *next =
		memmem(log->data + 1, log->len - 1, LOCATION_PREFIX, strlen(LOCATION_PREFIX));
	const struct bytes taken =
		bytes_of(log->data, next ? (size_t)(next - log->data) : log->len);

	*log = bytes_of(log->data + taken.len, log->len - taken.len);
	return taken;
}

/* With a deadline that has passed, skopeo sends nothing, but logs each place where it would look. */
enum tag_state tag_search(const struct tag_query *query, struct tag_record *tag)
{
	AUTO_BUFFER log = BUFFER_INIT(RESPONSE_MAX);
	const struct tool_call dry_run = {.argv = ARGV("skopeo", "--debug", "--command-timeout=1ns",
						       "inspect", "--raw", query->auth_option,
						       query->skopeo_name),
					  .directory = query->directory,
					  .log = &log};
	struct tag_record found = {0};
	enum tag_state state = TAG_UNCONFIRMED;

	(void)tool_run(&dry_run, &(struct pull_error){0});
	for (struct bytes rest = buffer_bytes(&log); rest.len > 0;) {
		const struct bytes location = take_location(&rest);

		if (!bytes_has_prefix(location, BYTES(LOCATION_PREFIX)))
			continue;
		state = check_location(query, location, &found);
		/* A mirror that does not answer curl may still answer skopeo. */
		if (state != TAG_REFUSED)
			break;
	}
	if (state == TAG_FOUND)
		*tag = found;
	return state;
}
