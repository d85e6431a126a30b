/* The relay's inputs: an unverified CA certificate, its configuration and address lists. */
#include <stdlib.h>

#include "core/base/must.h"
#include "net/relay/pem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char first[RELAY_LIST_SIZE], second[RELAY_LIST_SIZE];
	char *text = strndup((const char *)data, size);
	struct relay_config config;

	must(text);
	must(pem_first_certificate(bytes_of(data, size), config.fingerprint).len <= size);
	(void)relay_fingerprint_parse(text, config.fingerprint);
	if (relay_config_decode(bytes_of(data, size), &config) == OK ||
	    !relay_addresses_parse(text, &config.addresses)) {
		relay_addresses_format(&config.addresses, first);
		must(!strpbrk(first, "/?#@ "));
		must(!relay_addresses_parse(first, &config.addresses));
		must(!strcmp(first, relay_addresses_format(&config.addresses, second)));
	}
	free(text);
	return 0;
}
