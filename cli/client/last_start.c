/* Reads and writes node.address, and reads the saved peers. */
#include "cli/client/last_start.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/files.h"
#include "core/base/bytes_ops.h"
#include "core/base/limits.h"
#include "core/proto/view.h"

#define RECORD_MAX (3 * ADDR_TEXT_LEN)

static void record_path(const char *data_dir, char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s/node.address", data_dir);
}

static bool read_view(const char *data_dir, struct saved_view *out)
{
	char path[PATH_MAX];
	AUTO_BUFFER file = BUFFER_INIT(FRAME_MAX);

	snprintf(path, sizeof(path), "%s/gossip/%s", data_dir, view_name(VIEW_ALL));
	return file_read(path, &file) == OK && saved_view_decode(buffer_bytes(&file), out) == OK;
}

static void parse_record(struct bytes record, struct last_start *last)
{
	char text[RECORD_MAX], *rest = NULL;
	struct addr advertised, addr;

	if (!bytes_to_string(record, text, sizeof(text)))
		return;
	const char *advertised_text = strtok_r(text, " \n", &rest);
	const char *private_text = strtok_r(NULL, " \n", &rest);

	if (!advertised_text || !private_text ||
	    addr_parse(advertised_text, 0, &advertised) != OK ||
	    addr_parse(private_text, 0, &addr) != OK)
		return;
	last->advertised = advertised;
	last->addr = addr;
	last->choice.is_inherited = true;
	for (const char *word; (word = strtok_r(NULL, " \n", &rest));) {
		if (strcmp(word, "chosen") == 0)
			last->choice.is_inherited = false;
		else if (strcmp(word, "selected") == 0)
			last->choice.is_selected = true;
	}
}

struct last_start last_start_read(const char *data_dir)
{
	char path[PATH_MAX];
	struct last_start last = {0};
	AUTO_BUFFER record = BUFFER_INIT(RECORD_MAX);
	const bool has_run = read_view(data_dir, &last.view);

	record_path(data_dir, path);
	const enum err err = file_read(path, &record);

	if (err == OK)
		parse_record(buffer_bytes(&record), &last);
	else if (err == ERR_NOT_FOUND && has_run)
		last.choice.is_inherited = true;
	return last;
}

void last_start_fini(struct last_start *last)
{
	saved_view_fini(&last->view);
}

void last_start_write(const char *data_dir, struct addr advertised, struct addr addr,
		      struct address_choice choice)
{
	char path[PATH_MAX], record[RECORD_MAX];

	record_path(data_dir, path);
	snprintf(record, sizeof(record), "%s %s%s%s\n", addr_text(advertised).s, addr_text(addr).s,
		 choice.is_inherited ? "" : " chosen", choice.is_selected ? " selected" : "");
	(void)!file_write(path, bytes_str(record), 0600, (gid_t)-1);
}
