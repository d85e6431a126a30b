#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "discovery/aws.h"
#include "test/unit/discovery/cloudy.h"

#define HERE  "http://169.254.169.254"
#define ROLES HERE "/latest/meta-data/iam/security-credentials/"
#define EC2   "https://ec2.eu-central-1.amazonaws.com/"
#define ECS   "https://ecs.eu-central-1.amazonaws.com/"

/* 2026-11-21T00:00:00Z, less the time at which a world begins */
#define WALL ((1795219200ull - 100) * SECOND)

struct aws_config {
	struct config settings;
	struct aws_environment environment;
};

static struct cloudy c;

/* An instance with a key in its environment. */
static struct aws_config config(void)
{
	return (struct aws_config){
		.environment.region = "eu-central-1",
		.settings.aws_tags = "cluster=a",
		.settings.aws_scheduler_tag = "",
		.settings.aws_service = "",
		.settings.aws_scheduler_service = "",
		.environment.cluster = "",
		.environment.endpoints = {"", "", ""},
		.environment.metadata_url = HERE,
		.environment.access_key_id = "AKIDEXAMPLE",
		.environment.secret_access_key = "secret",
		.environment.session_token = "",
		.environment.role_arn = "",
		.environment.role_session_name = "",
		.environment.ca_bundle = "",
		.environment.web_identity_token_file = "",
		.environment.container_relative_uri = "",
		.environment.container_full_uri = "",
		.environment.container_token = "",
		.environment.container_token_file = "",
		.environment.task_metadata_uri = "",
	};
}

/* The same without that key. */
static struct aws_config config_keyless(void)
{
	struct aws_config a = config();

	a.environment.access_key_id = a.environment.secret_access_key = "";
	return a;
}

/* Up to the first question. */
static void begin(struct aws_config a)
{
	static struct config settings;

	settings = a.settings;
	cloudy_open(&c, aws_open(&settings, &a.environment), ROLE_SCHEDULER);
	c.w.wall_us = WALL;
	(void)cloudy_wait(&c, 2 * SECOND);
}

static int done(void **state)
{
	(void)state;
	cloudy_close(&c);
	return 0;
}

static void asked(const char *method, const char *url, const char *headers)
{
	if (!c.asked.method)
		assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_string_equal(c.asked.method, method);
	assert_string_equal(c.asked.url, url);
	assert_string_equal(c.asked.headers, headers);
}

static bool body_has(const char *part)
{
	return memmem(c.asked.body.data, c.asked.body.len, part, strlen(part)) != NULL;
}

static void fails(enum err err, uint32_t status, const char *values, const char *sentence)
{
	cloudy_answer(&c, err, status, values);
	assert_null(c.asked.method);
	if (!cloudy_logged(&c, sentence))
		for (size_t i = 0; i < outbox_count(c.w.out); i++)
			if (outbox_at(c.w.out, i)->kind == EFFECT_LOG)
				assert_string_equal(outbox_at(c.w.out, i)->log.text, sentence);
	assert_true(cloudy_logged(&c, sentence));
}

/* ---- the machine's metadata ---- */

static void an_instance_that_hears_no_answer_is_told_of_the_hop_limit(void **state)
{
	(void)state;
	begin(config_keyless());
	asked("PUT", HERE "/latest/api/token", "X-aws-ec2-metadata-token-ttl-seconds: 60");
	assert_true(c.asked.no_proxy);
	fails(ERR_TIMEOUT, 0, "timeout", "raise the instance's metadata hop limit to 2");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	fails(ERR_UNREACHABLE, 0, "no route to host",
	      "no route to host; outside EC2 set aws_region and AWS_ACCESS_KEY_ID");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	fails(OK, 403, "", "the instance metadata service is disabled: enable it");
}

static void an_instance_without_a_role_is_told_so(void **state)
{
	(void)state;
	begin(config_keyless());
	cloudy_answer(&c, OK, 200, "0=pass");
	asked("GET", ROLES, "X-aws-ec2-metadata-token: pass");
	fails(OK, 404, "",
	      "the instance has no role: attach one with the permission "
	      "ec2:DescribeInstances");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	cloudy_answer(&c, OK, 200, "0=pass");
	cloudy_answer(&c, OK, 200, "0=witan");
	fails(OK, 200, "4=AssumeRoleUnauthorizedAccess\n5=EC2 cannot assume the role",
	      "cannot get credentials for role witan: AssumeRoleUnauthorizedAccess: EC2 cannot "
	      "assume the role");
}

