/* Flags, job files and API requests with lists give the bytes that they always gave. A submission
 * that is repeated with its idempotency key after an upgrade would otherwise be refused. Never
 * change a digest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sodium.h>
#include <stdio.h>

#include "cli/cmd/commands.h"
#include "cli/job/files/file_options.h"
#include "cli/job/submit/submit_options.h"
#include "sched/shared/job/file/job_file.h"
#include "test/unit/net/http/api/fake_exchange.h"

#define WORDS_MAX 32u

/* One job. A form is NULL if it cannot express the job. */
struct example {
	const char *digest; /* of the request */
	const char *flags;  /* separated by spaces */
	const char *file;   /* below [job] */
	const char *json;   /* with ' for " */
};

/* clang-format off */
static const struct example examples[] = {
	{"f7423aeb6133a2f0e129d37294a2a35e",
	 "-- true",
	 "run = true",
	 "{'command': ['true'], 'env': {}, 'constraints': [], 'mounts': [], 'after': []}"},
	/* The last variable takes the place of one that is replaced. */
	{"38f2452006d57acc4efc84a63e92674d",
	 "--env A=1 --env B=2 --env C=3 --env A=4 -- true",
	 "env = A=1\nenv = B=2\nenv = C=3\nenv = A=4\nrun = true",
	 NULL},
	/* Maps are sorted, and lists are not. */
	{"6f7fc8b63e87f8f4295910c494f2b992",
	 "--env A=1 --env B=2 --on z=1 --on a=2 -- true",
	 "env = A=1\nenv = B=2\non = z=1, a=2\nrun = true",
	 "{'command': ['true'], 'env': {'B': '2', 'A': '1'}, 'constraints': ['z=1', 'a=2']}"},
	{"aaf1e9439dccc54c13f4ac31cc8b47a4",
	 "--secret A=/dev/null --secret B=/proc/sys/kernel/ostype -- true",
	 NULL,
	 "{'command': ['true'], 'secrets': {'B': 'Linux\\n', 'A': ''}}"},
	{"2cc15610058b0b156990bffa2ba97dc9",
	 "--after 7f3a,21bc --after-ok 99 -- true",
	 "after = 7f3a, 21bc\nafter_ok = 99\nrun = true",
	 "{'command': ['true'], 'after_ok': ['99'], 'after': ['7f3a', '21bc']}"},
	{"6f7c1863877008301dc92e31172cc6c9",
	 "--after-ok 99 --after 7f3a -- true",
	 "after_ok = 99\nafter = 7f3a\nrun = true",
	 NULL},
	{"368db3da7d0419576ed98e9a4b3b5b8c",
	 "--retries 2 --backoff 3s -- echo a",
	 "retries = 2\nbackoff = 3s\nrun = echo a",
	 "{'command': ['echo', 'a'], 'retries': 2, 'backoff_ms': 3000}"},
	{"034694025656c3f8e2a622bc1960325f",
	 "--image a --mount /c:/d:ro --mount /a:/b --retries 1",
	 "image = a\nmount = /c:/d:ro\nmount = /a:/b\nretries = 1",
	 "{'image': 'a', 'mounts': ['/c:/d:ro', '/a:/b'], 'retries': 1}"},
	{"154c06fcf792459c4e892cd417f0535d",
	 "--array 1,3,7-9%2 --gpus 1 --resource licence=2 -- true",
	 "array = 1,3,7-9%2\ngpus = 1\nresources = licence=2\nrun = true",
	 "{'command': ['true'], 'array': {'indexes': '1,3,7-9%2'}, "
	 "'resources': {'gpu': 1, 'licence': 2}}"},
	{"97d9d8ac655c2116469da75ed4d05d41",
	 "--download out --download {a,b}.txt --input 7f3a --input 21bc:out -- true",
	 "download = out\ndownload = {a,b}.txt\ninput = 7f3a\ninput = 21bc:out\nrun = true",
	 "{'command': ['true'], 'download': ['out', '{a,b}.txt'], 'inputs': ['7f3a', '21bc:out']}"},
	{"ef507b32b5e6e1e284e532147f0a18fc",
	 NULL,
	 "retries = 1\n[step a]\nrun = true\non = z=1\n[step b]\nrun = false\nretries = 3",
	 "{'retries': 1, 'steps': [{'name': 'a', 'command': ['true'], 'constraints': ['z=1']}, "
	 "{'name': 'b', 'command': ['false'], 'retries': 3}]}"},
	/* Beside a job file, dependencies replace the file's, and inputs follow the file's. */
	{"2ff05466c5fe61a4494e9bc221dc07ad",
	 "--after 99 --input 7f3a --input 21bc --env A=1 -- true",
	 NULL,
	 "{'file': '[job]\\nafter = 11\\ninput = 7f3a\\nenv = A=1\\nrun = true', "
	 "'after': ['99'], 'inputs': ['21bc']}"},
};
/* clang-format on */

