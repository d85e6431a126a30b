/* Fuzzes the backup messages and the file reader. The input is also encrypted as a record, to reach
 * the decoders behind the authentication. */
#include <sodium.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "sched/director/model/restored_state.h"
#include "sched/shared/api/backup_appender.h"
#include "sched/shared/state/backup_file.h"
#include "test/fuzz/accepted.h"

enum { BODY_AT = 4 + BACKUP_NONCE_LEN, TAG_LEN = 16, PLAIN_MAX = 4096 };

static const uint8_t store_key[32] = {1};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Read the input as the header, as the first record, as rows and as files. */
static void read_at_each_stage(struct bytes input)
{
	for (int stage = 0; stage < 4; stage++) {
		struct backup_reader r;

		backup_reader_init(&r, store_key);
		r.has_header = stage > 0;
		r.has_origin = stage > 1;
		r.origin.has_files = stage == 3;
		r.rows_left = stage == 3 ? 0 : 4;
		if (backup_read(&r, input) == OK)
			(void)!restored_state_prepare(r.map);
		must(kv_size(r.map) <= STATE_MAX);
		backup_reader_fini(&r);
	}
}

/* Read the input as a list of files, and also as the content of each. */
static void append_files(struct bytes input)
{
	struct backup_appender *appender = backup_appender_open(
		input, store_key, input.len % 2 ? BACKUP_TO_FILE : BACKUP_TO_STREAM);
	AUTO_BUFFER records = BUFFER_INIT(FRAME_MAX);
	enum append_step step = APPEND_LEFT_OUT;

	while (step != APPEND_DONE && step != APPEND_MALFORMED) {
		step = backup_appender_next(appender);
		buffer_clear(&records);
		if (step == APPEND_READ && backup_appender_take(appender, input, &records) != OK)
			(void)backup_appender_take_failure(appender, EXIT_ERROR, input);
	}
	backup_appender_close(appender);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t record[BODY_AT + PLAIN_MAX + TAG_LEN] = {0}, nonce[BACKUP_NONCE_LEN] = {0}, key[32];
	struct backup_response response;
	struct backup_request request;

	SOMETIMES(backup_request_decode(bytes_of(data, size), &request) == OK);
	SOMETIMES(backup_response_decode(bytes_of(data, size), &response) == OK);
	read_at_each_stage(bytes_of(data, size));
	append_files(bytes_of(data, size));
	if (size > PLAIN_MAX)
		return 0;
	put_u32(record, (uint32_t)(BACKUP_NONCE_LEN + size + TAG_LEN));
	crypto_kdf_derive_from_key(key, sizeof(key), 3, "witanbak", store_key);
	crypto_aead_xchacha20poly1305_ietf_encrypt(record + BODY_AT, NULL, data, size, nonce,
						   sizeof(nonce), NULL, nonce, key);
	read_at_each_stage(bytes_of(record, BODY_AT + size + TAG_LEN));
	return 0;
}
