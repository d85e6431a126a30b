/* What the lines of a job file come to: commands, steps, the environment. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/job/job_file_internal.h"

/* -e: a script ends at the first command that fails, so that no failure is passed over; -u: and at a misspelt parameter. */
static enum err command_make(struct reading *r, struct draft *s)
{
	char why[PARAMETER_WHY_MAX];

	r->at = s->run_line;
	if (s->shell) {
		char *script = strndup((const char *)s->run.at, s->run.len);
		const char *argv[] = {"/bin/sh", "-euc", script};
		enum err err;

		must(script);
		err = texts_put(argv, 3, &s->command);
		free(script);
		return err == OK ? OK
				 : reading_refuse(r, "run: longer than %u KiB", JOB_TEXT_MAX >> 10);
	}
	if (memchr(s->run.at, '\n', s->run.len))
		return reading_refuse(
			r, "run is given twice: a script of several lines wants shell = yes");
	if (parameters_words(&r->out->parameters, buffer_bytes(&s->run), &s->command, why) != OK)
		return reading_refuse(r, "run: %s", why);
	return OK;
}

/* Texts that stand one behind the other, each with its NUL. */
static enum err labels_put(struct reading *r, const struct buffer *texts, struct buffer *out)
{
	const char *one[ARGV_MAX];
	uint32_t count = 0;

	for (size_t i = 0; i < texts->len; i += strlen((const char *)texts->at + i) + 1) {
		if (count == ARGV_MAX)
			return reading_refuse(r, "on: more than %u labels", ARGV_MAX);
		one[count++] = (const char *)texts->at + i;
	}
	if (count > 0 && texts_put(one, count, out) != OK)
		return reading_refuse(r, "on: too long");
	return OK;
}

static enum err step_end(struct reading *r, struct draft *s, struct buffer *on)
{
	enum err err;

	if (!s->run_line)
		return reading_refuse(r, "step %s has no `run`", s->step.name);
	if (!s->has_retries)
		s->step.retries = r->draft[0].step.retries;
	if (!s->has_backoff)
		s->step.backoff_ms = r->draft[0].step.backoff_ms;
	err = command_make(r, s);
	if (err == OK)
		err = labels_put(r, &s->on, on);
	s->step.command = buffer_bytes(&s->command);
	s->step.on = buffer_bytes(on);
	return err;
}

/* Steps, or one step for a command that wants what only steps have. */
static enum err steps_make(struct reading *r)
{
	uint32_t first = r->drafts > 1 ? 1 : 0, count = r->drafts - first;
	struct step *step = calloc(count, sizeof(*step));
	struct buffer *on = calloc(count, sizeof(*on));
	enum err err = OK;

	must(step && on);
	for (uint32_t i = 0; i < count; i++)
		buffer_init(&on[i], JOB_TEXT_MAX);
	for (uint32_t i = 0; i < count && err == OK; i++) {
		err = step_end(r, &r->draft[first + i], &on[i]);
		step[i] = r->draft[first + i].step;
	}
	r->at = 0;
	if (err == OK && steps_put(step, count, &r->out->steps) != OK)
		err = reading_refuse(r, "the steps are longer than %u KiB", JOB_TEXT_MAX >> 10);
	for (uint32_t i = 0; i < count; i++)
		buffer_fini(&on[i]);
	free(on);
	free(step);
	return err;
}

static enum err work_make(struct reading *r)
{
	struct draft *own = &r->draft[0];
	struct task *j = &r->out->submit.task;
	enum err err;

	if (own->run_line && r->drafts > 1) {
		r->at = own->run_line;
		return reading_refuse(
			r, "run: a job has a command of its own, or steps, and not both");
	}
	if (!own->run_line && r->drafts == 1)
		return reading_refuse(
			r, "there is nothing to run: `run = …` under [job], or a [step NAME]");
	if (r->drafts > 1 || own->step.retries) {
		err = steps_make(r);
		j->steps = buffer_bytes(&r->out->steps);
		return err;
	}
	err = command_make(r, own);
	if (err == OK && buffer_add(&r->out->command, buffer_bytes(&own->command)) != OK)
		err = reading_refuse(r, "run: longer than %u KiB", JOB_TEXT_MAX >> 10);
	j->command = buffer_bytes(&r->out->command);
	return err;
}

static enum err environment_make(struct reading *r)
{
	const struct parameters *ps = &r->out->parameters;
	enum err err = OK;

	for (uint32_t i = 0; i < ps->count && err == OK; i++) {
		buffer_clear(&r->value);
		if (buffer_add(&r->value, bytes_str(ps->at[i].name)) != OK ||
		    buffer_add(&r->value, BYTES("=")) != OK ||
		    buffer_add(&r->value, ps->at[i].value) != OK ||
		    buffer_add(&r->value, bytes_of("", 1)) != OK)
			return reading_refuse(r, "%s is too long", ps->at[i].name);
		err = reading_env(r, (const char *)r->value.at);
	}
	if (err == OK && r->how->env)
		err = reading_env(r, r->how->env);
	if (err == OK && r->env_count && texts_put(r->env, r->env_count, &r->out->env) != OK)
		err = reading_refuse(r, "the environment is longer than %u KiB",
				     JOB_TEXT_MAX >> 10);
	r->out->submit.task.env = buffer_bytes(&r->out->env);
	return err;
}

enum err reading_make(struct reading *r)
{
	struct task *j = &r->out->submit.task;
	struct buffer packed;
	const char *wrong;
	enum err err = work_make(r);

	r->at = 0;
	if (err == OK)
		err = environment_make(r);
	if (err == OK)
		err = labels_put(r, &r->on, &r->out->on);
	if (err == OK && after_put(r->after, r->afters, &r->out->after) != OK)
		err = reading_refuse(r, "after: too long");
	if (err != OK)
		return err;
	j->after = buffer_bytes(&r->out->after);
	j->on = buffer_bytes(&r->out->on);
	wrong = j->array.parallel && !j->array.step ? "max_parallel is for an array"
						    : task_check(j);
	buffer_init(&packed, JOB_TEXT_MAX);
	if (!wrong && submit_put(&r->out->submit, &packed) != OK)
		wrong = "the job is longer than 64 KiB";
	buffer_fini(&packed);
	if (!wrong)
		return OK;
	(void)snprintf(r->why, JOB_FILE_WHY_MAX, "%.200s: %s", r->how->path, wrong);
	return ERR_USAGE;
}
