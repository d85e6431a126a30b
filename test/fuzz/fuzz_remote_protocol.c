/* The HTTPS client's inputs: an unverified CA certificate, its configuration and address lists. */
#include <stdlib.h>

#include "core/base/must.h"
#include "net/https_client/pem.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char first[REMOTE_LIST_SIZE], second[REMOTE_LIST_SIZE];
	char *text = strndup((const char *)data, size);
	struct remote_config config;

	must(text);
	must(pem_first_certificate(bytes_of(data, size), config.fingerprint).len <= size);
	SOMETIMES(remote_fingerprint_parse(text, config.fingerprint));
	if (remote_config_decode(bytes_of(data, size), &config) == OK ||
	    !remote_addresses_parse(text, &config.addresses)) {
		remote_addresses_format(&config.addresses, first);
		must(!strpbrk(first, "/?#@ "));
		must(!remote_addresses_parse(first, &config.addresses));
		must(!strcmp(first, remote_addresses_format(&config.addresses, second)));
	}
	SOMETIMES(remote_news_decode(bytes_of(data, size), &(struct remote_news){0}) == OK);
	learned_addresses_parse(text, &config.learned);
	must(!strpbrk(learned_addresses_format(&config.learned, first), "/?# \n"));
	must(!learned_addresses_update(&config.learned, first));
	free(text);
	return 0;
}
