/* Flags, job files and API requests give the same job, or all refuse it, at every boundary in the
 * attribute table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>

#include "cli/cmd/commands.h"
#include "cli/job/submit/submit_options.h"
#include "core/base/text.h"
#include "net/http/api/limits.h"
#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/spec/attribute.h"
#include "sched/shared/state/schema_version.h"
#include "test/unit/net/http/api/fake_exchange.h"

#define FLAGS_MAX (ARGV_MAX + 8u)
#define TEXT_SIZE 4200u

/* One job in all three forms. */
struct job_forms {
	char *flags[FLAGS_MAX];
	int flag_count; /* 0 if flags cannot express the job */
	struct buffer file;
	json_t *request;
};

static struct buffer encoded; /* the last job that was accepted */
static char file_error[JOB_FILE_ERROR_MAX];

static void add_flag(struct job_forms *job, const char *flag, const char *value)
{
	assert_true(asprintf(&job->flags[job->flag_count++], "%s%s%s", flag, value ? "=" : "",
			     value ? value : "") > 0);
}

static void add_text(struct job_forms *job, const char *text)
{
	assert_int_equal(buffer_append(&job->file, bytes_str(text)), OK);
}

static void add_key(struct job_forms *job, const char *key, const char *value)
{
	add_text(job, key);
	add_text(job, " = ");
	add_text(job, value);
	add_text(job, "\n");
}

/* It is an array, because some attributes need that. */
static void begin_job(struct job_forms *job)
{
	*job = (struct job_forms){.file.limit = JOB_SIZE_MAX};
	job->request = json_pack("{s:[s],s:{s:s},s:{}}", "command", "true", "array", "indexes",
				 "1-5", "limits");
	add_flag(job, "--key=k", NULL);
	add_flag(job, "--array=1-5", NULL);
	add_text(job, "[job]\nkey = k\narray = 1-5\nrun = true\n");
}

static void begin_single_job(struct job_forms *job)
{
	*job = (struct job_forms){.file.limit = JOB_SIZE_MAX};
	job->request = json_pack("{s:[s]}", "command", "true");
	add_flag(job, "--key=k", NULL);
	add_text(job, "[job]\nkey = k\nrun = true\n");
}

/* Returns the request's second step, which is also the file's last section. */
static json_t *begin_job_with_steps(struct job_forms *job)
{
	*job = (struct job_forms){.file.limit = JOB_SIZE_MAX};
	job->request = json_pack("{s:[{s:s,s:[s]},{s:s,s:[s]}]}", "steps", "name", "a", "command",
				 "true", "name", "b", "command", "true");
	add_text(job, "[job]\nkey = k\n[step a]\nrun = true\n[step b]\nrun = true\n");
	return json_array_get(json_object_get(job->request, "steps"), 1);
}

static void drop_flags(struct job_forms *job)
{
	while (job->flag_count > 0)
		free(job->flags[--job->flag_count]);
}

static void end_job(struct job_forms *job)
{
	drop_flags(job);
	buffer_fini(&job->file);
	json_decref(job->request);
}

/* --- the three inputs --- */

/* Leaves `encoded` empty if the file is refused. */
static void submit_file(const struct job_forms *job, bool is_stored)
{
	const struct job_file_options options = {.path = "file", .allow_secrets = !is_stored};
	struct job_file file;

	buffer_fini(&encoded);
	buffer_init(&encoded, JOB_SIZE_MAX);
	if (job_file_parse(buffer_bytes(&job->file), &options, &file, file_error) != OK)
		return;
	assert_int_equal(submit_request_encode(&file.submit, &encoded), OK);
	job_file_fini(&file);
}

static bool flags_agree(struct job_forms *job)
{
	struct submission submission = {0};
	struct command_line line;

	add_flag(job, "--", NULL);
	add_flag(job, "true", NULL);
	const bool accepted =
		options_parse(&submit_command, job->flag_count, job->flags, &line) == EXIT_OK &&
		submit_options_encode(&line, &submission) == EXIT_OK;
	const bool agrees =
		accepted ? bytes_equal(buffer_bytes(&submission.request), buffer_bytes(&encoded))
			 : encoded.len == 0;

	submission_fini(&submission);
	options_fini(&line);
	return agrees;
}

