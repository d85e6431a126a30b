/* Formats the attribute table as Markdown. */
#include "cli/format/attribute_reference.h"

#include <inttypes.h>
#include <string.h>

#include "cli/format/help.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/job/spec/attribute.h"

/* NULL if the attribute has no flag. */
static const struct command_option *find_flag(const struct command *run,
					      const struct job_attribute *a)
{
	const struct attribute_text flag = job_attribute_flag(a);
	const struct command_option *option;

	for (size_t i = 0; (option = command_option_at(run, i)); i++)
		if (!strcmp(option->name, flag.s))
			return option;
	must(!flag.s[0]);
	return NULL;
}

static void print_name(const char *object, const char *name, FILE *out)
{
	if (name[0])
		fprintf(out, "`%s%s%s` ", object ? object : "", object ? "." : "", name);
	fputs("| ", out);
}

/* Limits that only reflect the width of the member are left out. */
static void print_limit(const struct job_attribute *a, FILE *out)
{
	if (a->type == ATTRIBUTE_TEXT)
		fprintf(out, "%" PRIu64 " bytes ", a->max);
	else if (a->unit == UNIT_BYTES && a->min > 1)
		fprintf(out, "At least %s ", text_size(a->min).s);
	else if (a->unit == UNIT_MS && a->max < UINT32_MAX)
		fprintf(out, "%s ", text_duration(a->max * 1000).s);
	else if (a->type == ATTRIBUTE_NUMBER && !a->choices && a->max < UINT32_MAX)
		fprintf(out, "%" PRIu64 " ", a->max);
	if (a->stored_max)
		fprintf(out, "%u in a service or calendar entry ",
			a->stored_max / (a->unit == UNIT_CPU_PERCENT ? 100 : 1));
	fputs("| ", out);
}

void attribute_reference_print(const struct command_topic *topics, FILE *out)
{
	static const char *const scopes[] = {
		[OF_JOB] = "", [OF_STEP] = "In a step only. ", [OF_EACH_STEP] = "Also in a step. "};

	fputs("\n| Flag | Job file | API | Limit | Meaning |\n|---|---|---|---|---|\n", out);
	for (const struct job_attribute *a = job_attributes; a->name; a++) {
		const struct command_option *flag = find_flag(command_find(topics, "run"), a);

		if (!flag && !a->help)
			continue;
		fputs("| ", out);
		print_name(NULL, flag ? help_option_label(flag).s : "", out);
		print_name(NULL, job_attribute_key(a), out);
		print_name(a->api_object, job_attribute_api_name(a), out);
		print_limit(a, out);
		fprintf(out, "%s%s |\n", scopes[a->scope],
			flag ? help_option_text(flag).s : a->help);
	}
	fputs("\n", out);
}
