/* Spelling suggestions by edit distance. */
#include "core/base/suggest.h"

#include <ctype.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>

#include "core/base/must.h"

#define WORD_MAX   40u /* longer words get no suggestion */
#define LONG_WORD  9u
#define SHORT_WORD 4u

static char normalize(char c)
{
	return c == '-' ? '_' : (char)tolower((unsigned char)c);
}

/* Damerau-Levenshtein distance with adjacent transpositions, keeping three rows of the matrix. */
static uint32_t edit_distance(const char *a, size_t a_len, const char *b, size_t b_len)
{
	uint32_t rows[3][WORD_MAX + 1];

	must(a_len <= WORD_MAX);
	must(b_len <= WORD_MAX);

	for (uint32_t j = 0; j <= b_len; j++)
		rows[0][j] = j;
	for (uint32_t i = 1; i <= a_len; i++) {
		uint32_t *current = rows[i % 3], *previous = rows[(i + 2) % 3],
			 *before_previous = rows[(i + 1) % 3];

		current[0] = i;
		for (uint32_t j = 1; j <= b_len; j++) {
			uint32_t differs = normalize(a[i - 1]) != normalize(b[j - 1]);

			current[j] = MIN(MIN(previous[j], current[j - 1]) + 1,
					 previous[j - 1] + differs);
			if (i > 1 && j > 1 && normalize(a[i - 1]) == normalize(b[j - 2]) &&
			    normalize(a[i - 2]) == normalize(b[j - 1]))
				current[j] = MIN(current[j], before_previous[j - 2] + 1);
		}
	}
	return rows[a_len % 3][b_len];
}

const char *suggest_closest(const char *word, const char *const *candidates)
{
	const char *best = NULL;
	size_t len = strlen(word);
	uint32_t best_edits = UINT32_MAX;

	if (len == 0 || len > WORD_MAX)
		return NULL;
	for (; *candidates; candidates++) {
		size_t candidate_len = strlen(*candidates);

		if (candidate_len > WORD_MAX)
			continue;

		uint32_t edits = edit_distance(word, len, *candidates, candidate_len);
		/* Allow about one edit in three letters, but do not suggest `drill` for `kill`. */
		uint32_t max_edits = (uint32_t)(len > 6 ? len / 3 : len > 4 ? 2 : 1);

		if (edits < best_edits && edits <= max_edits && edits < len) {
			best = *candidates;
			best_edits = edits;
		}
	}
	return best;
}

const char *suggest_correction(const char *word, const char *const *candidates)
{
	const char *best = suggest_closest(word, candidates);
	const size_t len = strlen(word);

	if (!best)
		return NULL;
	const uint32_t edits = edit_distance(word, len, best, strlen(best));
	const bool has_same_start = normalize(word[0]) == normalize(best[0]) ||
				    (len > 1 && normalize(word[1]) == normalize(best[0]));

	if (edits > (len >= LONG_WORD ? 2 : 1))
		return NULL;
	return has_same_start || len > SHORT_WORD ? best : NULL;
}
