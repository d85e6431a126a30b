/* A name server's answer: whatever is taken has hosts that end and ports that can be dialled. */
#include <string.h>

#include "core/base/must.h"
#include "net/os/dns_srv.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct dns_srv list[DNS_SRV_MAX];
	uint32_t count = 0;

	if (dns_srv_decode(bytes_of(data, size), list, &count) != OK)
		return 0;
	must(count <= DNS_SRV_MAX);
	for (uint32_t i = 0; i < count; i++) {
		must(list[i].port != 0);
		must(list[i].host[0] != '\0');
		must(strnlen(list[i].host, sizeof(list[i].host)) < sizeof(list[i].host));
	}
	return 0;
}
