#include "discovery/aws.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/config/config.h"
#include "core/proto/node_info.h"
#include "discovery/aws_identity.h"

#define API_MS      20000u    /* a page of 1,000 instances is 8 MiB */
#define NEXT_MAX    4096u     /* the mark of a page */
#define TASK_ID_MAX 64u       /* 32 hex digits */
#define SKEW_US     240000000 /* a signature is refused when it is 5 minutes off */

/* The paths of every list, in this order; where one says nothing the next may. */
enum {
	WANT_NODE,
	WANT_NEXT,
	WANT_CODE,
	WANT_WHY,
	WANT_OTHER_CODE,
	WANT_OTHER_WHY,
	WANT_DATE,
	WANT_AFTER,
	WANT_NODE_6, /* its IPv6 address; the survey takes the kind that this node has */
	WANTS
};

/* What is being listed:
 *
 *   AWS_INSTANCES --> itself, page by page           AWS_TASKS --> AWS_ADDRESSES --> AWS_TASKS, page by page */
enum aws_list { AWS_INSTANCES, AWS_TASKS, AWS_ADDRESSES };

struct aws {
	struct aws_config config;
	struct aws_self self;
	enum aws_list list;
	bool schedulers;         /* those alone; then all */
	char next[NEXT_MAX + 1]; /* the mark of the next page; "": the first */
	uint32_t tasks;          /* in the body */
	bool bare;               /* no address so far */
	struct url url, headers, body;
	char target[160];
};

static const char *const actions[] = {"ec2:DescribeInstances", "ecs:ListTasks",
				      "ecs:DescribeTasks"};

/* ---- questions ---- */

/* With what all have in common: a signature, and what else each answer says. */
static void ask(struct aws *a, struct survey *s, const char *headers, const char *node_6,
		struct fetch *f)
{
	const char *service = a->list == AWS_INSTANCES ? "ec2" : "ecs";
	char sign[AWS_REGION_MAX + 16];

	aws_self_host(&a->self, service, &a->url);
	(void)snprintf(sign, sizeof(sign), "aws:amz:%s:%s", a->self.region, service);
	url_begin(&a->headers, headers);
	if (a->self.token[0])
		url_add(&a->headers, "\nX-Amz-Security-Token: ");
	url_add(&a->headers, a->self.token);
	f->url = url_end(&a->url);
	f->headers = url_end(&a->headers);
	f->body = buffer_bytes(&a->body.text);
	f->sign = sign;
	f->user = a->self.user;
	f->secret = a->self.secret;
	fetch_want(f, "@Date");
	fetch_want(f, "@Retry-After");
	must(f->wants == WANT_NODE_6);
	if (node_6)
		fetch_want(f, node_6);
	must(f->url && f->headers); /* all of it is bounded */
	survey_ask(s, f);
}

/* One filter for each tag. */
static void add_tags(struct url *body, const char *tags, uint32_t *filters)
{
	struct bytes tag;
	char text[32];

	while (config_item(&tags, &tag)) {
		const uint8_t *equals = memchr(tag.at, '=', tag.len);

		must(equals); /* checked when it was set */
		++*filters;
		(void)snprintf(text, sizeof(text), "&Filter.%u.Name=tag%%3A", *filters);
		url_add(body, text);
		url_quote(body, bytes_of(tag.at, (size_t)(equals - tag.at)));
		(void)snprintf(text, sizeof(text), "&Filter.%u.Value.1=", *filters);
		url_add(body, text);
		url_quote(body, bytes_of(equals + 1, (size_t)(tag.at + tag.len - equals - 1)));
	}
}