static void region_and_key_come_from_the_instance_and_are_kept(void **state)
{
	struct aws_config a = config_keyless();

	(void)state;
	a.environment.region = "";
	begin(a);
	cloudy_answer(&c, OK, 200, "0=pass");
	asked("GET", HERE "/latest/meta-data/placement/region", "X-aws-ec2-metadata-token: pass");
	cloudy_answer(&c, OK, 200, "0=eu-central-1");
	asked("GET", ROLES, "X-aws-ec2-metadata-token: pass");
	cloudy_answer(&c, OK, 200, "0=witan");
	asked("GET", ROLES "witan", "X-aws-ec2-metadata-token: pass");
	cloudy_answer(&c, OK, 200, "4=Success\n0=ASIA1\n1=one\n2=session\n3=2026-11-21T01:00:00Z");
	asked("POST", EC2,
	      "Content-Type: application/x-www-form-urlencoded\nX-Amz-Security-Token: session");
	assert_string_equal(c.asked.sigv4, "aws:amz:eu-central-1:ec2");
	assert_string_equal(c.asked.access_key, "ASIA1");
	assert_string_equal(c.asked.secret_key, "one");
	assert_false(c.asked.no_proxy);
	cloudy_answer(&c, OK, 200, "0=10.0.0.7");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	asked("POST", EC2,
	      "Content-Type: application/x-www-form-urlencoded\nX-Amz-Security-Token: session");
	fails(OK, 403, "2=UnauthorizedOperation",
	      "role witan lacks the permission ec2:DescribeInstances");
}

static void a_key_is_renewed_before_its_end_and_the_old_one_does_until_then(void **state)
{
	(void)state;
	begin(config_keyless());
	cloudy_answer(&c, OK, 200, "0=pass");
	cloudy_answer(&c, OK, 200, "0=witan");
	cloudy_answer(&c, OK, 200, "0=ASIA1\n1=one\n2=session\n3=2026-11-21T01:00:00Z");
	cloudy_answer(&c, OK, 200, "0=10.0.0.7");
	c.w.wall_us += (3600 - 300 - 60) * SECOND;
	assert_true(cloudy_wait(&c, 10 * SECOND));
	assert_string_equal(c.asked.url, EC2);
	cloudy_answer(&c, OK, 200, "0=10.0.0.7");
	c.w.wall_us += 60 * SECOND;
	assert_true(cloudy_wait(&c, 10 * SECOND));
	assert_string_equal(c.asked.url, HERE "/latest/api/token");
	cloudy_answer(&c, ERR_TIMEOUT, 0, "timeout");
	asked("POST", EC2,
	      "Content-Type: application/x-www-form-urlencoded\nX-Amz-Security-Token: session");
	cloudy_answer(&c, OK, 200, "0=10.0.0.7");
	c.w.wall_us += 300 * SECOND;
	assert_true(cloudy_wait(&c, 30 * SECOND));
	fails(ERR_TIMEOUT, 0, "timeout", "hop limit");
}

/* ---- other keys ---- */

static void half_a_key_and_a_zone_for_a_region_are_refused_unasked(void **state)
{
	struct aws_config a = config();

	(void)state;
	a.environment.secret_access_key = "";
	begin(a);
	assert_null(c.asked.method);
	assert_int_equal(c.questions, 0);
	cloudy_close(&c);
	a = config();
	a.environment.region = "eu-central-1a";
	begin(a);
	assert_int_equal(c.questions, 0);
}

