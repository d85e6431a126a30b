/* Each note is a file that is named after the hash of its subject. */
#include "sched/worker/image/notes.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/image/files.h"

#define NOTE_PREFIX     "digest."
#define NOTE_LIFETIME_S (90L * 24 * 3600)

static struct fd_path note_path(const struct cache *cache, const char *key)
{
	char name[sizeof(NOTE_PREFIX) + sizeof(struct cache_key)];

	snprintf(name, sizeof(name), NOTE_PREFIX "%s", key);
	return fd_path(cache->fd, name);
}

struct note note_read(const struct cache *cache, struct cache_key key)
{
	const struct fd_path path = note_path(cache, key.s);
	struct note note = {0};
	struct stat st;

	if (stat(path.s, &st) == 0 && read_file_string(path.s, note.text, sizeof(note.text)))
		note.written = st.st_mtime;
	return note;
}

static void remove_old_notes(const struct cache *cache)
{
	glob_t files;
	struct stat st;

	if (glob(note_path(cache, "*").s, GLOB_NOSORT, NULL, &files) != 0)
		return;
	for (size_t i = 0; i < files.gl_pathc; i++)
		if (stat(files.gl_pathv[i], &st) == 0 && st.st_mtime + NOTE_LIFETIME_S < time(NULL))
			(void)unlink(files.gl_pathv[i]);
	globfree(&files);
}

void note_write(const struct cache *cache, struct cache_key key, const char *text)
{
	const struct fd_path path = note_path(cache, key.s);

	/* A concurrent reader would miss a file that is being replaced. */
	if (strcmp(note_read(cache, key).text, text) == 0) {
		(void)utimes(path.s, NULL);
		return;
	}
	remove_old_notes(cache);
	(void)file_replace_at(cache->fd, path.s, bytes_str(text));
}

void note_remove(const struct cache *cache, struct cache_key key)
{
	(void)unlink(note_path(cache, key.s).s);
}
