/* Job-file values that probably mean something else are reported, and keep their meaning. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "sched/shared/job/file/job_file.h"
#include "sched/shared/job/spec/attribute.h"

static bool contains(struct bytes text, const char *part)
{
	return text.len > 0 && memmem(text.data, text.len, part, strlen(part)) != NULL;
}

/* `lines` start at line 2. With an image, `run` is optional. */
static enum err try_parse(const char *lines, struct job_file *file, char error[JOB_FILE_ERROR_MAX])
{
	const struct job_file_options options = {.path = "a.job", .allow_secrets = true};
	static char text[500];

	snprintf(text, sizeof(text), "[job]\n%s\n%s[parameter version]\ndefault = 1 or 2\n", lines,
		 strchr(lines, '\n') ? "" : "image = debian\n");
	return job_file_parse(bytes_str(text), &options, file, error);
}

static void parse(const char *lines, struct job_file *file)
{
	char error[JOB_FILE_ERROR_MAX];

	if (try_parse(lines, file, error) != OK)
		fail_msg("%s: %s", lines, error);
}

static void doubtful_values_are_mistakes_unless_marked(void **state)
{
	static const char *const cases[][2] = {
		{"run = \"echo hi\"", "2: run: the quotes make the whole line"},
		{"run = 'make all'\nshell = yes", "2: run: the quotes make the whole line"},
		{"[step a]\nrun = \"make all\"", "3: run: the quotes make the whole line"},
		{"run = echo \u201chi there\u201d", "2: run: typographic quotes"},
		{"run = [\"echo\", \"hi\"]", "2: run: this is not read as a list"},
		{"run = A=1 make", "2: run: the first word is the name"},
		{"env = A=1, B=2", "2: env: this sets one variable"},
		{"env = A=1,B=2", "2: env: this sets one variable"},
		{"env = A=x y B=2", "2: env: this sets one variable"},
		{"env = A=1;B=2", "2: env: this sets one variable"},
		{"env = A=\"1\", B=\"2\"", "2: env: this sets one variable"},
		{"env = PATH=/opt/bin:$PATH", "2: env: `$NAME` is not replaced"},
		{"env = DATA=~/data", "2: env: `~` is not replaced"},
		{"name = release-$version", "2: name: `$name` is not replaced"},
		{"stdout_file = \"~/out\"", "2: stdout_file: `~` is not replaced"},
		{"download = a, b", "2: download: this is one path"},
		{"download = a b", "2: download: this is one path"},
		{"download = *.{c,h},Makefile", "2: download: this is one path"},
		{"download = \"a\", \"b\"", "2: download: this is one path"},
		{"download = [\"a\"]", "2: download: this is one path"},
		{"upload = src,Makefile", "2: upload: this is one path"},
		{"input = n1:a, n2:b", "2: input: this is one path"},
		{"mount = /a:/b,ro", "2: mount: this is one path"},
		{"secret = A=a, B=b", "2: secret: this is one path"},
		{"checkpoint = a, b", "2: checkpoint: this is one path"},
		{"entrypoint = /bin/sh -c", "2: entrypoint: this is the name of one program"},
		{"on = a=1 b=2", "2: on: this is one label"},
		{"on = a=1, b>=2", "2: on: a label is compared only"},
		{"on = zone=a|b", "2: on: a label is compared only"},
		{"array = 10", "2: array: a single number is one index"},
		{"array = 10%2", "2: array: a single number is one index"},
		{"run = cd src\nname = a", "2: run: `cd` is a shell's command"},
		{"run = echo {line}\neach_line = f", "2: run: `{line}` has a placeholder"},
		{"shell = yes\nrun = cat %a.txt\narray = 1-2",
		 "3: run: `cat %a.txt` has a placeholder"},
		{"each_line = f\n[step a]\nrun = echo {}", "4: run: `{}` has a placeholder"},
		{"download = {line}.out\neach_line = f\nrun = true",
		 "2: download: {line} is not replaced"},
		{"run = true\n[parameter p]\ndefault = v${version}",
		 "4: default: parameters are not"},
	};
	struct job_file file;
	char marked[200];

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *line = cases[i][0];

		parse(cases[i][0], &file);
		if (!strstr(file.mistake, cases[i][1]) || file.warnings.len > 0)
			fail_msg("%s: %s", cases[i][0], file.mistake);
		job_file_fini(&file);

		for (char number = '2'; number < cases[i][1][0]; number++)
			line = strchr(line, '\n') + 1;
		snprintf(marked, sizeof(marked), "%.*s  # as written\n  %s%s",
			 (int)(line - cases[i][0]), cases[i][0], line,
			 strchr(cases[i][0], '\n') ? "" : "\nimage = debian");
		parse(marked, &file);
		assert_string_equal(file.mistake, "");
		job_file_fini(&file);
	}
	parse("# as written\nenv = A=~/a\nenv = B=~/b\nrun = true", &file);
	assert_non_null(strstr(file.mistake, "4: env: "));
	job_file_fini(&file);
}

