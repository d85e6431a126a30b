/* The size, names and links of an upload. */
#include "sched/files/archive/upload_check.h"

#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/files/archive/digest.h"
#include "sched/worker/report/report.h"

/* A name without empty, `.` or `..` components. */
struct plain_name {
	char text[2 * PATH_MAX];
	size_t len;
};

void upload_check_init(struct upload_check *check, uint64_t size_max)
{
	*check = (struct upload_check){.size_max = size_max};
	id_map_init(&check->by_name, FILE_NAMES_MAX);
}

/* Returns false if the component leads out of the upload. */
static bool follow(struct plain_name *name, struct bytes component)
{
	if (bytes_equal(component, BYTES(".."))) {
		const char *slash = memrchr(name->text, '/', name->len);

		name->len = slash ? (size_t)(slash - name->text) : 0;
		return slash;
	}
	if (component.len == 0 || bytes_equal(component, BYTES(".")))
		return true;
	if (name->len + 1 + component.len > sizeof(name->text))
		return false;
	name->text[name->len] = '/';
	memcpy(name->text + name->len + 1, component.data, component.len);
	name->len += 1 + component.len;
	return true;
}

static struct checked_entry *find(const struct upload_check *check, const struct plain_name *name)
{
	const uint32_t slot = id_map_find(&check->by_name, digest_name(name->text, name->len));

	return slot == ID_MAP_NONE ? NULL : &check->entries[slot];
}

/* NULL if there are too many names. */
static struct checked_entry *add_directory(struct upload_check *check,
					   const struct plain_name *name)
{
	if (id_map_add(&check->by_name, digest_name(name->text, name->len), check->count) != OK)
		return NULL;
	GROW(check->entries, check->capacity, check->count + 1, 64);
	check->entries[check->count] = (struct checked_entry){.mode = S_IFDIR};
	return &check->entries[check->count++];
}

static void set_entry(struct checked_entry *entry, const char *path, const char *name,
		      const struct stat *st)
{
	char target[PATH_MAX + 1] = "";

	free(entry->link_name);
	free(entry->link_target);
	*entry = (struct checked_entry){
		.device = st->st_dev, .inode = st->st_ino, .mode = st->st_mode};
	if (!S_ISLNK(st->st_mode) || readlink(path, target, PATH_MAX) < 0)
		return;
	entry->link_name = must_strdup(name);
	entry->link_target = must_strdup(target);
}

/* As in `--upload . --upload LINK`, which sends what the link leads to in its place. */
static bool follows_link(const struct checked_entry *entry, const char *path)
{
	char name[PATH_MAX];
	struct stat st;
	size_t len = strlen(path);

	while (len > 1 && path[len - 1] == '/')
		len--;
	return S_ISLNK(entry->mode) && bytes_to_string(bytes_of(path, len), name, sizeof(name)) &&
	       lstat(name, &st) == 0 && st.st_dev == entry->device && st.st_ino == entry->inode;
}

bool upload_check_add(struct upload_check *check, const char *path, const char *name,
		      const struct stat *st)
{
	struct plain_name plain = {.len = 0};
	struct checked_entry *entry = NULL;
	bool existed = false;

	/* Unpacking also creates the directories above an entry. */
	for (struct bytes rest = bytes_str(name); rest.len > 0;) {
		(void)follow(&plain, bytes_split(rest, '/', &rest));
		entry = find(check, &plain);
		existed = entry;
		if (!existed)
			entry = add_directory(check, &plain);
	}
	if (existed && !(S_ISDIR(entry->mode) && S_ISDIR(st->st_mode)))
		check->has_repeated_name = true;
	if (existed && (entry->device != st->st_dev || entry->inode != st->st_ino) &&
	    !(S_ISDIR(entry->mode) && S_ISDIR(st->st_mode)) && !follows_link(entry, path))
		return report("cannot upload %s: another file is uploaded as %s too; rename one, "
			      "or upload a directory above both",
			      path, name);
	if (entry)
		set_entry(entry, path, name, st);
	check->size += S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0;
	return check->size <= check->size_max ||
	       report("cannot upload: with %s (%s), the files exceed the scheduler's files_max of "
		      "%s; list what the job does not need in .witanignore, or raise the setting",
		      path, text_size((uint64_t)st->st_size).s, text_size(check->size_max).s);
}

/* A target that leads through another link counts as present: that link gets its own warning. */
static bool has_target(const struct upload_check *check, const struct checked_entry *link)
{
	struct plain_name name = {.len = 0};

	for (struct bytes rest = bytes_str(link->link_name); rest.len > 0;)
		(void)follow(&name, bytes_split(rest, '/', &rest));
	(void)follow(&name, BYTES(".."));
	for (struct bytes rest = bytes_str(link->link_target); rest.len > 0;) {
		if (!follow(&name, bytes_split(rest, '/', &rest)))
			return false;
		const struct checked_entry *entry = find(check, &name);

		if (name.len > 0 && (!entry || entry->link_name))
			return entry;
	}
	return true;
}

void upload_check_links(const struct upload_check *check)
{
	for (uint32_t i = 0; i < check->count && !check->is_quiet; i++) {
		const struct checked_entry *entry = &check->entries[i];

		if (entry->link_name && (entry->link_target[0] == '/' || !has_target(check, entry)))
			report("warning: the link %s points to %s, which %s", entry->link_name,
			       entry->link_target,
			       entry->link_target[0] == '/' ? "the worker may not have"
							    : "is not uploaded");
	}
}

void upload_check_fini(struct upload_check *check)
{
	for (uint32_t i = 0; i < check->count; i++) {
		free(check->entries[i].link_name);
		free(check->entries[i].link_target);
	}
	free(check->entries);
	id_map_fini(&check->by_name);
}