static void ask_instances(struct aws *a, struct survey *s)
{
#define INSTANCE "DescribeInstancesResponse/reservationSet/item/instancesSet/item/"
	struct fetch f = fetch_plain("POST", "", API_MS);
	uint32_t filters = 1;

	url_begin(&a->body, "Action=DescribeInstances&Version=2016-11-15&MaxResults=1000"
			    "&Filter.1.Name=instance-state-name"
			    "&Filter.1.Value.1=pending&Filter.1.Value.2=running");
	add_tags(&a->body, a->config.tags, &filters);
	if (a->schedulers)
		add_tags(&a->body, a->config.scheduler_tag, &filters);
	if (a->next[0])
		url_add(&a->body, "&NextToken=");
	url_quote(&a->body, bytes_str(a->next));
	f.form = FETCH_XML;
	fetch_want(&f, INSTANCE "privateIpAddress");
	fetch_want(&f, "DescribeInstancesResponse/nextToken");
	fetch_want(&f, "Response/Errors/Error/Code");
	fetch_want(&f, "Response/Errors/Error/Message");
	fetch_want(&f, "ErrorResponse/Error/Code");
	fetch_want(&f, "ErrorResponse/Error/Message");
	ask(a, s, "Content-Type: application/x-www-form-urlencoded", INSTANCE "ipv6Address", &f);
#undef INSTANCE
}

#define ECS_HEADERS                                                                                \
	"Content-Type: application/x-amz-json-1.1\n"                                               \
	"X-Amz-Target: AmazonEC2ContainerServiceV20141113."

static void want_of_ecs(struct fetch *f, const char *node)
{
	f->form = FETCH_JSON;
	fetch_want(f, node);
	fetch_want(f, "nextToken");
	fetch_want(f, "__type");
	fetch_want(f, "message");
	fetch_want(f, "code");
	fetch_want(f, "Message");
}

/* A member of a JSON object; `text` was taken by aws_take, or checked when it was set. */
static void add_member(struct url *body, const char *name, const char *text)
{
	if (!text[0])
		return;
	url_add(body, name);
	url_add(body, text);
	url_add(body, "\"");
}

static void ask_tasks(struct aws *a, struct survey *s)
{
	struct fetch f = fetch_plain("POST", "", API_MS);

	url_begin(&a->body, "{\"desiredStatus\":\"RUNNING\",\"maxResults\":100");
	add_member(&a->body, ",\"cluster\":\"", a->self.cluster);
	add_member(&a->body, ",\"serviceName\":\"",
		   a->schedulers ? a->config.scheduler_service : a->config.service);
	add_member(&a->body, ",\"nextToken\":\"", a->next);
	url_add(&a->body, "}");
	want_of_ecs(&f, "taskArns/[]");
	ask(a, s, ECS_HEADERS "ListTasks", NULL, &f);
}

/* Of the tasks that stand in the body already. */
static void ask_addresses(struct aws *a, struct survey *s)
{
#define INTERFACE "tasks/[]/containers/[]/networkInterfaces/[]/"
	struct fetch f = fetch_plain("POST", "", API_MS);

	want_of_ecs(&f, INTERFACE "privateIpv4Address");
	ask(a, s, ECS_HEADERS "DescribeTasks", INTERFACE "ipv6Address", &f);
#undef INTERFACE
}

static void ask_list(struct aws *a, struct survey *s)
{
	if (a->list == AWS_INSTANCES)
		ask_instances(a, s);
	else if (a->list == AWS_TASKS)
		ask_tasks(a, s);
	else
		ask_addresses(a, s);
}

/* ---- what is refused ---- */

/* A code is one of those, separated by blanks. */
static bool is_of(struct bytes code, const char *codes)
{
	for (size_t len; *codes; codes += len + (codes[len] == ' ')) {
		len = strcspn(codes, " ");
		if (bytes_same(code, bytes_of(codes, len)))
			return true;
	}
	return false;
}

/* By how much our clock is ahead of the answer's. */
static int64_t ahead_us(const struct survey *s, struct bytes date)
{
	char text[40] = "";
	uint64_t theirs;

	if (date.len == 0 || date.len >= sizeof(text))
		return 0;
	memcpy(text, date.at, date.len);
	if (text_to_time(text, &theirs) != OK)
		return 0;
	return (int64_t)s->wall_us - (int64_t)theirs;
}

static struct bytes code_of(const struct bytes *value)
{
	struct bytes code = value[value[WANT_CODE].len > 0 ? WANT_CODE : WANT_OTHER_CODE];
	const uint8_t *mark = code.len > 0 ? memchr(code.at, '#', code.len) : NULL;