static void a_web_identity_becomes_a_key_of_its_role(void **state)
{
	struct aws_config a = config_keyless();

	(void)state;
	a.environment.role_arn = "arn:aws:iam::123456789012:role/witan";
	a.environment.web_identity_token_file =
		"/var/run/secrets/eks.amazonaws.com/serviceaccount/token";
	begin(a);
	asked("POST", "https://sts.eu-central-1.amazonaws.com/",
	      "Content-Type: application/x-www-form-urlencoded");
	assert_string_equal(c.asked.file, a.environment.web_identity_token_file);
	assert_int_equal(c.asked.file_use, FETCH_FILE_IN_BODY);
	assert_string_equal(c.asked.sigv4, "");
	assert_true(body_has("&RoleArn=arn%3Aaws%3Aiam%3A%3A123456789012%3Arole%2Fwitan"
			     "&WebIdentityToken="));
	fails(OK, 403, "4=AccessDenied\n5=Not authorized to perform sts:AssumeRoleWithWebIdentity",
	      "cannot get credentials for arn:aws:iam::123456789012:role/witan: AccessDenied: Not "
	      "authorized to "
	      "perform sts:AssumeRoleWithWebIdentity (does its trust policy name this service "
	      "account?)");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	cloudy_answer(&c, OK, 200, "0=ASIA2\n1=two\n2=session\n3=2026-11-21T01:00:00Z");
	asked("POST", EC2,
	      "Content-Type: application/x-www-form-urlencoded\nX-Amz-Security-Token: session");
}

static void a_containers_pass_goes_to_no_stranger(void **state)
{
	static const struct {
		const char *url;
		bool good;
	} cases[] = {
		{"http://evil.example/v1", false},
		{"http://169.254.170.2.evil.example/v1", false},
		{"http://127.0.0.1@evil.example/v1", false},
		{"http://127.0.0.1:80@evil.example/v1", false},
		{"http://169.254.170.3/v1", false},
		{"ftp://127.0.0.1/v1", false},
		{"http://[fd00:ec2::24]/v1", false},
		{"http://[fd00:ec2::23]/v1", true},
		{"http://169.254.170.2/v1", true},
		{"http://169.254.170.23/v1/credentials", true},
		{"http://127.0.0.1:8080/v1", true},
		{"http://localhost:8080/v1", true},
		{"http://[::1]:8080/v1", true},
		{"https://keys.example/v1", true},
	};
	struct aws_config a = config_keyless();

	(void)state;
	a.environment.container_token_file = "/var/run/secrets/pods.eks.amazonaws.com/token";
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (i > 0)
			cloudy_close(&c);
		a.environment.container_full_uri = cases[i].url;
		begin(a);
		assert_int_equal(c.questions, cases[i].good);
	}
	asked("GET", "https://keys.example/v1", "Authorization: ");
	assert_int_equal(c.asked.file_use, FETCH_FILE_IN_HEADER);
	assert_string_equal(c.asked.file, a.environment.container_token_file);
	fails(OK, 400, "", "cannot get credentials for the container's role: HTTP 400");
}

/* ---- instances ---- */

static void each_refusal_names_what_to_mend(void **state)
{
	static const struct {
		uint32_t status;
		const char *values, *sentence;
	} cases[] = {
		{403, "2=UnauthorizedOperation\n3=You are not authorized\n6=",
		 "the access key from the environment lacks the permission ec2:DescribeInstances"},
		{401,
		 "2=AuthFailure\n3=AWS was not able to validate the provided access credentials",
		 "AWS rejected the access key from the environment in eu-central-1: AuthFailure: "
		 "AWS was not able"},
		{400, "4=InvalidClientTokenId\n5=The security token is invalid",
		 "AWS rejected the access key from the environment in eu-central-1: "
		 "InvalidClientTokenId"},
		{400, "2=RequestExpired\n3=late\n6=Fri, 20 Nov 2026 23:50:00 GMT",
		 "this machine's clock is 6"},
		{403, "4=SignatureDoesNotMatch\n5=no\n6=Sat, 21 Nov 2026 02:00:00 GMT",
		 "s slow: set it to the correct time (SignatureDoesNotMatch)"},
		{400, "2=InvalidParameterValue\n3=no such filter",
		 "ec2:DescribeInstances: InvalidParameterValue: no such filter"},
		{404, "", "ec2:DescribeInstances: HTTP 404"},
	};

	(void)state;
	begin(config());
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		fails(OK, cases[i].status, cases[i].values, cases[i].sentence);
		assert_true(cloudy_wait(&c, 61 * SECOND));
		assert_string_equal(c.asked.url, EC2);
	}
	fails(ERR_UNREACHABLE, 0, "no such host", "ec2:DescribeInstances: no such host");
}

