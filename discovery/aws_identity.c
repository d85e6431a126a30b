#include "discovery/aws_identity.h"

#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"

#define HERE_MS   2000u        /* for a server of the machine's own */
#define API_MS    10000u       /* for STS */
#define EARLY_US  300000000ull /* a key is renewed so long before its end */
#define CONTAINER "http://169.254.170.2"

/* ---- what is known ---- */

static bool fits(struct bytes text, size_t size)
{
	for (size_t i = 0; i < text.len; i++)
		if (text.at[i] <= ' ' || text.at[i] > '~' || text.at[i] == '"' ||
		    text.at[i] == '\\')
			return false;
	return text.len > 0 && text.len < size;
}

bool aws_take(struct bytes from, char *to, size_t size)
{
	if (!fits(from, size))
		return false;
	memcpy(to, from.at, from.len);
	to[from.len] = '\0';
	return true;
}

/* All of a key or nothing of it. Without an end that can be read it is asked for anew each round. */
static bool take_key(struct aws_self *a, struct bytes user, struct bytes secret, struct bytes token,
		     struct bytes ends)
{
	char text[64];

	if (!fits(user, sizeof(a->user)) || !fits(secret, sizeof(a->secret)) ||
	    (token.len > 0 && !fits(token, sizeof(a->token))))
		return false;
	(void)aws_take(user, a->user, sizeof(a->user));
	(void)aws_take(secret, a->secret, sizeof(a->secret));
	a->token[0] = '\0';
	(void)aws_take(token, a->token, sizeof(a->token));
	if (!aws_take(ends, text, sizeof(text)) || text_to_time(text, &a->ends_us) != OK)
		a->ends_us = 1;
	return true;
}

/* eu-central-1, and not the zone eu-central-1a. */
static bool is_region(const char *text)
{
	size_t len = strlen(text);

	return len > 0 && strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-") == len &&
	       text[len - 1] >= '0' && text[len - 1] <= '9';
}

void aws_self_init(struct aws_self *a, const struct aws_config *config)
{
	memset(a, 0, sizeof(*a));
	a->config = config;
	a->in_ecs = config->service[0] || config->scheduler_service[0];
	url_init(&a->url);
	url_init(&a->body);
	(void)snprintf(a->region, sizeof(a->region), "%s", config->region);
	(void)snprintf(a->cluster, sizeof(a->cluster), "%s", config->cluster);
	if (take_key(a, bytes_str(config->key), bytes_str(config->secret), bytes_str(config->token),
		     BYTES("")))
		a->ends_us = UINT64_MAX;
}

void aws_self_fini(struct aws_self *a)
{
	url_fini(&a->url);
	url_fini(&a->body);
}

void aws_self_begin(struct aws_self *a)
{
	a->renewed = false;
	a->pass[0] = '\0';
}

void aws_self_forget(struct aws_self *a)
{
	if (!a->config->key[0])
		a->ends_us = 0;
}

struct aws_whose aws_self_whose(const struct aws_self *a)
{
	const struct aws_config *c = a->config;
	struct aws_whose whose = {"the environment's key"};

	if (c->key[0])
		return whose;
	if (c->role[0] && c->identity[0])
		(void)snprintf(whose.text, sizeof(whose.text), "%s", c->role);
	else if (c->container_path[0] || c->container_url[0])
		(void)snprintf(whose.text, sizeof(whose.text), "the container's role");
	else
		(void)snprintf(whose.text, sizeof(whose.text), "role %s", a->role);
	return whose;
}

void aws_self_host(const struct aws_self *a, const char *service, struct url *out)
{
	static const struct {
		const char *begins, *domain;
	} parts[] = {{"cn-", "amazonaws.com.cn"},    {"eusc-", "amazonaws.eu"},
		     {"us-iso-", "c2s.ic.gov"},      {"us-isob-", "sc2s.sgov.gov"},
		     {"us-isof-", "csp.hci.ic.gov"}, {"eu-isoe-", "cloud.adc-e.uk"},
		     {"", "amazonaws.com"}};
	size_t i = 0;

	while (strncmp(a->region, parts[i].begins, strlen(parts[i].begins)) != 0)
		i++;
	url_begin(out, a->config->endpoint);
	if (!a->config->endpoint[0]) {
		url_add(out, "https://");
		url_add(out, service);
		url_add(out, ".");
		url_add(out, a->region);
		url_add(out, ".");
		url_add(out, parts[i].domain);
	}
	url_add(out, "/");
}

