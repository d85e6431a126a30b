/* The parser of batch scripts. */
#include "cli/slurm/options/script.h"

#include <string.h>

#include "core/base/bytes_ops.h"

#define BLANKS " \t\r"

struct bytes slurm_script_normalize(struct bytes text)
{
	size_t len = 0;

	(void)bytes_strip_prefix(&text, BYTES("\xef\xbb\xbf"));
	const struct bytes first = bytes_before(text, '\n');

	if (first.len == 0 || first.data[first.len - 1] != '\r')
		return text;
	uint8_t *copy = slurm_allocate(text.len, 1);

	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] != '\r' || (i + 1 < text.len && text.data[i + 1] != '\n'))
			copy[len++] = text.data[i];
	return bytes_of(copy, len);
}

/* As in a shell, except that a backslash also escapes between single quotes. */
const char *slurm_script_split_directive(const char *line, struct words *out)
{
	char *end = slurm_allocate(strlen(line) + 1, 1);

	while (*(line += strspn(line, BLANKS)) && *line != '#') {
		char quote = 0;

		words_add(out, end);
		for (; *line && (quote || !strchr(BLANKS "#", *line)); line++) {
			if (*line == '\\' && line[1])
				*end++ = *++line;
			else if (*line == quote)
				quote = 0;
			else if (!quote && (*line == '"' || *line == '\''))
				quote = *line;
			else
				*end++ = *line;
		}
		if (quote)
			return "a quote is not closed";
		end++;
	}
	return NULL;
}

/* Word processors and web pages put these in. */
static const char *check_characters(const char *word)
{
	if (strstr(word, "\xc2\xa0"))
		return "it has a non-breaking space; type an ordinary one";
	if (!strncmp(word, "\xe2\x80\x93", 3) || !strncmp(word, "\xe2\x80\x94", 3))
		return "it has a typographic dash; type - or --";
	if (strstr(word, "\xe2\x80\x9c") || strstr(word, "\xe2\x80\x98"))
		return "it has typographic quotes; type straight ones";
	return NULL;
}

static const char *parse_directive(const char *line, struct slurm_options *options)
{
	struct words words = {0};
	const char *error = slurm_script_split_directive(line, &words);

	for (uint32_t i = 0; !error && i < words.count; i++)
		error = check_characters(words.items[i]);
	if (!error)
		error = slurm_options_parse(options, words.items, words.count);
	if (!error && options->arguments.count > 0)
		return slurm_printf("`%.100s` is not an option", options->arguments.items[0]);
	return error;
}

const char *slurm_script_check(struct bytes script)
{
	const struct bytes first = bytes_before(script, '\n');

	if (script.len == 0)
		return "the script is empty";
	if (memchr(script.data, 0, script.len))
		return "the script has NUL bytes; save it as UTF-8, or run a program with --wrap";
	if (!bytes_has_prefix(script, BYTES("#!")))
		return "the script must start with #! and an interpreter, such as #!/bin/sh";
	return memchr(first.data, '\r', first.len)
		       ? "the script's lines end with CR; save it with LF or CRLF"
		       : NULL;
}

bool slurm_script_is_command(struct bytes line)
{
	const struct bytes trimmed = bytes_trim(line, BLANKS);

	return trimmed.len > 0 && trimmed.data[0] != '#';
}

const char *slurm_script_parse(struct bytes script, struct slurm_options *options)
{
	for (uint32_t number = 1; script.len > 0; number++) {
		struct bytes line = bytes_split(script, '\n', &script);

		if (slurm_script_is_command(line))
			break;
		if (!bytes_strip_prefix(&line, BYTES("#SBATCH")))
			continue;
		const char *error = parse_directive(slurm_copy(line), options);

		if (error)
			return slurm_printf("line %u of the script: %s", number, error);
	}
	return NULL;
}
