/* Merges by name, from archive to archive, so the job's directory needs no room for these files and its
 * symbolic links do not matter. */
#include "sched/files/archive/earlier_results.h"

#include "core/base/limits.h"
#include "sched/files/archive/digest.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "sched/worker/report/report.h"

enum name_kind {
	NAME_PARENT, /* a directory without an entry of its own */
	NAME_DIRECTORY,
	NAME_FILE, /* or a symbolic link */
};

void name_set_init(struct name_set *set)
{
	id_map_init(&set->kinds, FILE_NAMES_MAX);
}

void name_set_fini(struct name_set *set)
{
	id_map_fini(&set->kinds);
}

/* A directory's name may end with a slash. */
static size_t trimmed_len(const char *name)
{
	size_t len = strlen(name);

	while (len > 0 && name[len - 1] == '/')
		len--;
	return len;
}

bool name_set_add(struct name_set *set, const char *name, bool is_directory)
{
	const size_t len = trimmed_len(name);
	const struct id key = digest_name(name, len);

	(void)id_map_remove(&set->kinds, key);
	enum err err = id_map_add(&set->kinds, key, is_directory ? NAME_DIRECTORY : NAME_FILE);

	/* A parent that is present already has its own parents. */
	for (size_t i = len; err == OK && i-- > 0;)
		if (name[i] == '/')
			err = id_map_add(&set->kinds, digest_name(name, i), NAME_PARENT);
	return err != ERR_FULL || report("the job has too many result files");
}

bool name_set_excludes(const struct name_set *set, const char *name, bool is_directory)
{
	const size_t len = trimmed_len(name);

	if (set->kinds.count == 0)
		return false;
	const uint32_t kind = id_map_find(&set->kinds, digest_name(name, len));

	if (kind != ID_MAP_NONE)
		return kind != NAME_PARENT || !is_directory;
	for (size_t i = 0; i < len; i++)
		if (name[i] == '/' && id_map_find(&set->kinds, digest_name(name, i)) == NAME_FILE)
			return true;
	return false;
}

static bool copy_entry(struct tar_reader *in, const struct tar_entry *entry, struct tar_writer *out)
{
	struct tar_entry copy = *entry;
	struct tar_piece piece;

	copy.is_earlier = entry->kind != TAR_DIRECTORY;
	if (!tar_writer_begin_entry(out, &copy, tar_reader_ranges(in)))
		return false;
	while (tar_reader_read(in, &piece))
		if (!tar_writer_write(out, piece.data))
			return false;
	return !tar_reader_error(in);
}

/* The last worker chose the content. Whoever unpacks the results checks them further. */
static bool is_result(const struct tar_entry *entry, struct bytes patterns)
{
	return download_patterns_match(patterns, entry->name) ||
	       report("the checkpoint has %s, which is not among the paths to download",
		      entry->name);
}

static struct tar_reader *open_results(const struct earlier_results *earlier)
{
	verified_file_seek(earlier->file, earlier->offset);
	return tar_reader_open(verified_file_tar_source(earlier->file, TAR_OWN_FORMAT));
}

void earlier_results_list(const struct earlier_results *earlier, struct name_set *names)
{
	struct tar_reader *in = open_results(earlier);

	for (const struct tar_entry *entry; (entry = tar_reader_next(in));)
		if (!name_set_add(names, entry->name, entry->kind == TAR_DIRECTORY))
			break;
	tar_reader_close(in);
}

bool earlier_results_copy(const struct earlier_results *earlier, struct bytes patterns,
			  const struct name_set *newer, struct tar_writer *out,
			  struct name_set *copied, struct name_set *dropped)
{
	struct tar_reader *in = open_results(earlier);
	bool ok = true;

	for (const struct tar_entry *entry; ok && (entry = tar_reader_next(in));) {
		const bool is_directory = entry->kind == TAR_DIRECTORY;

		if (!is_result(entry, patterns))
			ok = false;
		else if (!name_set_excludes(newer, entry->name, is_directory))
			ok = name_set_add(copied, entry->name, is_directory) &&
			     copy_entry(in, entry, out);
		else if (!is_directory)
			ok = name_set_add(dropped, entry->name, false);
	}
	if (tar_reader_error(in))
		ok = report("cannot read the files of earlier attempts: %s", tar_reader_error(in));
	tar_reader_close(in);
	return ok;
}