static bool api_agrees(const struct job_forms *job)
{
	char *body = json_dumps(job->request, 0), *request;
	struct fake f;

	assert_true(asprintf(&request, "POST /v1/jobs Idempotency-Key=k\n%s", body) > 0);
	fake_init(&f, bytes_str(request));
	const bool agrees = f.status == 0 ? bytes_equal(f.rpc.arguments, buffer_bytes(&encoded))
					  : f.status == 400 && encoded.len == 0;

	fake_fini(&f);
	free(request);
	free(body);
	return agrees;
}

/* Fails the test unless all inputs agree. Ends the job, and returns whether it was accepted. */
static bool submit(struct job_forms *job, const char *name, const char *value)
{
	submit_file(job, false);
	if (job->flag_count > 0 && !flags_agree(job))
		fail_msg("%s = %s: the flag differs from the job file", name, value);
	if (!api_agrees(job))
		fail_msg("%s = %s: the API differs from the job file", name, value);
	end_job(job);
	return encoded.len > 0;
}

/* --- scalars --- */

/* Takes the reference to `json`. */
static void describe(struct job_forms *job, const struct job_attribute *a, bool in_step,
		     const char *text, json_t *json)
{
	const struct attribute_text flag = job_attribute_flag(a);
	const bool is_always = !strcmp(a->name, "always");
	json_t *object;

	if (in_step) {
		object = begin_job_with_steps(job);
	} else if (!strcmp(a->name, "nodes") || !strcmp(a->name, "tasks_per_node") || is_always) {
		begin_single_job(job);
		object = job->request;
	} else {
		begin_job(job);
		object =
			a->api_object ? json_object_get(job->request, a->api_object) : job->request;
	}
	if (is_always) {
		add_flag(job, "--name", "a");
		add_key(job, "name", "a");
		json_object_set_new(job->request, "name", json_string("a"));
	} else if (!in_step && strcmp(a->name, "retries") != 0) { /* or `backoff` is not stored */
		add_flag(job, "--retries", "2");
		add_key(job, "retries", "2");
		json_object_set_new(job->request, "retries", json_integer(2));
	}
	if (!strcmp(a->name, "entrypoint") || !strcmp(a->name, "workdir") ||
	    !strcmp(a->name, "image_user") || !strcmp(a->name, "pull")) {
		add_flag(job, "--image", "a");
		add_key(job, "image", "a");
		json_object_set_new(job->request, "image", json_string("a"));
	}
	if (!strcmp(a->name, "warn_before") || !strcmp(a->name, "warn_signal")) {
		add_flag(job, "--timeout", "5000000s");
		add_key(job, "timeout", "5000000s");
		json_object_set_new(job->request, "timeout_ms", json_integer(5000000000));
	}
	if (!strcmp(a->name, "warn_signal")) {
		add_flag(job, "--warn-before", "1s");
		add_key(job, "warn_before", "1s");
		json_object_set_new(job->request, "warn_before_ms", json_integer(1000));
	}
	if (!strcmp(a->name, "mail_user")) {
		add_flag(job, "--mail-type", "END");
		add_key(job, "mail_type", "END");
		json_object_set_new(job->request, "mail_type", json_string("END"));
	}
	add_key(job, job_attribute_key(a), text);
	json_object_set_new(object, job_attribute_api_name(a), json);
	if (flag.s[0] && !in_step)
		add_flag(job, flag.s, a->type == ATTRIBUTE_BOOL ? NULL : text);
	else
		drop_flags(job);
}

static struct job_spec accepted_spec(void)
{
	struct submit_request request;

	assert_int_equal(submit_request_decode(buffer_bytes(&encoded), &request), OK);
	return request.spec;
}

