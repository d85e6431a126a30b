#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sched/shared/job/file/job_file.h"

static struct job_file f;
static char why[JOB_FILE_ERROR_MAX];

static enum err read_with(const char *text, const char *const *settings, uint32_t count, bool check)
{
	struct buffer b;
	struct job_file_options how = {
		.path = "a.job", .validate_only = check, .allow_secrets = true};
	enum err err;

	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(settings, count, &b), OK);
	how.settings = buffer_bytes(&b);
	memset(why, 0, sizeof(why));
	err = job_file_parse(bytes_str(text), &how, &f, why);
	buffer_fini(&b);
	return err;
}

static void refused(const char *text, const char *sentence)
{
	assert_int_equal(read_with(text, NULL, 0, false), ERR_USAGE);
	assert_string_equal(why, sentence);
}

static void taken(const char *text)
{
	enum err err = read_with(text, NULL, 0, false);

	assert_string_equal(why, "");
	assert_int_equal(err, OK);
}

/* The words apart by a |, for comparing. */
static const char *words(struct bytes packed)
{
	static char out[1024];
	struct unpack u;
	uint32_t n;

	out[0] = '\0';
	unpack_init(&u, packed);
	n = unpack_array(&u, 0);
	for (uint32_t i = 0; i < n; i++) {
		struct bytes w = unpack_text(&u, sizeof(out));
		size_t at = strlen(out);

		snprintf(out + at, sizeof(out) - at, "%s%.*s", i ? "|" : "", (int)w.len,
			 (const char *)w.data);
	}
	assert_int_equal(unpack_err(&u), OK);
	return out;
}

static void what_is_wrong_is_said_with_file_and_line(void **state)
{
	(void)state;
	refused("run = ls\n", "a.job:1: `run` is outside any section; start the file with [job]");
	refused("[job]\nrun = ls\ntimout = 3s\n",
		"a.job:3: unknown key `timout` under [job]: did you mean `timeout`?");
	refused("[jbo]\n", "a.job:1: unknown section [jbo]: did you mean [job]?");
	refused("[job]\nrun = ls\npriority = 101\n",
		"a.job:3: priority: expected a number from 0 to 100, not `101`");
	refused("[job]\nrun = ls\ntimeout = 3\n",
		"a.job:3: timeout: expected a duration like 500ms, 30s or 5m, not `3`");
	refused("[job]\nrun = ls\non_lost = restrat\n",
		"a.job:3: on_lost: unknown value `restrat`: did you mean `restart`?");
	refused("[job]\nrun = ls\nuser = a\n\nuser = b\n",
		"a.job:5: user is given twice, first in line 3");
	refused("[job]\nrun = ls\npause_before = yes\n",
		"a.job:3: `pause_before` does not belong under [job]");
	refused("[job]\n[step a]\nrun = ls\n[step a]\nrun = ls\n", "a.job:4: duplicate step a");
	refused("[job]\nrun = ls\n[job]\nrun = make\n",
		"a.job:3: duplicate [job] section, first in line 1");
	refused("[job]\n[step a]\n[step b]\nrun = ls\n", "a.job:4: step a has no `run`");
	refused("[job]\nname = x\n", "a.job:2: there is nothing to run: add `run = …` under [job], "
				     "or a [step NAME] section");
	refused("[job]\nrun = ls\n[step a]\nrun = ls\n",
		"a.job:2: run: not allowed under [job] when the job has steps");
	refused("[job]\nrun = ls\non = eu\n", "a.job:3: on: expected label=value, not `eu`");
	refused("[job]\nrun = ls\ncpu = much\n",
		"a.job:3: cpu: expected a number of cores like 2 or 0.5, not `much`");
	refused("[job]\nrun = ls\nmemory = much\n",
		"a.job:3: memory: expected a size like 512M or 2G, not `much`");
	refused("[job]\nrun = ls\ndirectory = here\n",
		"a.job: the directory is not an absolute path");
	refused("[step a]\nrun = ls\nbeside = yes\n", "a.job: the first step cannot have `beside`");
}

