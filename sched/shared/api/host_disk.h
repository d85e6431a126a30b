/* The problems of a file system that a node uses. */
#pragma once

#include <stdint.h>

struct problem_list;

/* A total is 0 if the file system states none. */
struct host_disk {
	uint64_t total_bytes, free_bytes;
	uint64_t total_inodes, free_inodes;
	bool has_byte_quota, has_inode_quota; /* the numbers are a quota's */
	const char *failure; /* a constant phrase, such as "is read-only"; else NULL */
};

bool host_disk_lacks_inodes(const struct host_disk *disk);
/* Whether it has no bytes left, or no inodes. */
bool host_disk_lacks_room(const struct host_disk *disk);
/* The free bytes above twice the threshold for a low disk. */
uint64_t host_disk_spare_bytes(const struct host_disk *disk);
void host_disk_list_problems(const struct host_disk *disk, const char *path,
			     struct problem_list *list);