/* ---- questions ---- */

/* A server of this machine's own. */
static void ask_here(struct aws_self *a, struct survey *s, struct fetch *f)
{
	f->direct = true;
	f->url = url_end(&a->url);
	if (f->url && f->headers)
		survey_ask(s, f);
	else
		survey_fail(s, "what the environment says is too long");
}

static void ask_task(struct aws_self *a, struct survey *s)
{
	struct fetch f = fetch_plain("GET", "", HERE_MS);

	url_begin(&a->url, a->config->task);
	url_add(&a->url, "/task");
	f.form = FETCH_JSON;
	fetch_want(&f, "TaskARN");
	fetch_want(&f, "Cluster");
	ask_here(a, s, &f);
}

/* The key as a JSON document, in the order that take_key wants. */
static void want_key(struct fetch *f)
{
	f->form = FETCH_JSON;
	fetch_want(f, "AccessKeyId");
	fetch_want(f, "SecretAccessKey");
	fetch_want(f, "Token");
	fetch_want(f, "Expiration");
	fetch_want(f, "Code");
	fetch_want(f, "Message");
}

static void ask_instance(struct aws_self *a, struct survey *s)
{
	struct fetch f = fetch_plain("GET", "", HERE_MS);
	char headers[AWS_NAME_MAX + 64];

	(void)snprintf(headers, sizeof(headers), "X-aws-ec2-metadata-token: %s", a->pass);
	f.headers = headers;
	url_begin(&a->url, a->config->metadata);
	if (a->step == AWS_PASS) {
		f.method = "PUT";
		f.headers = "X-aws-ec2-metadata-token-ttl-seconds: 60";
		url_add(&a->url, "/latest/api/token");
	} else if (a->step == AWS_REGION) {
		url_add(&a->url, "/latest/meta-data/placement/region");
	} else {
		url_add(&a->url, "/latest/meta-data/iam/security-credentials/");
		url_quote(&a->url, bytes_str(a->role));
	}
	if (a->step == AWS_ROLE_KEY)
		want_key(&f);
	else
		fetch_want(&f, "line");
	ask_here(a, s, &f);
}

/* Whoever can name any server there could have the container's pass sent to himself. */
static bool may_have_pass(const char *url)
{
	static const char *const known[] = {"169.254.170.2", "169.254.170.23", "fd00:ec2::23"};
	char host[ADDR_TEXT_LEN] = "";
	struct addr a, b;
	size_t len;

	if (strncmp(url, "https://", 8) == 0)
		return true;
	if (strncmp(url, "http://", 7) != 0)
		return false;
	url += 7;
	if (memchr(url, '@', strcspn(url, "/?#")))
		return false;
	url += *url == '[';
	len = strcspn(url, url[-1] == '[' ? "]/?#" : ":/?#");
	if (len >= sizeof(host))
		return false;
	memcpy(host, url, len);
	if (strcmp(host, "localhost") == 0)
		return true;
	if (addr_parse(host, 0, &a) != OK)
		return false;
	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		if (addr_parse(known[i], 0, &b) == OK && addr_same_ip(a, b))
			return true;
	return addr_is_loopback(a);
}