static void describe_number(struct job_forms *job, const struct job_attribute *a, bool in_step,
			    uint64_t number, char text[64])
{
	if (a->choices)
		snprintf(text, 64, "%s", number <= a->max ? a->choices[number] : "other");
	else if (a->unit == UNIT_WALL_US)
		snprintf(text, 64, "%s", text_time(number).s);
	else if (a->unit == UNIT_CPU_PERCENT)
		snprintf(text, 64, "%" PRIu64 "m", number * 10);
	else
		snprintf(text, 64, "%" PRIu64 "%s", number, a->unit == UNIT_MS ? "ms" : "");
	describe(job, a, in_step, text,
		 a->type == ATTRIBUTE_BOOL               ? json_true()
		 : a->choices || a->unit == UNIT_WALL_US ? json_string(text)
							 : json_integer((json_int_t)number));
}

static void check_number(const struct job_attribute *a, bool in_step, uint64_t number)
{
	struct job_forms job;
	char text[64];

	describe_number(&job, a, in_step, number, text);
	if (submit(&job, a->name, text) != (number >= a->min && number <= a->max))
		fail_msg("%s = %s: the inputs ignore the row's range", a->name, text);
	if (encoded.len == 0)
		return;
	const struct job_spec spec = accepted_spec();
	const struct job_step step = job_spec_step(&spec, in_step);

	assert_int_equal(job_attribute_get(a, a->scope == OF_JOB ? (const void *)&spec : &step),
			 number);
}

static void check_range(const struct job_attribute *a, bool in_step)
{
	if (a->type == ATTRIBUTE_BOOL) {
		check_number(a, in_step, true);
		return;
	}
	if (a->unit == UNIT_WALL_US) { /* --at refuses the past */
		check_number(a, in_step, UINT64_C(4102444800000000));
		return;
	}
	if (a->min > 0)
		check_number(a, in_step, a->min - 1);
	check_number(a, in_step, a->min);
	check_number(a, in_step, a->min + 1);
	/* JSON cannot carry larger integers exactly. */
	check_number(a, in_step, a->max < API_INTEGER_MAX ? a->max : API_INTEGER_MAX);
	if (a->max < API_INTEGER_MAX)
		check_number(a, in_step, a->max + 1);
	if (a->stored_max)
		check_number(a, in_step, a->stored_max + 1);
}

/* Paths must start with a slash and names must not, so try both. */
static bool accepts_length(const struct job_attribute *a, size_t len)
{
	bool accepted = false;

	for (const char *first = "a/"; *first; first++) {
		char text[TEXT_SIZE] = "";
		struct job_forms job;

		assert_true(len < sizeof(text));
		memset(text, 'a', len);
		text[0] = *first;
		describe(&job, a, false, text, json_string(text));
		if (!submit(&job, a->name, text))
			continue;
		const struct job_spec spec = accepted_spec();

		assert_string_equal(job_attribute_member(a, &spec), text);
		accepted = true;
	}
	return accepted;
}

static bool accepts_text(const struct job_attribute *a, const char *text)
{
	struct job_forms job;

	describe(&job, a, false, text, json_string(text));
	return submit(&job, a->name, text);
}

/* Unlike the other texts, it is a list of known words. */
static void check_mail_type(const struct job_attribute *a)
{
	char text[TEXT_SIZE] = "ALL";

	assert_true(accepts_text(a, "begin,FAIL"));
	assert_false(accepts_text(a, "FAILED"));
	assert_false(accepts_text(a, "END,,FAIL"));
	for (size_t len = strlen(text); len <= a->max; len = strlen(text)) {
		assert_true(accepts_text(a, text));
		snprintf(text + len, sizeof(text) - len, ",ALL");
	}
	assert_false(accepts_text(a, text));
}

static void inputs_agree_on_every_scalar_boundary(void **state)
{
	(void)state;
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		if (!job_attribute_is_scalar(a) || !job_attribute_key(a)[0])
			continue;
		if (!strcmp(a->name, "mail_type")) {
			check_mail_type(a);
			continue;
		}
		if (a->type == ATTRIBUTE_TEXT) {
			assert_true(accepts_length(a, 1));
			assert_true(accepts_length(a, a->max));
			assert_false(accepts_length(a, a->max + 1));
			continue;
		}
		if (a->scope != OF_STEP)
			check_range(a, false);
		if (a->scope != OF_JOB)
			check_range(a, true);
	}
}