static void a_refused_key_of_a_role_is_asked_for_anew(void **state)
{
	(void)state;
	begin(config_keyless());
	cloudy_answer(&c, OK, 200, "0=pass");
	cloudy_answer(&c, OK, 200, "0=witan");
	cloudy_answer(&c, OK, 200, "0=ASIA1\n1=one\n2=session\n3=2026-11-21T01:00:00Z");
	fails(OK, 400, "2=RequestExpired\n3=Request has expired.",
	      "AWS rejected role witan in eu-central-1: RequestExpired");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	assert_string_equal(c.asked.url, HERE "/latest/api/token");
}

static void a_page_that_was_throttled_is_asked_for_again(void **state)
{
	(void)state;
	begin(config());
	cloudy_answer(&c, OK, 200, "0=10.0.0.7\n1=two");
	for (int i = 0; i < 3; i++) {
		assert_true(cloudy_wait(&c, 20 * SECOND));
		assert_true(body_has("&NextToken=two"));
		cloudy_answer(&c, OK, 503, "2=RequestLimitExceeded\n3=Request limit exceeded.");
		assert_null(c.asked.method);
	}
	assert_true(cloudy_wait(&c, 20 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.8");
	assert_true(cloudy_logged(&c, "aws answered: addresses=2"));
}

static void a_page_whose_mark_makes_no_sense_ends_the_round(void **state)
{
	(void)state;
	begin(config());
	fails(OK, 200, "0=10.0.0.7\n1=a b", "the response has an invalid pagination token");
}

static void schedulers_are_listed_first_by_their_tag_and_always_in_pages(void **state)
{
	struct aws_config a = config();

	(void)state;
	SET_TEXT(a.settings.aws_tags, "cluster=a b,stage=prod");
	SET_TEXT(a.settings.aws_scheduler_tag, "role=scheduler");
	begin(a);
	assert_true(body_has("Action=DescribeInstances&Version=2016-11-15&MaxResults=1000"
			     "&Filter.1.Name=instance-state-name"
			     "&Filter.1.Value.1=pending&Filter.1.Value.2=running"
			     "&Filter.2.Name=tag%3Acluster&Filter.2.Value.1=a%20b"
			     "&Filter.3.Name=tag%3Astage&Filter.3.Value.1=prod"
			     "&Filter.4.Name=tag%3Arole&Filter.4.Value.1=scheduler"));
	cloudy_answer(&c, OK, 200, "0=10.0.0.2\n1=a+/=");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(body_has("scheduler&NextToken=a%2B%2F%3D"));
	cloudy_answer(&c, OK, 200, "0=10.0.0.3\n1=");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_false(body_has("Filter.4"));
	assert_false(body_has("NextToken"));
	cloudy_answer(&c, OK, 200, "0=10.0.0.2\n0=10.0.0.3\n0=10.0.0.4");
	assert_true(cloudy_logged(&c,
				  "aws answered: addresses=3 target=\"cluster=a b,stage=prod in "
				  "eu-central-1\""));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 2, 8081)));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 4, 8081)));
	assert_false(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 4, 8081)));
}

static void each_partition_has_its_hosts(void **state)
{
	static const struct {
		const char *region, *url;
	} cases[] = {
		{"cn-north-1", "https://ec2.cn-north-1.amazonaws.com.cn/"},
		{"us-gov-west-1", "https://ec2.us-gov-west-1.amazonaws.com/"},
		{"eusc-de-east-1", "https://ec2.eusc-de-east-1.amazonaws.eu/"},
		{"us-isob-east-1", "https://ec2.us-isob-east-1.sc2s.sgov.gov/"},
		{"eu-west-1", "https://ec2.eu-west-1.amazonaws.com/"},
	};
	struct aws_config a = config();

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (i > 0)
			cloudy_close(&c);
		a.environment.region = cases[i].region;
		begin(a);
		assert_string_equal(c.asked.url, cases[i].url);
	}
	cloudy_close(&c);
	a.environment.endpoints[AWS_API_EC2] = "http://127.0.0.1:8000";
	begin(a);
	assert_string_equal(c.asked.url, "http://127.0.0.1:8000/");
}

/* ---- tasks ---- */

