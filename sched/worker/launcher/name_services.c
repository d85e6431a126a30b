/* Where the versions of glibc and shadow read a line differently, the reading with more sources counts. */
#include "sched/worker/launcher/name_services.h"

#include <string.h>
#include <strings.h>

#include "core/base/bytes_ops.h"

#define SEPARATORS " \t\r\v\f:"

/* Take a word off `line`, skipping actions such as [NOTFOUND=return]. Gives an empty one at the end. */
static struct bytes take_word(struct bytes *line)
{
	size_t len = 0;

	*line = bytes_trim(*line, SEPARATORS);
	while (bytes_has_prefix(*line, BYTES("["))) {
		(void)bytes_split(*line, ']', line);
		*line = bytes_trim(*line, SEPARATORS);
	}
	while (len < line->len && !strchr(SEPARATORS "[", line->data[len]))
		len++;
	const struct bytes word = bytes_of(line->data, len);

	(void)bytes_strip_prefix(line, word);
	return word;
}

static bool is_database(struct bytes word, const char *name)
{
	return word.len == strlen(name) &&
	       strncasecmp((const char *)word.data, name, word.len) == 0;
}

/* Current glibc has no comments after a source: it goes on with the words that follow a #. */
static void add_account_sources(struct name_services *services, struct bytes line)
{
	for (struct bytes source; (source = take_word(&line)).len > 0;) {
		if (bytes_equal(source, BYTES("files")) || bytes_equal(source, BYTES("compat")))
			continue;
		if (bytes_equal(source, BYTES("systemd")))
			services->uses_systemd = true;
		else if (services->directory.len == 0 && source.data[0] != '#')
			services->directory = source;
	}
}

static void add_subid_sources(struct name_services *services, struct bytes line)
{
	for (struct bytes source; (source = take_word(&line)).len > 0 && source.data[0] != '#';)
		if (!bytes_equal(source, BYTES("files")))
			services->subid = source;
}

struct name_services name_services_parse(struct bytes text)
{
	struct name_services services = {0};

	while (text.len > 0) {
		struct bytes line = bytes_split(text, '\n', &text);
		const struct bytes database = take_word(&line);

		if (is_database(database, "passwd") || is_database(database, "group") ||
		    is_database(database, "initgroups"))
			add_account_sources(&services, line);
		else if (is_database(database, "subid"))
			add_subid_sources(&services, line);
	}
	return services;
}