	/* com.amazonaws.ecs#ThrottlingException */
	return mark ? bytes_of(mark + 1, (size_t)(code.at + code.len - mark - 1)) : code;
}

/* The quota is the account's, and any part of it may use it up. */
static bool is_busy(const struct fetched *f, const struct bytes *value)
{
	return f->err == OK &&
	       (f->status == 429 || f->status >= 500 ||
		is_of(code_of(value), "RequestLimitExceeded Throttling ThrottlingException "
				      "RequestThrottled TooManyRequestsException"));
}

static void refused(struct aws *a, struct survey *s, const struct fetched *f,
		    const struct bytes *value)
{
	/* What stands for a wrong key may also be a wrong clock. */
	static const char unsure[] = "AuthFailure RequestExpired SignatureDoesNotMatch "
				     "InvalidSignatureException";
	static const char keys[] = "InvalidClientTokenId UnrecognizedClientException ExpiredToken "
				   "ExpiredTokenException";
	static const char rights[] = "UnauthorizedOperation AccessDeniedException AccessDenied";
	struct bytes code = code_of(value);
	struct bytes why = value[value[WANT_WHY].len > 0 ? WANT_WHY : WANT_OTHER_WHY];
	int64_t ahead = ahead_us(s, value[WANT_DATE]);
	struct aws_whose whose = aws_self_whose(&a->self);

	if (code.len == 0) {
		survey_fail_fetched(s, actions[a->list], f);
	} else if (is_of(code, unsure) && (ahead > SKEW_US || ahead < -SKEW_US)) {
		survey_fail(s, "this machine's clock is %lld s %s: set it (%.*s)",
			    (long long)(ahead < 0 ? -ahead : ahead) / 1000000,
			    ahead < 0 ? "slow" : "fast", (int)code.len, (const char *)code.at);
	} else if (is_of(code, unsure) || is_of(code, keys)) {
		survey_fail(s, "%s is refused in %s: %.*s: %.*s", whose.text, a->self.region,
			    (int)code.len, (const char *)code.at, (int)why.len,
			    (const char *)why.at);
		aws_self_forget(&a->self);
	} else if (is_of(code, rights)) {
		survey_fail(s, "%s lacks the permission %s", whose.text, actions[a->list]);
	} else {
		survey_fail(s, "%s: %.*s: %.*s", actions[a->list], (int)code.len,
			    (const char *)code.at, (int)why.len, (const char *)why.at);
	}
}

/* ---- a round ---- */

static bool has_marked_schedulers(const struct aws_config *c)
{
	return c->scheduler_service[0] || (!c->service[0] && c->scheduler_tag[0]);
}

static void set_target(struct aws *a)
{
	const struct aws_config *c = &a->config;
	const char *what = c->service[0] ? c->service : c->scheduler_service;

	(void)snprintf(a->target, sizeof(a->target), "%s%.100s in %s",
		       a->self.in_ecs ? "service " : "", a->self.in_ecs ? what : c->tags,
		       a->self.region[0] ? a->self.region : "this region");
}

/* Region and key are known: the lists begin. */
static void begin_list(struct aws *a, struct survey *s)
{
	set_target(a);
	ask_list(a, s);
}

static void begin(void *self, struct survey *s)
{
	struct aws *a = self;

	a->list = a->self.in_ecs ? AWS_TASKS : AWS_INSTANCES;
	a->schedulers = has_marked_schedulers(&a->config);
	a->next[0] = '\0';
	a->bare = true;
	aws_self_begin(&a->self);
	if (aws_self_known(&a->self, s))
		begin_list(a, s);
}

/* A list of tasks becomes the question for their addresses. */
static void begin_tasks(struct aws *a)
{
	url_begin(&a->body, "{");
	add_member(&a->body, "\"cluster\":\"", a->self.cluster);
	url_add(&a->body, a->self.cluster[0] ? ",\"tasks\":[" : "\"tasks\":[");
	a->tasks = 0;
}