static struct aws_config config_task(void)
{
	struct aws_config a = config_keyless();

	a.environment.region = "";
	SET_TEXT(a.settings.aws_tags, "");
	SET_TEXT(a.settings.aws_service, "workers");
	a.environment.container_relative_uri = "/v2/credentials/1";
	a.environment.task_metadata_uri = "http://169.254.170.2/v4/2";
	return a;
}

static void in_a_task_all_is_known_without_the_instance(void **state)
{
	struct aws_config a = config_task();

	(void)state;
	SET_TEXT(a.settings.aws_scheduler_service, "schedulers");
	begin(a);
	asked("GET", "http://169.254.170.2/v4/2/task", "");
	cloudy_answer(&c, OK, 200,
		      "1=arn:aws:ecs:eu-central-1:123456789012:cluster/blue\n"
		      "0=arn:aws:ecs:eu-central-1:123456789012:task/blue/0f9d");
	asked("GET", "http://169.254.170.2/v2/credentials/1", "");
	cloudy_answer(&c, OK, 200, "0=ASIA1\n1=one\n2=session\n3=2026-11-21T01:00:00Z");
	asked("POST", ECS,
	      "Content-Type: application/x-amz-json-1.1\n"
	      "X-Amz-Target: AmazonEC2ContainerServiceV20141113.ListTasks\n"
	      "X-Amz-Security-Token: session");
	assert_true(
		body_has("{\"desiredStatus\":\"RUNNING\",\"maxResults\":100,\"cluster\":\"arn:aws:"
			 "ecs:eu-central-1:123456789012:cluster/blue\",\"serviceName\":"
			 "\"schedulers\"}"));
	cloudy_answer(&c, OK, 200,
		      "0=arn:aws:ecs:eu-central-1:1:task/blue/0f\n1=more\n"
		      "0=arn:aws:ecs:eu-central-1:1:task/blue/1f");
	asked("POST", ECS,
	      "Content-Type: application/x-amz-json-1.1\n"
	      "X-Amz-Target: AmazonEC2ContainerServiceV20141113.DescribeTasks\n"
	      "X-Amz-Security-Token: session");
	assert_true(body_has("{\"cluster\":\"arn:aws:ecs:eu-central-1:123456789012:cluster/blue\","
			     "\"tasks\":[\"0f\",\"1f\"]}"));
	cloudy_answer(&c, OK, 400, "2=ThrottlingException\n3=Rate exceeded");
	assert_true(cloudy_wait(&c, 3 * SECOND));
	assert_true(body_has("\"tasks\":[\"0f\",\"1f\"]}"));
	cloudy_answer(&c, OK, 200, "0=10.0.0.2\n0=10.0.0.3");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(body_has("\"serviceName\":\"schedulers\",\"nextToken\":\"more\"}"));
	cloudy_answer(&c, OK, 200, "");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	assert_true(body_has("\"serviceName\":\"workers\"}"));
	cloudy_answer(&c, OK, 200, "0=arn:aws:ecs:eu-central-1:1:task/blue/2f");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, "0=10.0.0.4");
	assert_true(cloudy_logged(&c, "addresses=3 target=\"service workers in eu-central-1\""));
	assert_true(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 2, 8081)));
	assert_false(world_given(&c.w, VIEW_SCHEDULERS, addr_v4(10, 0, 0, 4, 8081)));
}

static void a_task_without_a_role_or_with_a_poor_one_is_told_so(void **state)
{
	struct aws_config a = config_task();

	(void)state;
	a.environment.region = "eu-central-1";
	a.environment.cluster = "blue";
	a.environment.container_relative_uri = "";
	begin(a);
	assert_string_equal(c.asked.url, HERE "/latest/api/token");
	fails(ERR_TIMEOUT, 0, "timeout", "the task has no role: give it a task role");
	cloudy_close(&c);
	a.environment.container_relative_uri = "/v2/credentials/1";
	begin(a);
	cloudy_answer(&c, OK, 200, "0=ASIA1\n1=one\n2=session\n3=2026-11-21T01:00:00Z");
	fails(OK, 400, "2=com.amazonaws.ecs#AccessDeniedException\n5=User is not authorized",
	      "the container's role lacks the permission ecs:ListTasks");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	cloudy_answer(&c, OK, 200, "0=arn:aws:ecs:eu-central-1:1:task/blue/2f");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	fails(OK, 400, "2=AccessDeniedException", "lacks the permission ecs:DescribeTasks");
	assert_true(cloudy_wait(&c, 10 * SECOND));
	fails(OK, 400, "2=ServiceNotFoundException\n3=Service not found.",
	      "ecs:ListTasks: ServiceNotFoundException: Service not found.");
}

