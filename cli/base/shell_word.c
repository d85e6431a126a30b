/* Single quotes, as in a POSIX shell. */
#include "cli/base/shell_word.h"

#include <string.h>

#include "core/base/text.h"

struct shell_word shell_word(const char *word)
{
	static const char plain[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+,-./:=@_";
	const char *quote = word[0] && word[strspn(word, plain)] == '\0' ? "" : "'";
	struct shell_word out;
	char *end = stpcpy(out.s, quote);

	for (size_t i = 0; i < PATH_MAX && word[i]; i++)
		if (word[i] == '\'')
			end = stpcpy(end, "'\\''");
		else
			*end++ = word[i];
	(void)stpcpy(end, quote);
	text_sanitize(out.s, false);
	return out;
}
