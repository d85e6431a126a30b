/* CDI files, for a job that has GPU 0. Only a file that lists it may mount or set anything, and its
 * mounts are read-only and absolute. Paths below /proc/self/cwd lead to a stand-in library. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/worker/image/cdi.h"

#define LIBRARY      "libcuda.so.550.1"
#define LIBRARY_LINK "libcuda.so.1"
/* libyaml takes quadratic time for nested lists. Only root can write a CDI file. */
#define FILE_SIZE_MAX 8192u

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static char directory[] = "/tmp/fuzz-cdi-XXXXXX";
static int directory_fd, home_fd;

void binds_add(struct binds *binds, struct bytes host, struct bytes path, bool read_only)
{
	must(host.len > 0 && host.data[0] == '/');
	must(path.len > 0 && path.data[0] == '/');
	must(read_only);
	binds->count++;
}

static void remove_directory(void)
{
	unlinkat(directory_fd, LIBRARY, 0);
	unlinkat(directory_fd, LIBRARY_LINK, 0);
	rmdir(directory);
}

/* setenv() may free an array that it allocated earlier, even while `environ` points elsewhere. */
static void copy_environment(void)
{
	size_t count = 0;

	while (environ[count])
		count++;
	environ =
		memcpy(must_calloc(count + 1, sizeof(*environ)), environ, count * sizeof(*environ));
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc, (void)argv;
	copy_environment();
	must(mkdtemp(directory));
	home_fd = open(".", O_PATH);
	directory_fd = open(directory, O_PATH);
	must(close(openat(directory_fd, LIBRARY, O_WRONLY | O_CREAT, 0600)) == 0);
	must(symlinkat(LIBRARY, directory_fd, LIBRARY_LINK) == 0);
	atexit(remove_directory);
	/* For report(). The fuzzer and the sanitizers keep the real stream. */
	stderr = fopen("/dev/null", "we");
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static char *job_environment[] = {"WITAN_DEVICES_GPU=0", "CUDA_VISIBLE_DEVICES=GPU-a",
					  NULL};
	char **const own_environment = environ;
	struct binds binds = {0};
	bool found = false;
	char path[32];

	if (size > FILE_SIZE_MAX)
		return 0;
	const int fd = memfd_create("cdi", MFD_CLOEXEC);

	must(write(fd, data, size) == (ssize_t)size);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	must(fchdir(directory_fd) == 0);
	environ = job_environment;
	(void)cdi_apply_file(path, false, &binds, &found);

	must(found || (binds.count == 0 && environ == job_environment));
	must(strcmp(getenv("WITAN_DEVICES_GPU"), "0") == 0);
	must(strcmp(getenv("CUDA_VISIBLE_DEVICES"), "GPU-a") == 0);
	environ = own_environment;
	must(fchdir(home_fd) == 0);
	close(fd);
	return 0;
}
