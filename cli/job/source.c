#include "cli/job/source.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/files.h"
#include "cli/job/idempotency_key.h"
#include "cli/job/limit_flags.h"
#include "core/proto/rpc.h"
#include "sched/job/job_file.h"
#include "sched/job/service.h"

static const char service_mark[] = "service:", file_end[] = ".job";

bool wanted_word(struct wanted *w, const char *word)
{
	size_t len = strlen(word), end = strlen(file_end);

	if (!strncmp(word, service_mark, strlen(service_mark)))
		w->service = word + strlen(service_mark);
	else if (!strcmp(word, "-") || (len > end && !strcmp(word + len - end, file_end)))
		w->file = word;
	else
		return false;
	return true;
}

static const char *shown(const struct wanted *w)
{
	return strcmp(w->file, "-") != 0 ? w->file : "standard input";
}

static int read_text(const struct wanted *w, struct buffer *out)
{
	enum err err = file_read(strcmp(w->file, "-") != 0 ? w->file : "/dev/stdin", out);

	if (err == ERR_TOO_BIG)
		return fail(EXIT_USAGE, "%s is longer than %zu KiB", shown(w), out->limit >> 10);
	if (err == OK && out->len == 0)
		return fail(EXIT_USAGE, "%s is empty: a job file is wanted", shown(w));
	return err == OK ? EXIT_GOOD : fail(EXIT_USAGE, "%s: %s", shown(w), err_text(err));
}

/* Between single quotes a word means itself, and a quote stands outside of them. */
static enum err put_word(const char *word, struct buffer *out)
{
	enum err err = buffer_add(out, BYTES(" '"));

	for (; err == OK && *word; word++)
		err = buffer_add(out, *word == '\'' ? BYTES("'\\''") : bytes_of(word, 1));
	return err == OK ? buffer_add(out, BYTES("'")) : err;
}

/* A job file that runs it. */
static int write_text(const struct wanted *w, struct buffer *out)
{
	enum err err = buffer_add(out, BYTES("[job]\nrun ="));

	for (int i = 0; err == OK && i < w->words; i++) {
		if (strpbrk(w->command[i], "\r\n"))
			return fail(EXIT_USAGE, "a word of the command has more than one line: put "
						"it into a script, or a job file");
		err = put_word(w->command[i], out);
	}
	if (err == OK)
		err = buffer_add(out, BYTES("\n"));
	return err == OK ? EXIT_GOOD
			 : fail(EXIT_USAGE, "the command is longer than %zu KiB", out->limit >> 10);
}

int wanted_text(const struct wanted *w, struct buffer *out)
{
	const struct job_reading how = {.path = w->command ? "the command" : shown(w),
					.check = true};
	char why[JOB_FILE_WHY_MAX];
	struct job_file f;
	int code = w->command ? write_text(w, out) : read_text(w, out);

	if (code != EXIT_GOOD)
		return code;
	if (job_file_read(buffer_bytes(out), &how, &f, why) != OK)
		return fail(EXIT_USAGE, "%s", why);
	job_file_fini(&f);
	return EXIT_GOOD;
}

/* A job without a name is called as its file. */
static void name_by_file(const struct wanted *w, struct task *task)
{
	const char *slash = strrchr(w->file, '/');
	const char *name = slash ? slash + 1 : w->file;
	size_t len = strcspn(name, ".");

	if (task->name[0] || !strcmp(w->file, "-") || len >= sizeof(task->name))
		return;
	memcpy(task->name, name, len);
}

/* Reads the file, with what was set; `f` borrows from `text` and `settings`. */
static int read_file(const struct wanted *w, bool check, struct buffer *text,
		     struct buffer *settings, struct job_file *f)
{
	struct job_reading how = {.path = shown(w), .check = check, .hands_in = true};
	char why[JOB_FILE_WHY_MAX];
	int code = read_text(w, text);

	if (code != EXIT_GOOD)
		return code;
	if (texts_put(w->set, w->set_count, settings) != OK)
		return fail(EXIT_USAGE, "what is set is longer than %u KiB", JOB_TEXT_MAX >> 10);
	how.settings = buffer_bytes(settings);
	if (job_file_read(buffer_bytes(text), &how, f, why) != OK)
		return fail(EXIT_USAGE, "%s", why);
	return EXIT_GOOD;
}

