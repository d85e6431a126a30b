/* Every row of the attribute table reaches the list that all views of a job are made from. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "sched/director/rpc/job_attributes.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/job/spec/attribute.h"

static char text[2048];

/* The value that the owner, or someone else, sees; "" if there is none. */
static const char *shown(const struct job *job, const char *name, bool is_for_owner)
{
	struct listing_cell pair;
	struct buffer scratch;
	struct bytes value;

	buffer_init(&scratch, FRAME_MAX);
	struct listing_cell list = job_attributes_cell(&scratch, job, is_for_owner);

	text[0] = '\0';
	while (listing_list_next(&list, &pair))
		if (bytes_equal(bytes_split(pair.text, '=', &value), bytes_str(name)))
			snprintf(text, sizeof(text), "%.*s", (int)value.len,
				 (const char *)value.data);
	buffer_fini(&scratch);
	return text;
}

static const char *shown_for_step(const struct job_step *step, const char *name)
{
	struct buffer steps, scratch;
	struct bytes value;

	buffer_init(&steps, FRAME_MAX);
	buffer_init(&scratch, FRAME_MAX);
	assert_int_equal(job_steps_encode(step, 1, &steps), OK);
	const struct job_spec spec = {.steps = buffer_bytes(&steps)};
	struct bytes pairs = job_attributes_step_cell(&scratch, &spec, 0).text;

	text[0] = '\0';
	while (pairs.len > 0)
		if (bytes_equal(bytes_split(bytes_split(pairs, ' ', &pairs), '=', &value),
				bytes_str(name)))
			snprintf(text, sizeof(text), "%.*s", (int)value.len,
				 (const char *)value.data);
	buffer_fini(&scratch);
	buffer_fini(&steps);
	return text;
}

static bool is_internal(const char *name)
{
	static const char *const names[] = {"optional_downloads", "terminal", "awaits_pulls",
					    "input_session", "input_withheld"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (strcmp(name, names[i]) == 0)
			return true;
	return false;
}

static void check_scalar(const struct job_attribute *a)
{
	struct job job = {0};
	struct job_step step = {.command = BYTES("\221\244true"), .retries = 1};
	void *owner = a->scope == OF_JOB ? (void *)&job.spec : &step;
	const uint64_t number = a->unit == UNIT_WALL_US ? UINT64_C(1900000000000000) : a->min + 1;
	struct attribute_text expected;
	uint64_t parsed;

	if (a->type == ATTRIBUTE_TEXT)
		strcpy(job_attribute_member(a, owner), "a=b");
	else
		job_attribute_set(a, owner, number);
	const char *value =
		a->scope == OF_JOB ? shown(&job, a->name, true) : shown_for_step(&step, a->name);

	if (is_internal(a->name))
		assert_string_equal(value, "");
	else if (a->type == ATTRIBUTE_TEXT)
		assert_string_equal(value, "a=b");
	else if (a->type == ATTRIBUTE_BOOL)
		assert_string_equal(value, "yes");
	else if (a->choices)
		assert_string_equal(value, a->choices[number]);
	else if (!job_attribute_parse(a, value, &parsed, &expected) || parsed != number)
		fail_msg("%s is shown as `%s`", a->name, value);
}

static void scalars_are_shown_as_a_job_file_takes_them(void **state)
{
	(void)state;
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		assert_string_equal(shown(&(struct job){0}, a->name, true), "");
		if (job_attribute_is_scalar(a))
			check_scalar(a);
	}
}

static struct job job_with_everything(void)
{
	struct job job = {.spec = {.env = BYTES("\222\243X=1\243Y=2"),
				   .constraints = BYTES("\221\243k=v"),
				   .dependencies = BYTES("\222\242n1\245ok:n2"),
				   .resources = "gpu=2",
				   .array = {.first = 1, .last = 3, .step = 1},
				   .lines.count = 3,
				   .layouts = {4, 1, 3, false},
				   .optional_downloads = 1,
				   .mail_user = "ann@example.org"}};

	job.spec.exec_options.secrets = BYTES("\222\243KEY\304\002pw");
	job.spec.exec_options.here = BYTES("\221\001");
	job.spec.inherited_env = BYTES("\221\243Z=3");
	job.spec.exec_options.image.mounts = BYTES("\221\245/a:/b");
	job.spec.exec_options.files = (struct job_files){.upload.size = 5,
							 .input.size = 6,
							 .download = BYTES("a\nb\nc\n"),
							 .inputs.text = BYTES("n3:out\n")};
	return job;
}

static void every_compound_attribute_is_shown(void **state)
{
	/* Those without a value have a listing of their own, or are part of another. */
	static const char *const expected[][2] = {{"command", ""},
						  {"steps", ""},
						  {"gpus", ""},
						  {"upload_id", ""},
						  {"env", "X Y"},
						  {"secret", "KEY"},
						  {"here", "yes"},
						  {"inherited_env", ""},
						  {"mount", "/a:/b"},
						  {"on", "k=v"},
						  {"resources", "gpu=2"},
						  {"upload", "5 bytes"},
						  {"stdin", "6 bytes"},
						  {"array", "1-3"},
						  {"each_line", "3 lines"},
						  {"each_row", ""},
						  {"each", ""},
						  {"row_files", ""},
						  {"download", "a b"},
						  {"download_optional", "c"},
						  {"input", "n3:out"},
						  {"after", "n1"},
						  {"after_ok", "n2"},
						  {"layouts", "4 processes on 1 to 3 nodes"},
						  {NULL, NULL}};
	const struct job job = job_with_everything();

	(void)state;
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		size_t i = 0;

		while (expected[i][0] && strcmp(expected[i][0], a->name) != 0)
			i++;
		if (expected[i][0])
			assert_string_equal(shown(&job, a->name, true), expected[i][1]);
		else if (!job_attribute_is_scalar(a))
			fail_msg("show `%s` in add_compound(), and add it to this test", a->name);
	}
}

static void a_table_is_shown_as_rows(void **state)
{
	struct job job = job_with_everything();

	(void)state;
	job.spec.columns = BYTES("\221\241a");
	assert_string_equal(shown(&job, "each_row", false), "3 rows");
	assert_string_equal(shown(&job, "each_line", false), "");
}

static void others_see_nothing_private(void **state)
{
	const struct job job = job_with_everything();

	(void)state;
	assert_string_equal(shown(&job, "env", false), "");
	assert_string_equal(shown(&job, "secret", false), "");
	assert_string_equal(shown(&job, "mail_user", false), "");
	assert_string_equal(shown(&job, "resources", false), "gpu=2");
}

static void a_long_list_is_shortened(void **state)
{
	static char paths[DOWNLOAD_TEXT_MAX];
	const struct job job = {.spec.exec_options.files.download = bytes_of(paths, sizeof(paths))};

	(void)state;
	memset(paths, 'x', sizeof(paths));
	assert_string_equal(shown(&job, "download", true) + 1023, "x…");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(scalars_are_shown_as_a_job_file_takes_them),
		cmocka_unit_test(every_compound_attribute_is_shown),
		cmocka_unit_test(a_table_is_shown_as_rows),
		cmocka_unit_test(others_see_nothing_private),
		cmocka_unit_test(a_long_list_is_shortened),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