static void a_list_without_even_ourselves_is_no_good_answer(void **state)
{
	struct aws_config a = config_task();

	(void)state;
	begin(config());
	cloudy_answer(&c, OK, 200, "0=10.0.0.1"); /* ourselves */
	assert_true(cloudy_logged(&c, "aws answered: addresses=0"));
	assert_true(cloudy_wait(&c, 10 * SECOND));
	cloudy_answer(&c, OK, 200, "");
	assert_true(cloudy_logged(&c, "no running instance matches aws_tags"));
	cloudy_close(&c);
	a.environment.region = "eu-central-1";
	a.environment.cluster = "blue";
	begin(a);
	cloudy_answer(&c, OK, 200, "0=ASIA1\n1=one\n2=session\n3=2026-11-21T01:00:00Z");
	cloudy_answer(&c, OK, 200, "0=arn:aws:ecs:eu-central-1:1:task/blue/2f");
	assert_true(cloudy_wait(&c, 2 * SECOND));
	cloudy_answer(&c, OK, 200, "");
	assert_true(cloudy_logged(&c, "no task of the service has its own IP address; check that "
				      "it is running and uses the awsvpc network mode"));
}

/* Answers out of all that an API and its impostors could say, in any order. */
static void whatever_is_answered_the_next_question_comes(void **state)
{
	static const char *const texts[] = {
		"",
		"eu-central-1",
		"10.0.0.7",
		"arn:aws:ecs:eu-central-1:1:task/a/0f",
		"arn:aws:ecs",
		"::::::",
		"/",
		"#",
		"a#",
		"Success",
		"AuthFailure",
		"UnauthorizedOperation",
		"RequestLimitExceeded",
		"2026-11-21T01:00:00Z",
		"Sat, 21 Nov 2026 00:00:00 GMT",
		"600",
		"a\"b\\",
		"\x01\xff",
	};
	static const uint32_t statuses[] = {200, 200, 200, 200, 400, 401, 403, 404, 429, 503};
	struct aws_config a = config_task();
	struct rng rng;

	(void)state;
	rng_init(&rng, 7);
	for (int life = 0; life < 200; life++) {
		if (life > 0)
			cloudy_close(&c);
		SET_TEXT(a.settings.aws_service, life % 2 ? "workers" : "");
		SET_TEXT(a.settings.aws_tags, life % 2 ? "" : "cluster=a");
		a.environment.container_relative_uri = life % 3 ? "/v2/credentials/1" : "";
		a.environment.task_metadata_uri = life % 5 ? "http://169.254.170.2/v4/2" : "";
		begin(a);
		for (int step = 0; step < 60; step++) {
			char values[512] = "";
			size_t len = 0;

			assert_true(c.asked.method || cloudy_wait(&c, 700 * SECOND));
			for (uint64_t n = rng_below(&rng, 9); n > 0; n--)
				len += (size_t)sprintf(values + len, "%u=%s\n",
						       (unsigned int)rng_below(&rng, 9),
						       texts[rng_below(&rng, 18)]);
			cloudy_answer(&c, rng_below(&rng, 10) ? OK : ERR_TIMEOUT,
				      statuses[rng_below(&rng, 10)], values);
		}
	}
}

/* ---- documents as Amazon gives them ---- */

static void a_page_of_instances_is_read_and_so_is_each_form_of_a_refusal(void **state)
{
	(void)state;
	begin(config());
	cloudy_document(&c, 503, "Date: Sat, 21 Nov 2026 00:00:01 GMT", "answers/aws-busy.xml");
	assert_true(cloudy_wait(&c, 5 * SECOND));
	cloudy_document(&c, 200, "", "answers/aws-instances.xml");
	assert_true(cloudy_wait(&c, 3 * SECOND));
	assert_true(body_has("&NextToken=eyJ2IjoiMiIsImMiOiJ4L%2B8%3D"));
	cloudy_document(&c, 401, "Date: Sat, 21 Nov 2026 01:00:00 GMT", "answers/aws-refused.xml");
	assert_true(cloudy_logged(&c, "s slow: set it to the correct time (AuthFailure)"));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 7, 8081)));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 8, 8081)));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 9, 8081)));
	assert_false(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 0, 99, 8081)));
}