static void stored_files_keep_the_limits_of_older_versions(void **state)
{
	static const char *const lines[][2] = {{"retries = 1000\n", "retries = 1001\n"},
					       {"cpu = 1024\n", "cpu = 1024.001\n"},
					       {"on = ab=\n", "on = a=\n"}};
	struct job_forms job;

	(void)state;
	for (size_t i = 0; i < sizeof(lines) / sizeof(*lines); i++)
		for (int is_new = 0; is_new <= 1; is_new++) {
			begin_job(&job);
			add_text(&job, lines[i][is_new]);
			submit_file(&job, false);
			assert_true(encoded.len > 0);
			submit_file(&job, true);
			assert_int_equal(encoded.len == 0, is_new);
			end_job(&job);
		}
}

/* --- attributes with their own code --- */

/* Give `count` items of the form NAME=1. */
static bool accepts_pairs(const char *attribute, uint32_t count)
{
	const struct job_attribute *a = job_attribute_named(attribute);
	const bool is_map = strcmp(attribute, "on") != 0;
	json_t *items = is_map ? json_object() : json_array();
	struct job_forms job;
	char name[16], pair[24];

	begin_job(&job);
	json_object_set_new(job.request, job_attribute_api_name(a), items);
	for (uint32_t i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "n%04u", i);
		snprintf(pair, sizeof(pair), "%s=1", name);
		add_flag(&job, job_attribute_flag(a).s, pair);
		if (a->type == ATTRIBUTE_RESOURCES) { /* the key cannot be repeated */
			add_text(&job, i == 0 ? "resources = " : ", ");
			add_text(&job, pair);
		} else {
			add_key(&job, job_attribute_key(a), pair);
		}
		if (is_map)
			json_object_set_new(items, name, json_string("1"));
		else
			json_array_append_new(items, json_string(pair));
	}
	return submit(&job, attribute, "a list");
}

static void inputs_agree_on_the_length_of_lists(void **state)
{
	(void)state;
	assert_true(accepts_pairs("on", ARGV_MAX));
	assert_false(accepts_pairs("on", ARGV_MAX + 1));
	assert_true(accepts_pairs("env", ARGV_MAX - ARRAY_ENV_COUNT));
	assert_false(accepts_pairs("env", ARGV_MAX - ARRAY_ENV_COUNT + 1));
	assert_true(accepts_pairs("resources", JOB_RESOURCES_MAX));
	assert_false(accepts_pairs("resources", JOB_RESOURCES_MAX + 1));
}

/* --- the table itself --- */

static void job_files_know_the_key_of_every_row(void **state)
{
	struct job_forms job;

	(void)state;
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		if (!job_attribute_key(a)[0] || a->scope == OF_STEP)
			continue;
		begin_job(&job);
		add_key(&job, job_attribute_key(a), "1");
		submit_file(&job, false);
		if (encoded.len == 0 && strstr(file_error, "unknown key"))
			fail_msg("%s", file_error);
		end_job(&job);
	}
}

static void tags_are_unique_and_gated(void **state)
{
	uint64_t used = 1u << 1 | 1u << 2; /* the command and the steps */

	(void)state;
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		if (a->type == ATTRIBUTE_NUMBER)
			assert_true(a->size == 8 || (a->size == 4 && a->max <= UINT32_MAX));
		if (a->tag == 0)
			continue;
		assert_true(a->tag < 64 && !(used >> a->tag & 1));
		assert_true(a->scope == OF_JOB);
		assert_true(a->since == 0 || a->since > SCHEMA_OLDEST);
		assert_true(a->since <= SCHEMA_LATEST);
		used |= UINT64_C(1) << a->tag;
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(inputs_agree_on_every_scalar_boundary),
		cmocka_unit_test(stored_files_keep_the_limits_of_older_versions),
		cmocka_unit_test(inputs_agree_on_the_length_of_lists),
		cmocka_unit_test(job_files_know_the_key_of_every_row),
		cmocka_unit_test(tags_are_unique_and_gated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