static void what_only_a_shell_could_do_is_refused_and_not_passed_on(void **state)
{
	(void)state;
	refused("[job]\nrun = make | tee log\n",
		"a.job:2: run: `|` is shell syntax: quote it, or set shell = yes");
	refused("[job]\nrun = rm *.o\n",
		"a.job:2: run: `*` is shell syntax: quote it, or set shell = yes");
	refused("[job]\nrun = make # all\n",
		"a.job:2: run: `#` is shell syntax: quote it, or set shell = yes");
	refused("[job]\nrun = echo $HOME\n",
		"a.job:2: run: `$` must start a parameter, as in ${name}; set shell = yes to use "
		"environment variables, or write '$' for a literal $");
	refused("[job]\nrun = echo 'a\n", "a.job:2: run: a quote is not closed: '");
	refused("[job]\nrun = cd x\nrun = make\n",
		"a.job:2: run is given twice: a script of several lines needs shell = yes");
}

static void a_command_is_split_as_a_shell_would(void **state)
{
	(void)state;
	taken("[job]\nrun = find . -name '*.o' \"a  b\" c\\ d '' e'f'\"g\" \"\\\"\\x\" {} \\;\n");
	assert_string_equal(words(f.submit.spec.command),
			    "find|.|-name|*.o|a  b|c d||efg|\"\\x|{}|;");
	assert_false(job_spec_has_extensions(&f.submit.spec));
	job_file_fini(&f);
}

static void a_parameter_is_one_word_whatever_is_in_it(void **state)
{
	static const char *const evil[] = {"db=a b'; rm -rf / $(id) `id` ${db}"};

	(void)state;
	assert_int_equal(read_with("[job]\nrun = dump --file=${db}.sql \"${db}\" '${db}'\nname = "
				   "x\n[parameter db]\n",
				   evil, 1, false),
			 OK);
	assert_string_equal(words(f.submit.spec.command),
			    "dump|--file=a b'; rm -rf / $(id) `id` ${db}.sql|a b'; rm -rf / $(id) "
			    "`id` ${db}|${db}");
	assert_string_equal(words(f.submit.spec.env), "db=a b'; rm -rf / $(id) `id` ${db}");
	job_file_fini(&f);
}

static void a_script_gets_its_parameters_as_environment_only(void **state)
{
	static const char *const evil[] = {"db=$(id)"};

	(void)state;
	assert_int_equal(read_with("[job]\nshell = yes\nrun = cd /srv ; make\nrun = echo \"${db}\" "
				   "$HOME # all\n[parameter db]\n",
				   evil, 1, false),
			 OK);
	assert_string_equal(words(f.submit.spec.command),
			    "/bin/sh|-euc|cd /srv ; make\necho \"${db}\" $HOME # all");
	assert_string_equal(words(f.submit.spec.env), "db=$(id)");
	job_file_fini(&f);
}