static void ask_container(struct aws_self *a, struct survey *s)
{
	const struct aws_config *c = a->config;
	struct fetch f = fetch_plain("GET", "", HERE_MS);

	url_begin(&a->url, c->container_path[0] ? CONTAINER : c->container_url);
	url_add(&a->url, c->container_path);
	f.url = url_end(&a->url);
	if (!f.url || !may_have_pass(f.url)) {
		survey_fail(s,
			    "AWS_CONTAINER_CREDENTIALS_FULL_URI is neither https, nor of this "
			    "machine, nor Amazon's: %.128s",
			    c->container_url);
		return;
	}
	url_begin(&a->body, "Authorization: ");
	url_add(&a->body, c->container_pass);
	if (c->container_pass_file[0] == '/') {
		f.headers = "Authorization: ";
		f.file = c->container_pass_file;
		f.place = FETCH_IN_HEADER;
	} else if (c->container_pass[0]) {
		f.headers = url_end(&a->body);
	}
	want_key(&f);
	ask_here(a, s, &f);
}

/* The identity that Kubernetes gave us in a file, for a key of the role that trusts it. */
static void ask_identity(struct aws_self *a, struct survey *s)
{
#define KEY "AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials/"
	struct fetch f = fetch_plain("POST", "", API_MS);

	aws_self_host(a, "sts", &a->url);
	url_begin(&a->body, "Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
			    "&RoleSessionName=witan&RoleArn=");
	url_quote(&a->body, bytes_str(a->config->role));
	url_add(&a->body, "&WebIdentityToken=");
	f.url = url_end(&a->url);
	f.headers = "Content-Type: application/x-www-form-urlencoded";
	f.body = buffer_bytes(&a->body.text);
	f.file = a->config->identity;
	f.place = FETCH_IN_BODY;
	f.form = FETCH_XML;
	fetch_want(&f, KEY "AccessKeyId");
	fetch_want(&f, KEY "SecretAccessKey");
	fetch_want(&f, KEY "SessionToken");
	fetch_want(&f, KEY "Expiration");
	fetch_want(&f, "ErrorResponse/Error/Code");
	fetch_want(&f, "ErrorResponse/Error/Message");
	survey_ask(s, &f);
#undef KEY
}

static enum aws_step next_step(const struct aws_self *a, uint64_t wall_us)
{
	const struct aws_config *c = a->config;

	if (c->task[0] && !a->asked_task && (!a->region[0] || (a->in_ecs && !a->cluster[0])))
		return AWS_TASK;
	if (!a->region[0])
		return a->pass[0] ? AWS_REGION : AWS_PASS;
	if (a->renewed || wall_us + EARLY_US < a->ends_us)
		return AWS_KNOWN;
	if (c->role[0] && c->identity[0])
		return AWS_IDENTITY_KEY;
	if (c->container_path[0] || c->container_url[0])
		return AWS_CONTAINER_KEY;
	if (!a->pass[0])
		return AWS_PASS;
	return a->role[0] ? AWS_ROLE_KEY : AWS_ROLE;
}

bool aws_self_known(struct aws_self *a, struct survey *s)
{
	if (a->config->key[0] && a->ends_us == 0) {
		survey_fail(s, "AWS_ACCESS_KEY_ID in the environment is not whole, or without "
			       "AWS_SECRET_ACCESS_KEY");
		return false;
	}
	if (a->region[0] && !is_region(a->region)) {
		survey_fail(s, "\"%s\" is no region, as eu-central-1 is one: aws_region",
			    a->region);
		return false;
	}
	a->step = next_step(a, s->wall_us);
	switch (a->step) {
	case AWS_KNOWN:
		return true;
	case AWS_TASK:
		ask_task(a, s);
		break;
	case AWS_PASS:
	case AWS_REGION:
	case AWS_ROLE:
	case AWS_ROLE_KEY:
		ask_instance(a, s);
		break;
	case AWS_CONTAINER_KEY:
		ask_container(a, s);
		break;
	case AWS_IDENTITY_KEY:
		ask_identity(a, s);
		break;
	}
	return false;
}

/* ---- answers ---- */

/* What the paths of a question gave, in their order. */
#define VALUES 6

