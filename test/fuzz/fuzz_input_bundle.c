/* The unpacker of input bundles, in a private directory. It may create nothing but `inputs`, and must
 * refuse a bundle whose hashes do not match.
 *
 * The input is a byte of flags, the text of the job's inputs, a NUL, and then for each archive:
 *
 *     input (1 byte), index (1 byte; 255 for none), size (2 bytes, little-endian), result file
 *
 * The hashes and the checksums of tar headers are made to match, as a hostile worker's would. */
#include <dirent.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/files/archive/inputs.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "test/fuzz/tar_checksums.h"

#define FLAG_WRONG_ARCHIVE_HASH 1u
#define FLAG_WRONG_LIST_HASH    2u
#define RECORD_HEADER_SIZE      4u

#define NOBODY_UID              65534u

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* It holds the job's directory, `job`, and the file `outside`, which must not change. */
static char directory[] = "/dev/shm/fuzz-input-bundle-XXXXXX";
static int home_fd;

/* By descriptor, because a path may be longer than PATH_MAX. */
static void empty_directory(int parent_fd, const char *name)
{
	DIR *listing = fdopendir(openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW));
	const struct dirent *entry;

	must(listing);
	while ((entry = readdir(listing))) {
		if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
			continue;
		if (unlinkat(dirfd(listing), entry->d_name, 0) == 0)
			continue;
		empty_directory(dirfd(listing), entry->d_name);
		must(unlinkat(dirfd(listing), entry->d_name, AT_REMOVEDIR) == 0);
	}
	closedir(listing);
}

static void remove_directory(void)
{
	rmdir(directory);
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc, (void)argv;
	must(sodium_init() >= 0);
	must(mkdtemp(directory));
	must(getuid() != 0 || chown(directory, NOBODY_UID, 0) == 0);
	atexit(remove_directory);
	home_fd = open(".", O_PATH);
	/* For report(). The fuzzer and the sanitizers keep the real stream. */
	stderr = fopen("/dev/null", "we");
	return 0;
}

static struct blob_id write_bundle(int fd, struct bytes records, uint8_t flags)
{
	static uint8_t file[UINT16_MAX];
	crypto_generichash_state list_hash;
	struct blob_id bundle = {0};

	crypto_generichash_init(&list_hash, NULL, 0, BLOB_HASH_SIZE);
	while (records.len >= RECORD_HEADER_SIZE) {
		const uint8_t *header = records.data;
		const size_t size =
			MIN(header[2] + 256u * header[3], records.len - RECORD_HEADER_SIZE);
		struct input_entry entry = {.input = header[0],
					    .index = header[1] == UINT8_MAX ? INPUT_NO_INDEX
									    : header[1],
					    .archive.size = size};
		uint8_t encoded[INPUT_ENTRY_SIZE];

		memcpy(file, header + RECORD_HEADER_SIZE, size);
		correct_tar_checksums(file, RESULTS_HEADER_SIZE, size);
		crypto_generichash(entry.archive.hash, BLOB_HASH_SIZE, file, size, NULL, 0);
		entry.archive.hash[0] ^= flags & FLAG_WRONG_ARCHIVE_HASH;
		input_entry_encode(&entry, encoded);
		crypto_generichash_update(&list_hash, encoded, sizeof(encoded));
		must(write(fd, encoded, sizeof(encoded)) == sizeof(encoded));
		must(write(fd, file, size) == (ssize_t)size);
		bundle.size += sizeof(encoded) + size;
		records = bytes_of(header + RECORD_HEADER_SIZE + size,
				   records.len - RECORD_HEADER_SIZE - size);
	}
	crypto_generichash_final(&list_hash, bundle.hash, BLOB_HASH_SIZE);
	bundle.hash[0] ^= flags & FLAG_WRONG_LIST_HASH;
	return bundle;
}

static uint32_t count_entries(const char *path)
{
	DIR *listing = opendir(path);
	uint32_t count = 0;

	must(listing);
	while (readdir(listing))
		count++;
	closedir(listing);
	return count - 2; /* `.` and `..` */
}

static bool exists(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

static void check_unpacking(int fd, const char *plan, bool is_damaged)
{
	struct stat before, after;

	must(mkdir("job", 0700) == 0);
	must(mknod("outside", S_IFREG | 0600, 0) == 0);
	must(lstat("outside", &before) == 0);
	must(chdir("job") == 0);
	const bool ok = inputs_unpack(fd, plan);

	must(!ok || !is_damaged);
	must(exists(INPUTS_DIRECTORY) == ok);
	must(count_entries(".") == ok);
	must(count_entries("..") == 2);
	must(lstat("../outside", &after) == 0);
	must(after.st_ino == before.st_ino && after.st_mode == before.st_mode);
	must(after.st_size == 0 && after.st_nlink == 1 && after.st_mtime == before.st_mtime);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char plan[INPUTS_VARIABLE_MAX];
	struct bytes records;

	if (size == 0)
		return 0;
	const uint8_t flags = data[0];
	const struct bytes text = bytes_split(bytes_of(data + 1, size - 1), '\0', &records);

	/* The director has checked the text, and the launch ticket covers it. */
	if (text.len > INPUTS_TEXT_MAX || job_inputs_validate(text))
		return 0;
	const int fd = memfd_create("bundle", MFD_CLOEXEC);
	const struct blob_id bundle = write_bundle(fd, records, flags);

	snprintf(plan, sizeof(plan), "%s\n%.*s", blob_id_text(&bundle).s, (int)text.len,
		 (const char *)text.data);
	/* A fault in the unpacker must not have root's rights. Others keep their uid. */
	setfsuid(NOBODY_UID);
	must(chdir(directory) == 0);
	check_unpacking(fd, plan, flags & (FLAG_WRONG_ARCHIVE_HASH | FLAG_WRONG_LIST_HASH));
	empty_directory(AT_FDCWD, directory);
	setfsuid(getuid());
	must(fchdir(home_fd) == 0);
	close(fd);
	return 0;
}