static void keys_are_read_from_each_of_their_forms(void **state)
{
	struct aws_config a = config_keyless();

	(void)state;
	begin(a);
	cloudy_answer(&c, OK, 200, "0=pass");
	cloudy_answer(&c, OK, 200, "0=witan");
	cloudy_document(&c, 200, "", "answers/aws-role-key.json");
	assert_string_equal(c.asked.access_key, "ASIAEXAMPLE");
	assert_string_equal(c.asked.secret_key, "secret/key+EXAMPLE");
	assert_non_null(strstr(c.asked.headers, "X-Amz-Security-Token: session+token/EXAMPLE=="));
	cloudy_close(&c);
	a.environment.role_arn = "arn:aws:iam::123456789012:role/witan";
	a.environment.web_identity_token_file = "/token";
	begin(a);
	cloudy_document(&c, 200, "", "answers/aws-identity.xml");
	assert_true(cloudy_wait(&c, 3 * SECOND));
	assert_string_equal(c.asked.access_key, "ASIAEXAMPLE");
	assert_string_equal(c.asked.secret_key, "secret/key+EXAMPLE");
	assert_non_null(strstr(c.asked.headers, "X-Amz-Security-Token: session+token/EXAMPLE=="));
}

static void tasks_are_read_with_their_region_and_cluster(void **state)
{
	(void)state;
	begin(config_task());
	cloudy_document(&c, 200, "", "answers/aws-task.json");
	cloudy_document(&c, 200, "", "answers/aws-role-key.json");
	assert_string_equal(c.asked.url, ECS);
	assert_true(body_has("\"cluster\":\"blue\""));
	cloudy_answer(&c, OK, 200, "0=arn:aws:ecs:eu-central-1:1:task/blue/0f\n1=more");
	assert_true(cloudy_wait(&c, 3 * SECOND));
	cloudy_document(&c, 200, "", "answers/aws-tasks.json");
	assert_true(cloudy_wait(&c, 3 * SECOND));
	cloudy_document(&c, 400, "", "answers/aws-refused.json");
	assert_true(cloudy_logged(&c, "the container's role lacks the permission ecs:ListTasks"));
	assert_true(world_given(&c.w, VIEW_ALL, addr_v4(10, 0, 2, 106, 8081)));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, done)
	const struct CMUnitTest tests[] = {
		TEST(an_instance_that_hears_no_answer_is_told_of_the_hop_limit),
		TEST(an_instance_without_a_role_is_told_so),
		TEST(region_and_key_come_from_the_instance_and_are_kept),
		TEST(a_key_is_renewed_before_its_end_and_the_old_one_does_until_then),
		TEST(half_a_key_and_a_zone_for_a_region_are_refused_unasked),
		TEST(a_web_identity_becomes_a_key_of_its_role),
		TEST(a_containers_pass_goes_to_no_stranger),
		TEST(each_refusal_names_what_to_mend),
		TEST(a_refused_key_of_a_role_is_asked_for_anew),
		TEST(a_page_that_was_throttled_is_asked_for_again),
		TEST(a_page_whose_mark_makes_no_sense_ends_the_round),
		TEST(schedulers_are_listed_first_by_their_tag_and_always_in_pages),
		TEST(each_partition_has_its_hosts),
		TEST(in_a_task_all_is_known_without_the_instance),
		TEST(a_task_without_a_role_or_with_a_poor_one_is_told_so),
		TEST(a_list_without_even_ourselves_is_no_good_answer),
		TEST(whatever_is_answered_the_next_question_comes),
		TEST(a_page_of_instances_is_read_and_so_is_each_form_of_a_refusal),
		TEST(keys_are_read_from_each_of_their_forms),
		TEST(tasks_are_read_with_their_region_and_cluster),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