/* arn:aws:ecs:eu-central-1:123456789012:task/… */
static void take_region(struct aws_self *a, struct bytes arn)
{
	const uint8_t *end = arn.at + arn.len, *at = arn.at, *next;

	for (int i = 0; i < 4 && at; i++) {
		next = memchr(at, ':', (size_t)(end - at));
		if (next && i == 3)
			(void)aws_take(bytes_of(at, (size_t)(next - at)), a->region,
				       sizeof(a->region));
		at = next ? next + 1 : NULL;
	}
}

static bool took(struct aws_self *a, const struct bytes *value)
{
	switch (a->step) {
	case AWS_KNOWN:
		return false;
	case AWS_TASK:
		a->asked_task = true;
		if (!a->region[0])
			take_region(a, value[0]);
		if (!a->cluster[0])
			(void)aws_take(value[1], a->cluster, sizeof(a->cluster));
		break;
	case AWS_PASS:
		a->role[0] = '\0'; /* it may have another by now */
		return aws_take(value[0], a->pass, sizeof(a->pass));
	case AWS_REGION:
		(void)aws_take(value[0], a->region, sizeof(a->region));
		break;
	case AWS_ROLE:
		return aws_take(value[0], a->role, sizeof(a->role));
	case AWS_ROLE_KEY:
	case AWS_CONTAINER_KEY:
	case AWS_IDENTITY_KEY:
		a->renewed = take_key(a, value[0], value[1], value[2], value[3]);
		return a->renewed;
	}
	if (is_region(a->region))
		return true;
	a->region[0] = '\0';
	return false;
}

static void refused_by_instance(const struct aws_self *a, struct survey *s, const struct fetched *f)
{
	static const char what[] = "the instance's metadata";

	if (f->err != OK && a->config->task[0])
		survey_fail(s, "the task has no role: give it a task role");
	else if (f->err == ERR_TIMEOUT)
		survey_fail(s,
			    "%s can not be had: in a container raise the instance's metadata hop "
			    "limit to 2; outside EC2 set aws_region and AWS_ACCESS_KEY_ID",
			    what);
	else if (f->err != OK)
		survey_fail(s, "%s: %.*s; outside EC2 set aws_region and AWS_ACCESS_KEY_ID", what,
			    (int)f->why.len, (const char *)f->why.at);
	else if (f->status == 403)
		survey_fail(s,
			    "%s is switched off: switch it on, or set aws_region and "
			    "AWS_ACCESS_KEY_ID",
			    what);
	else if (a->step == AWS_ROLE && f->status == 404)
		survey_fail(s, "the instance has no role: attach one with the permission "
			       "ec2:DescribeInstances, or set AWS_ACCESS_KEY_ID");
	else
		survey_fail_fetched(s, what, f);
}

static void refused(const struct aws_self *a, struct survey *s, const struct fetched *f,
		    const struct bytes *value)
{
	char whose[AWS_NAME_MAX + 64];

	(void)snprintf(whose, sizeof(whose), "the key of %s", aws_self_whose(a).text);
	if (a->step == AWS_TASK)
		survey_fail_fetched(s, "the task's metadata", f);
	else if (a->step < AWS_ROLE_KEY)
		refused_by_instance(a, s, f);
	else if (f->err != OK || value[4].len == 0)
		survey_fail_fetched(s, whose, f);
	else
		survey_fail(s, "%s: %.*s: %.*s%s", whose, (int)value[4].len,
			    (const char *)value[4].at, (int)value[5].len, (const char *)value[5].at,
			    a->step == AWS_IDENTITY_KEY ? " (does its trust policy name this "
							  "service account?)"
							: "");
}

bool aws_self_answered(struct aws_self *a, struct survey *s, struct fetched *f)
{
	struct bytes value[VALUES] = {{0}};
	struct fetched_value v;

	must(a->step != AWS_KNOWN);
	while (fetched_next(f, &v))
		if (v.want < VALUES)
			value[v.want] = v.text;
	if (f->err == OK && f->status == 200 && took(a, value))
		return true;
	/* The old key does until its end. */
	if (a->region[0] && a->ends_us > s->wall_us) {
		a->renewed = true;
		return true;
	}
	refused(a, s, f, value);
	return false;
}
