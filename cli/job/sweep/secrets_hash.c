/* Each results directory has its own key, which is stored like a note about a job. */
#include "cli/job/sweep/secrets_hash.h"

#include <sodium.h>
#include <string.h>

#include "cli/job/files/job_notes.h"

#define KEY_SUFFIX ".key"
#define KEY_SIZE   crypto_generichash_KEYBYTES

static void load_or_create_key(struct id key_id, uint8_t key[KEY_SIZE])
{
	AUTO_BUFFER stored = BUFFER_INIT(2 * KEY_SIZE);

	if (job_notes_load(key_id, KEY_SUFFIX, &stored) && stored.len == KEY_SIZE)
		memcpy(key, stored.data, KEY_SIZE);
	else
		crypto_generichash_keygen(key);
	/* Also if it exists, so that it does not expire while it is in use. */
	job_notes_save(key_id, KEY_SUFFIX, bytes_of(key, KEY_SIZE));
}

uint64_t secrets_hash(struct bytes secrets, struct id *key_id)
{
	uint8_t key[KEY_SIZE], hash[crypto_generichash_BYTES_MIN];

	if (secrets.len == 0)
		return 0;
	if (id_is_none(*key_id))
		randombytes_buf(key_id->b, sizeof(key_id->b));
	load_or_create_key(*key_id, key);
	crypto_generichash(hash, sizeof(hash), secrets.data, secrets.len, key, sizeof(key));
	return get_u64(hash) | 1;
}
