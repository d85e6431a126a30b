/* A printer for each element labels the lines. */
#include "cli/job/follow/unprinted_output.h"

#include <errno.h>
#include <glob.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/files/temporary_file.h"

#define DIRECTORY_FORMAT "%s/witan-output-%.8s-%s"

struct saver {
	const struct job_elements *array;
	FILE *files[STREAM_COUNT];
	struct printer printer;
	uint32_t position; /* of the printer's element */
	char label[16];
};

static void begin_element(struct saver *s, uint32_t position)
{
	uint32_t index = 0;

	printer_fini(&s->printer);
	printer_init(&s->printer, false, false);
	(void)!job_array_at(&s->array->range, position, &index);
	snprintf(s->label, sizeof(s->label), "%u: ", index);
	memcpy(s->printer.files, s->files, sizeof(s->files));
	s->printer.label = s->label;
	s->position = position;
}

static bool save_part(void *context, uint32_t position, uint32_t stream, struct bytes data)
{
	struct saver *s = context;

	if (!s->printer.label || position != s->position)
		begin_element(s, position);
	printer_write(&s->printer, stream, 0, data);
	return !s->printer.closed;
}

static FILE *create_file(const char *directory, const char *name)
{
	char path[PATH_MAX + sizeof("/stdout")];

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	return fopen(path, "wxe");
}

static bool save_in(const char *directory, struct ordered_output *o,
		    const struct job_elements *array)
{
	struct saver s = {.array = array,
			  .files = {[STREAM_OUT] = create_file(directory, "stdout"),
				    [STREAM_ERR] = create_file(directory, "stderr")}};

	printer_init(&s.printer, false, false);
	bool is_saved = s.files[STREAM_OUT] && s.files[STREAM_ERR] &&
			ordered_output_take_rest(o, save_part, &s);

	printer_fini(&s.printer);
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (s.files[i] && fclose(s.files[i]) != 0)
			is_saved = false;
	return is_saved;
}

static void report_directory(const char *directory)
{
	print_notice("the output that `witan run` had taken but not printed is in %s", directory);
}

void unprinted_output_save(struct ordered_output *o, const struct job_elements *array)
{
	char directory[PATH_MAX];

	if (!ordered_output_holds_any(o))
		return;
	/* The labels can exceed `ulimit -f`, and the command has yet to cancel its job. */
	void (*const previous)(int) = signal(SIGXFSZ, SIG_IGN);

	snprintf(directory, sizeof(directory), DIRECTORY_FORMAT, temporary_file_directory(),
		 id_text(array->job).s, "XXXXXX");
	if (mkdtemp(directory) && save_in(directory, o, array))
		report_directory(directory);
	else
		fail(EXIT_ERROR,
		     "cannot save all of the unprinted output in %s: %s; `witan logs %.8s` prints "
		     "what the cluster still has",
		     directory, strerror(errno), id_text(array->job).s);
	signal(SIGXFSZ, previous);
}

void unprinted_output_mention(struct id array)
{
	char pattern[PATH_MAX];
	struct stat st;
	glob_t found;

	snprintf(pattern, sizeof(pattern), DIRECTORY_FORMAT, temporary_file_directory(),
		 id_text(array).s, "*");
	if (glob(pattern, 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		if (lstat(found.gl_pathv[i], &st) == 0 && st.st_uid == geteuid())
			report_directory(found.gl_pathv[i]);
	globfree(&found);
}