static void settings_are_held_against_what_is_declared(void **state)
{
	static const char text[] =
		"[job]\nrun = dump ${db}\n[parameter db]\nhelp = which\nallowed = "
		"a, b\n[parameter n]\ntype = number\ndefault = 3\n";
	static const struct {
		const char *set, *why;
	} wrong[] = {
		{"db=c", "a.job: db must be one of a, b, not `c`"},
		{"bd=a", "a.job: unknown parameter `bd`: did you mean `db`?"},
		{"n=x", "a.job: n must be a number, not `x`"},
		{"db", "a.job: `db` is not name=value"},
		{"n=4", "a.job: db must be set (which): --set db=…"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		assert_int_equal(read_with(text, &wrong[i].set, 1, false), ERR_USAGE);
		assert_string_equal(why, wrong[i].why);
	}
	assert_int_equal(read_with(text, NULL, 0, true), OK);
	assert_string_equal(words(f.submit.spec.command), "dump|a");
	job_file_fini(&f);
	refused("[job]\nrun = ls\n[parameter PATH]\n",
		"a.job:3: a parameter name must be at most 32 lower-case letters, digits and _, "
		"starting with a letter, not `PATH`");
	refused("[job]\nrun = ls\n[parameter n]\ntype = number\ndefault = x\n",
		"a.job:5: default: n must be a number, not `x`");
}

static void allowed_values_ignore_surrounding_blanks(void **state)
{
	static const char text[] = "[job]\nrun = ls\n[parameter db]\nallowed = a ,\tb,\u00a0c d\n";
	static const char *const settings[] = {"db=a", "db=b", "db=c d"};

	(void)state;
	for (size_t i = 0; i < sizeof(settings) / sizeof(*settings); i++) {
		assert_int_equal(read_with(text, &settings[i], 1, false), OK);
		job_file_fini(&f);
	}
}

static void steps_take_over_what_the_job_says_for_all(void **state)
{
	struct job_step s;

	(void)state;
	taken("[job]\nretries = 2\nbackoff = 1s\n[step a]\nrun = a\n[step b]\nrun = b\nretries = "
	      "0\non = x=y\ntimeout = 3s\n");
	assert_int_equal(job_spec_step_count(&f.submit.spec), 2);
	s = job_spec_step(&f.submit.spec, 0);
	assert_string_equal(s.name, "a");
	assert_int_equal(s.retries, 2);
	assert_int_equal(s.backoff_ms, 1000);
	s = job_spec_step(&f.submit.spec, 1);
	assert_int_equal(s.retries, 0);
	assert_int_equal(s.timeout_ms, 3000);
	assert_string_equal(words(s.constraints), "x=y");
	job_file_fini(&f);
}

static void bounds_are_written_as_their_flags_are(void **state)
{
	(void)state;
	taken("[job]\nrun = ls\nmemory = 512M\ncpu = 1.25\n");
	assert_int_equal(f.submit.spec.exec_options.limits.memory, 512u << 20);
	assert_int_equal(f.submit.spec.exec_options.limits.cpu_percent, 125);
	job_file_fini(&f);
}

static void secrets_are_named_for_who_hands_the_job_in(void **state)
{
	const char text[] = "[job]\nrun = true\nsecret = DB=db.password\nsecret = KEY=/etc/key\n";
	struct job_file_options kept = {.path = "nightly"};

	(void)state;
	taken(text);
	assert_int_equal(f.secret_count, 2);
	assert_string_equal((char *)f.secrets.data, "DB=db.password");
	assert_string_equal((char *)f.secrets.data + 15, "KEY=/etc/key");
	job_file_fini(&f);
	assert_int_equal(job_file_parse(bytes_str(text), &kept, &f, why), ERR_USAGE);
	assert_non_null(
		strstr(why, "nightly:3: secret: not allowed in a service or calendar entry"));
	refused("[job]\nrun = true\nsecret = A=x\nsecret = A=y\n", "a.job:4: duplicate secret A");
	refused("[job]\nrun = true\nsecret = A=-\n",
		"a.job:3: secret: expected NAME=FILE, with only letters, digits and _ in NAME, not "
		"`A=-`");
	refused("[job]\nrun = true\nsecret = 1A=x\n",
		"a.job:3: secret: expected NAME=FILE, with only letters, digits and _ in NAME, not "
		"`1A=x`");
}

static void the_examples_are_good(void **state)
{
	glob_t found;

	(void)state;
	assert_int_equal(glob("conf/examples/jobs/*.job", 0, NULL, &found), 0);
	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *text = calloc(1, JOB_TEXT_MAX);
		FILE *file = fopen(found.gl_pathv[i], "r");

		assert_non_null(text);
		assert_non_null(file);
		assert_true(fread(text, 1, JOB_TEXT_MAX - 1, file) > 0);
		(void)fclose(file);
		assert_int_equal(read_with(text, NULL, 0, true), OK);
		assert_string_equal(why, "");
		job_file_fini(&f);
		free(text);
	}
	assert_true(found.gl_pathc >= 4);
	globfree(&found);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(allowed_values_ignore_surrounding_blanks),
		cmocka_unit_test(what_is_wrong_is_said_with_file_and_line),
		cmocka_unit_test(what_only_a_shell_could_do_is_refused_and_not_passed_on),
		cmocka_unit_test(a_command_is_split_as_a_shell_would),
		cmocka_unit_test(a_parameter_is_one_word_whatever_is_in_it),
		cmocka_unit_test(a_script_gets_its_parameters_as_environment_only),
		cmocka_unit_test(settings_are_held_against_what_is_declared),
		cmocka_unit_test(steps_take_over_what_the_job_says_for_all),
		cmocka_unit_test(bounds_are_written_as_their_flags_are),
		cmocka_unit_test(secrets_are_named_for_who_hands_the_job_in),
		cmocka_unit_test(the_examples_are_good),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