static void harmless_surprises_get_a_warning(void **state)
{
	struct job_file file;

	(void)state;
	parse("kill_after = 0s\n[step 2]\nrun = true\n[step b]\nrun = true", &file);
	assert_true(contains(buffer_bytes(&file.warnings), "2: kill_after: 0 means"));
	assert_true(
		contains(buffer_bytes(&file.warnings), "3: step: this name is also the number"));
	assert_string_equal(file.mistake, "");
	job_file_fini(&file);
}

/* These include what each message advises. */
static void intended_values_get_none(void **state)
{
	static const char *const cases[] = {
		"run = /opt/my\\ program",
		"run = \"echo\" \"hi there\"",
		"run = \"${version}\"",
		"run = echo \"a \u201cword\u201d\"",
		"run = [ -e file ]",
		"run = A=1 make $HOME\nrun = \"a b\"\nshell = yes",
		"env = GODEBUG=a=1,b=2",
		"env = JAVA_OPTS=-Xmx1g -Da=1",
		"env = HOSTS=a, b",
		"env = HASH=$argon2id$v=19$1",
		"name = release-${version} ~/x",
		"download = *.{c,h}",
		"download = ${version}",
		"download = \"a, b\" # one name",
		"secret = \"A=my file\"",
		"entrypoint = '/my program'",
		"on = a = \"1\", b!=two words",
		"array = 10-10",
		"array = 1",
		"run = echo a '|' b {line} {}\nname = {line}",
		"run = echo \\{line} \\{}\nshell = yes\neach_line = f",
		"kill_after = 1ms",
		"[step 1]\nrun = true\n[step 2024]\nrun = true",
	};
	struct job_file file;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		parse(cases[i], &file);
		if (file.warnings.len > 0 || file.mistake[0])
			fail_msg("%s: %s%.*s", cases[i], file.mistake,
				 BYTES_ARG(buffer_bytes(&file.warnings)));
		job_file_fini(&file);
	}
}

static void mistaken_values_keep_their_meaning(void **state)
{
	struct job_file file;

	(void)state;
	parse("run = \"echo hi\"\nenv = A=1, B=$HOME\ndownload = a, b\narray = 10", &file);
	assert_true(bytes_equal(file.submit.spec.command, BYTES("\x91\247echo hi")));
	assert_true(contains(file.submit.spec.env, "A=1, B=$HOME"));
	assert_true(contains(file.submit.spec.exec_options.files.download, "a, b"));
	assert_int_equal(job_array_count(&file.submit.spec.array), 1);
	job_file_fini(&file);
}

static void no_text_attribute_takes_a_variable_in_silence(void **state)
{
	char line[100], error[JOB_FILE_ERROR_MAX];
	uint32_t accepted = 0;
	struct job_file file;

	(void)state;
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		snprintf(line, sizeof(line), "%s = /home/$USER", job_attribute_key(a));
		if (try_parse(line, &file, error) != OK)
			continue;
		/* A shell runs the check, and does replace it. */
		assert_int_equal(contains(bytes_str(file.mistake), "`$NAME` is not replaced"),
				 a != job_attribute_named("check"));
		accepted++;
		job_file_fini(&file);
	}
	assert_true(accepted >= 5);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(doubtful_values_are_mistakes_unless_marked),
		cmocka_unit_test(harmless_surprises_get_a_warning),
		cmocka_unit_test(intended_values_get_none),
		cmocka_unit_test(mistaken_values_keep_their_meaning),
		cmocka_unit_test(no_text_attribute_takes_a_variable_in_silence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
