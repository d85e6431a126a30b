/* Locks the file-backed segments of the program and of the C library. */
#include "sched/worker/keeper/os/resident_code.h"

#include <link.h>
#include <string.h>
#include <sys/mman.h>

static int lock_object(struct dl_phdr_info *object, size_t size, void *context)
{
	(void)size;
	(void)context;
	if (object->dlpi_name[0] != '\0' && !strstr(object->dlpi_name, "/libc.so"))
		return 0;
	for (unsigned i = 0; i < object->dlpi_phnum; i++) {
		const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
		/* NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers */
		const void *start = (const void *)(object->dlpi_addr + segment->p_vaddr);

		if (segment->p_type == PT_LOAD)
			(void)mlock2(start, segment->p_filesz, MLOCK_ONFAULT);
	}
	return 0;
}

void resident_code_lock(void)
{
	(void)dl_iterate_phdr(lock_object, NULL);
}
