/* The node key file, the keyring file, and the credentials that an upload recognizes. An accepted keyring
 * is written without losing a key. */
#include <sodium.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/identity.h"
#include "sched/worker/os/credential_files.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_keyring(struct bytes file)
{
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);
	struct keyring ring, again;

	if (keyring_decode(file, &ring) != OK)
		return;
	must(keyring_is_valid_cluster_id(ring.cluster));
	must_ok(keyring_encode(&ring, &out));
	must_ok(keyring_decode(buffer_bytes(&out), &again));
	must(strcmp(ring.cluster, again.cluster) == 0 && ring.count == again.count);
	must(memcmp(ring.keys, again.keys, ring.count * sizeof(ring.keys[0])) == 0);
	must(memcmp(ring.store_key, again.store_key, sizeof(ring.store_key)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes file = bytes_of(data, size);
	struct identity identity;

	must(sodium_init() >= 0);
	const bool is_credential = credential_content_matches(file);

	if (identity_decode(file, &identity) == OK)
		must(is_credential && id_equal(identity.id, id_from_key(identity.public_key)));
	check_keyring(file);
	return 0;
}
