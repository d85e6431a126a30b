/* Reading invites that users supply. */
#include "cli/setup/invite_text.h"

#include <ctype.h>
#include <sodium.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/text_file.h"
#include "core/proto/credentials.h"

#define INVITE_FILE_MAX (8 * INVITE_TEXT_MAX)

int invite_text_parse(struct bytes text, struct invite *out, char error[CONFIG_ERROR_MAX])
{
	char word[INVITE_TEXT_MAX + 1] = "";
	size_t len = 0;

	for (size_t i = 0; i < text.len && len < INVITE_TEXT_MAX; i++)
		if (!isspace(text.data[i]) && text.data[i] != '"' && text.data[i] != '\'')
			word[len++] = (char)text.data[i];
	const enum err err = len < INVITE_TEXT_MAX ? invite_parse(word, out) : ERR_TOO_BIG;
	const bool is_newer = err == ERR_VERSION && isdigit((unsigned char)word[2]);

	sodium_memzero(word, sizeof(word));
	if (is_newer)
		return fail_into(
			error, EXIT_USAGE,
			"the invite is from a newer version of witan; upgrade this machine");
	if (err)
		return fail_into(error, EXIT_USAGE,
				 "invalid or mistyped invite; it starts with wi1- or wi2-, and "
				 "`witan invite` on a scheduler prints one");
	return EXIT_OK;
}

int invite_text_load(const char *path, struct invite *out, char error[CONFIG_ERROR_MAX])
{
	char parse_error[CONFIG_ERROR_MAX];
	int code = EXIT_CONFIG;
	struct buffer text = BUFFER_INIT(INVITE_FILE_MAX);

	const enum err err = file_read(path, &text);
	const char *problem = err ? err_text(err) : text_file_normalize(&text);

	if (err == ERR_NOT_FOUND || (!problem && text.len == 0)) {
		problem = "the file is missing or empty; put in it what `sudo witan invite` prints "
			  "on a scheduler";
		code = EXIT_UNAVAILABLE;
	} else if (err == ERR_DENIED) {
		problem = "permission denied; make the node's user its owner";
	} else if (!problem &&
		   invite_text_parse(buffer_bytes(&text), out, parse_error) != EXIT_OK) {
		problem = parse_error;
	}
	credentials_buffer_fini(&text);
	return problem ? fail_into(error, code, "invite_file %s: %s", path, problem) : EXIT_OK;
}
