/* PEM decoding. */
#include "net/https_client/pem.h"

#include <sodium.h>

struct bytes pem_first_certificate(struct bytes text, char fingerprint[REMOTE_FINGERPRINT_SIZE])
{
	const struct bytes header = BYTES("-----BEGIN CERTIFICATE-----");
	const struct bytes footer = BYTES("-----END CERTIFICATE-----");
	uint8_t der[PEM_SIZE_MAX];
	size_t der_len;

	if (text.len < header.len || memcmp(text.data, header.data, header.len) != 0)
		return (struct bytes){0};
	const uint8_t *start = text.data + header.len;
	const uint8_t *end = memmem(start, text.len - header.len, footer.data, footer.len);
	/* libsodium would skip a NUL, where a TLS library might stop. */
	if (!end || memchr(start, 0, (size_t)(end - start)) ||
	    sodium_base642bin(der, sizeof(der), (const char *)start, (size_t)(end - start), "\r\n",
			      &der_len, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
		return (struct bytes){0};
	remote_fingerprint_compute(bytes_of(der, der_len), fingerprint);
	return bytes_of(text.data, (size_t)(end - text.data) + footer.len);
}
