/* The start request that a socket-activated keeper receives. */
#include <stdint.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/worker/keeper/os/service.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct keeper_service service;
	size_t decoded = 0;

	if (size > sizeof(service.text))
		return 0;
	memcpy(service.text, data, size);
	if (!keeper_service_decode(&service, size))
		return 0;
	for (int i = 0; i < service.argc; i++)
		decoded += strlen(service.argv[i]) + 1;
	must(decoded == size);
	must(service.argv[service.argc] == NULL);
	return 0;
}