#define EXAMPLE_COUNT (sizeof(examples) / sizeof(*examples))

static void expect_digest(struct bytes request, const struct example *example, const char *form)
{
	uint8_t digest[crypto_generichash_BYTES_MIN];
	char text[2 * sizeof(digest) + 1];

	crypto_generichash(digest, sizeof(digest), request.data, request.len, NULL, 0);
	sodium_bin2hex(text, sizeof(text), digest, sizeof(digest));
	if (strcmp(text, example->digest) != 0)
		fail_msg("the request has the digest %s: %s", text, form);
}

static void check_flags(const struct example *example)
{
	char text[256], *argv[WORDS_MAX + 1] = {0};
	struct submission submission;
	struct command_line line;
	bool has_results;
	int argc = 0;

	snprintf(text, sizeof(text), "--key k %s", example->flags);
	for (char *word = strtok(text, " "); word; word = strtok(NULL, " "))
		argv[argc++] = word;
	assert_int_equal(options_parse(&submit_command, argc, argv, &line), EXIT_OK);
	assert_int_equal(submit_options_encode(&line, &submission), EXIT_OK);
	assert_int_equal(file_options_add_paths(&line, &submission.uploads, submission.method,
						&submission.request),
			 EXIT_OK);
	assert_int_equal(file_options_send(&line, &submission.uploads, NULL, &submission.line_file,
					   &submission.request, &has_results),
			 EXIT_OK);
	expect_digest(buffer_bytes(&submission.request), example, example->flags);
	submission_fini(&submission);
	options_fini(&line);
}

static void check_file(const struct example *example)
{
	const struct job_file_options options = {.path = "file"};
	AUTO_BUFFER request = BUFFER_INIT(JOB_SIZE_MAX);
	char text[256], error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	snprintf(text, sizeof(text), "[job]\nkey = k\n%s\n", example->file);
	if (job_file_parse(bytes_str(text), &options, &file, error) != OK)
		fail_msg("%s", error);
	assert_int_equal(submit_request_encode(&file.submit, &request), OK);
	expect_digest(buffer_bytes(&request), example, example->file);
	job_file_fini(&file);
}

static void check_json(const struct example *example)
{
	char text[256];
	struct fake f;

	snprintf(text, sizeof(text), "POST /v1/jobs Idempotency-Key=k\n%s", example->json);
	for (char *quote = strchr(text, '\''); quote; quote = strchr(quote, '\''))
		*quote = '"';
	fake_init(&f, bytes_str(text));
	assert_int_equal(f.status, 0);
	expect_digest(f.rpc.arguments, example, example->json);
	fake_fini(&f);
}

static void every_form_gives_the_recorded_request(void **state)
{
	(void)state;
	for (size_t i = 0; i < EXAMPLE_COUNT; i++) {
		if (examples[i].flags)
			check_flags(&examples[i]);
		if (examples[i].file)
			check_file(&examples[i]);
		if (examples[i].json)
			check_json(&examples[i]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_form_gives_the_recorded_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