/* arn:aws:ecs:eu-central-1:123456789012:task/cluster/0f9… */
static void found_task(struct aws *a, struct bytes arn)
{
	const uint8_t *slash = memrchr(arn.at, '/', arn.len);
	char id[TASK_ID_MAX + 1];

	if (slash &&
	    aws_take(bytes_of(slash + 1, (size_t)(arn.at + arn.len - slash - 1)), id, sizeof(id)))
		add_member(&a->body, a->tasks++ > 0 ? ",\"" : "\"", id);
}

static void found(struct aws *a, struct survey *s, struct bytes node)
{
	uint8_t roles = ROLE_SCHEDULER | ROLE_WORKER;

	if (a->schedulers)
		roles = ROLE_SCHEDULER;
	else if (has_marked_schedulers(&a->config))
		roles = ROLE_WORKER;
	if (a->list == AWS_TASKS) {
		found_task(a, node);
		return;
	}
	a->bare = false;
	survey_found(s, node, roles);
}

/* A page is read: its tasks' addresses, the next page, the next list, or the end. */
static void go_on(struct aws *a, struct survey *s, struct bytes next)
{
	if (a->list != AWS_ADDRESSES) {
		a->next[0] = '\0';
		if (next.len > 0 && !aws_take(next, a->next, sizeof(a->next))) {
			survey_fail(s, "%s: the mark of the next page makes no sense",
				    actions[a->list]);
			return;
		}
	}
	if (a->list == AWS_TASKS && a->tasks > 0) {
		url_add(&a->body, "]}");
		a->list = AWS_ADDRESSES;
		ask_list(a, s);
		return;
	}
	if (a->list == AWS_ADDRESSES)
		a->list = AWS_TASKS;
	if (a->next[0]) {
		ask_list(a, s);
	} else if (a->schedulers && (a->list == AWS_INSTANCES || a->config.service[0])) {
		a->schedulers = false;
		a->next[0] = '\0';
		ask_list(a, s);
	} else {
		if (a->bare) /* not even our own */
			survey_lack(
				s,
				a->self.in_ecs
					? "no task of the service has an address of its own: does "
					  "it run, and in the network mode awsvpc?"
					: "no running instance there bears the tags");
		survey_end(s);
	}
}

static void answered(void *self, struct survey *s, struct fetched *f)
{
	struct bytes value[WANTS] = {{0}};
	struct fetched_value v;
	struct aws *a = self;

	if (a->self.step != AWS_KNOWN) {
		if (aws_self_answered(&a->self, s, f) && aws_self_known(&a->self, s))
			begin_list(a, s);
		return;
	}
	if (a->list == AWS_TASKS)
		begin_tasks(a);
	while (fetched_next(f, &v)) {
		if (v.want == WANT_NODE || v.want == WANT_NODE_6)
			found(a, s, v.text);
		else if (v.want < WANTS)
			value[v.want] = v.text;
	}
	if (f->err == OK && f->status == 200) {
		go_on(a, s, value[WANT_NEXT]);
		return;
	}
	survey_retry_after(s, value[WANT_AFTER]);
	if (is_busy(f, value) && survey_busy(s))
		ask_list(a, s);
	else
		refused(a, s, f, value);
}

static const char *target(const void *self)
{
	return ((const struct aws *)self)->target;
}

static void aws_close(void *self)
{
	struct aws *a = self;

	aws_self_fini(&a->self);
	url_fini(&a->url);
	url_fini(&a->headers);
	url_fini(&a->body);
	free(a);
}

struct cloud aws_open(const struct aws_config *config)
{
	static const struct cloud_verbs verbs = {"aws", begin, answered, target, aws_close};
	struct aws *a = calloc(1, sizeof(*a));

	must(a);
	must(config->tags[0] || config->service[0] || config->scheduler_service[0]);
	a->config = *config;
	aws_self_init(&a->self, &a->config);
	url_init(&a->url);
	url_init(&a->headers);
	url_init(&a->body);
	set_target(a);
	return (struct cloud){&verbs, a};
}
