/* The job's account can write the page, so its size is sealed, and a reader checks every value. */
#include "sched/worker/os/supervisor_status.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/worker/os/end_mark.h"

#define STATUS_SEALS (F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW)

struct shared_bitmap {
	_Atomic uint16_t size;
	uint8_t data[PATTERN_SET_SIZE_MAX];
};

/* The layout is fixed, because a keeper outlasts an upgrade. */
struct status_page {
	_Atomic uint8_t is_incomplete;
	_Atomic uint8_t is_attached;
	_Atomic uint8_t progress, fault, packing;
	_Atomic uint8_t is_measured;
	struct shared_bitmap missing, unwritten;
	_Atomic uint8_t data_loss;
	uint8_t cached_bytes[8];
	uint8_t reserved[31];
};

static struct status_page *own_page; /* a process has one attempt */

bool supervisor_status_is_at(int fd)
{
	const int seals = fcntl(fd, F_GET_SEALS);
	struct stat st;

	if (seals < 0 || (seals & STATUS_SEALS) != STATUS_SEALS)
		return false;
	return fstat(fd, &st) == 0 && st.st_size == (off_t)sizeof(struct status_page);
}

static struct status_page *map_page(int fd, int protection)
{
	struct status_page *page = mmap(NULL, sizeof(*page), protection, MAP_SHARED, fd, 0);

	return page == MAP_FAILED ? NULL : page;
}

/* --- The supervisor --- */

void supervisor_status_attach(void)
{
	if (!supervisor_status_is_at(SUPERVISOR_STATUS_FD))
		return;
	(void)fcntl(SUPERVISOR_STATUS_FD, F_SETFD, FD_CLOEXEC);
	own_page = map_page(SUPERVISOR_STATUS_FD, PROT_READ | PROT_WRITE);
	if (own_page)
		own_page->is_attached = true;
}

bool supervisor_status_is_attached(void)
{
	return own_page != NULL;
}

void supervisor_status_pass_on(void)
{
	if (own_page)
		(void)fcntl(SUPERVISOR_STATUS_FD, F_SETFD, 0);
}

void supervisor_status_set_progress(enum command_progress progress)
{
	if (!own_page) {
		end_mark_set_progress(progress);
		return;
	}
	own_page->progress = (uint8_t)progress;
	/* inotify sees no write to a mapping, and on some kernels none to a memfd. */
	(void)futimens(SUPERVISOR_STATUS_FD, NULL);
}

void supervisor_status_set_fault(enum start_fault fault)
{
	if (own_page)
		own_page->fault = (uint8_t)fault;
	else
		end_mark_set_fault(fault);
}

void supervisor_status_set_packing(enum packing_state packing)
{
	if (own_page)
		own_page->packing = (uint8_t)packing;
	else
		end_mark_set_packing(packing);
}

void supervisor_status_set_data_loss(enum data_loss loss)
{
	if (own_page)
		own_page->data_loss = (uint8_t)loss;
}

static void write_bitmap(struct shared_bitmap *shared, struct bytes bitmap)
{
	must(bitmap.len <= sizeof(shared->data));
	if (bitmap.len > 0)
		memcpy(shared->data, bitmap.data, bitmap.len);
	shared->size = (uint16_t)bitmap.len;
}

void supervisor_status_set_gaps(struct output_gaps gaps)
{
	if (!own_page)
		return;
	write_bitmap(&own_page->missing, gaps.missing);
	own_page->is_incomplete = gaps.is_incomplete;
	write_bitmap(&own_page->unwritten, gaps.unwritten);
	own_page->is_measured = gaps.is_measured;
}

void supervisor_status_set_cached_bytes(uint64_t bytes)
{
	if (own_page)
		put_u64(own_page->cached_bytes, bytes);
}

/* --- The keeper and the launcher --- */

/* The write allocates the page now. A job at its memory limit could not. */
int supervisor_status_create(void)
{
	static const uint8_t zeros[sizeof(struct status_page)];
	const int fd = memfd_create("witan-status", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (fd < 0)
		return -1;
	if (!fd_write_all(fd, bytes_of(zeros, sizeof(zeros))) ||
	    fcntl(fd, F_ADD_SEALS, STATUS_SEALS) != 0) {
		fd_close(fd);
		return -1;
	}
	return fd;
}

/* Without a watch, the keeper still reads the status before it stops the job, and at its exit. */
bool status_reader_open(struct status_reader *reader, int fd, int inotify_fd)
{
	char path[32];

	*reader = (struct status_reader){.page = map_page(fd, PROT_READ), .inotify_fd = inotify_fd};
	if (!reader->page)
		return false;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (inotify_fd >= 0)
		reader->wd = inotify_add_watch(inotify_fd, path, IN_ATTRIB);
	return true;
}

void status_reader_close(struct status_reader *reader)
{
	if (reader->wd > 0)
		inotify_rm_watch(reader->inotify_fd, reader->wd);
	if (reader->page)
		munmap(reader->page, sizeof(*reader->page));
	*reader = (struct status_reader){0};
}

static uint8_t known_or_zero(uint8_t value, uint8_t highest)
{
	return value <= highest ? value : 0;
}

static struct bytes read_bitmap(const struct shared_bitmap *shared)
{
	return bytes_of(shared->data, min_u64(shared->size, sizeof(shared->data)));
}

struct supervisor_status status_reader_read(const struct status_reader *reader, int stdout_fd)
{
	const struct status_page *page = reader->page;

	if (!page || !page->is_attached)
		return end_marks_read(stdout_fd);
	return (struct supervisor_status){
		.progress = known_or_zero(page->progress, COMMAND_UNHEALTHY),
		.fault = known_or_zero(page->fault, START_FAULT_SETUP),
		.packing = known_or_zero(page->packing, PACKING_DONE),
		.data_loss = known_or_zero(page->data_loss, DATA_LOSS_RESULTS),
		.cached_bytes = min_u64(get_u64(page->cached_bytes), BLOB_SIZE_MAX),
		.gaps = {.missing = read_bitmap(&page->missing),
			 .is_incomplete = page->is_incomplete != 0,
			 .is_measured = page->is_measured != 0,
			 .unwritten = read_bitmap(&page->unwritten)}};
}

enum packing_state packing_outcome(enum packing_state reported, bool was_packer)
{
	if (was_packer)
		return reported == PACKING_DONE ? PACKING_DONE : PACKING_FAILED;
	return reported == PACKING_NOT_BEGUN ? PACKING_DONE : reported;
}