/* What the file names, read; a path that is not absolute begins where the file lies. */
static int read_secrets(const struct wanted *w, const struct job_file *f, struct secrets *out)
{
	const char *slash = strrchr(w->file, '/'), *one = (const char *)f->secrets.at;
	char text[PATH_MAX + NAME_MAX_LEN + 2];
	int code = EXIT_GOOD;

	for (uint32_t i = 0; i < f->secret_count && code == EXIT_GOOD; i++) {
		const char *path = strchr(one, '=') + 1;
		int name = (int)(path - one),
		    in = *path != '/' && slash ? (int)(slash - w->file + 1) : 0;

		if (snprintf(text, sizeof(text), "%.*s%.*s%s", name, one, in, w->file, path) >=
		    (int)sizeof(text))
			return fail(EXIT_USAGE, "%s: a secret's path is too long", shown(w));
		code = add_secret(out, text);
		one = path + strlen(path) + 1;
	}
	return code;
}

/* The job with its secrets, as the arguments of SUBMIT. */
static int pack(const struct wanted *w, struct job_file *f, struct buffer *out)
{
	struct secrets secrets = {.count = 0};
	struct buffer packed;
	int code = read_secrets(w, f, &secrets);

	buffer_init(&packed, JOB_TEXT_MAX);
	if (code == EXIT_GOOD && secrets_put(&secrets, &packed) == OK)
		f->submit.task.terms.secrets = buffer_bytes(&packed);
	else if (code == EXIT_GOOD)
		code = fail(EXIT_USAGE, "the secrets are longer than %u KiB", JOB_TEXT_MAX >> 10);
	if (code == EXIT_GOOD && submit_put(&f->submit, out) != OK)
		code = fail(EXIT_USAGE, "the job is longer than %u KiB", JOB_TEXT_MAX >> 10);
	f->submit.task.terms.secrets = (struct bytes){0};
	buffer_fini(&packed);
	secrets_wipe(&secrets);
	return code;
}

int wanted_submit(const struct wanted *w, char key[JOB_KEY_MAX + 1], struct buffer *out)
{
	struct buffer text, settings;
	struct job_file f;
	int code;

	buffer_init(&text, JOB_TEXT_MAX);
	buffer_init(&settings, JOB_TEXT_MAX);
	code = read_file(w, false, &text, &settings, &f);
	if (code == EXIT_GOOD) {
		if (key[0])
			memcpy(f.submit.key, key, strlen(key) + 1);
		else if (!f.submit.key[0])
			key_fresh(f.submit.key);
		memcpy(key, f.submit.key, sizeof(f.submit.key));
		if (w->not_before_us)
			f.submit.task.not_before_us = w->not_before_us;
		if (w->after.len > 0)
			f.submit.task.after = w->after;
		name_by_file(w, &f.submit.task);
		code = pack(w, &f, out);
		job_file_fini(&f);
	}
	buffer_fini(&text);
	buffer_fini(&settings);
	return code;
}

int wanted_service(const struct wanted *w, const char *key, struct buffer *out)
{
	struct service_submit s = {.not_before_us = w->not_before_us};
	struct buffer settings;
	int code = EXIT_GOOD;

	if (w->after.len > 0)
		return fail(EXIT_USAGE, "a service says itself whom it waits for: after = ${job}");
	if (!service_is_name(w->service))
		return fail(EXIT_USAGE, "`%s` is no service's name", w->service);
	memcpy(s.name, w->service, strlen(w->service) + 1);
	memcpy(s.key, key, strlen(key) + 1);
	buffer_init(&settings, JOB_TEXT_MAX);
	if (texts_put(w->set, w->set_count, &settings) != OK)
		code = fail(EXIT_USAGE, "what is set is longer than %u KiB", JOB_TEXT_MAX >> 10);
	s.settings = buffer_bytes(&settings);
	if (code == EXIT_GOOD && service_submit_put(&s, out) != OK)
		code = fail(EXIT_USAGE, "what is set is longer than %u KiB", JOB_TEXT_MAX >> 10);
	buffer_fini(&settings);
	return code;
}

int wanted_check(const struct wanted *w)
{
	struct buffer text, settings;
	struct job_file f;
	int code;

	buffer_init(&text, JOB_TEXT_MAX);
	buffer_init(&settings, JOB_TEXT_MAX);
	code = read_file(w, true, &text, &settings, &f);
	if (code == EXIT_GOOD) {
		printf("%s is good: steps=%u parameters=%u\n", shown(w), task_steps(&f.submit.task),
		       f.parameters.count);
		job_file_fini(&f);
	}
	buffer_fini(&text);
	buffer_fini(&settings);
	return code;
}
