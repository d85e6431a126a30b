/* The decoders of enrolment: invites, their requests and records, certified labels, and enrol_info. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/enrol_info.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/auth/certified_record.h"
#include "sched/shared/auth/invite_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_round_trip(const struct invite *invite)
{
	char text[INVITE_TEXT_MAX];
	struct invite again;

	if (invite_format(invite, text) != OK)
		return;
	must(invite_parse(text, &again) == OK);
	must(again.roles == invite->roles && again.ring.keys[0].id == invite->ring.keys[0].id);
	must(memcmp(again.secret, invite->secret, sizeof(again.secret)) == 0);
}

static void check_invite(struct bytes input)
{
	char text[2 * INVITE_TEXT_MAX];
	struct invite invite;

	snprintf(text, sizeof(text), "%.*s", (int)input.len, (const char *)input.data);
	if (invite_parse(text, &invite) == OK)
		check_round_trip(&invite);
	/* Mutated text rarely gets past the checksum. */
	for (int secure = 0; secure < 2; secure++) {
		invite = (struct invite){.is_secure = secure};
		if (invite_decode_payload(input, &invite) == OK)
			check_round_trip(&invite);
	}
}

static void check_certified_labels(struct bytes input)
{
	struct certified_record record;
	struct selector selector;
	struct bytes value;

	if (certified_record_decode(input, &record) == OK &&
	    !certified_labels_validate(record.labels) &&
	    certified_labels_find(record.labels, BYTES("certified:a"), &value))
		must(value.len > 0);
	if (certified_constraint_parse(input, &selector))
		must(selector.certified && is_certified_constraint(input));
	if (certified_constraints_validate(input))
		must(certified_constraints_exist(input));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct invite_request request;
	struct invite_record record;
	struct enrol_info info;
	struct buffer out;

	must(sodium_init() >= 0);
	check_invite(input);
	check_certified_labels(input);
	buffer_init(&out, FRAME_MAX);
	if (invite_request_decode(input, &request) == OK)
		must(invite_request_encode(&request, &out) == OK);
	if (enrol_info_decode(input, &info) == OK)
		must(enrol_info_encode(&info, &out) == OK);
	if (invite_record_decode(input, &record) == OK) {
		(void)invite_record_has_node(&record, id_none);
		(void)invite_record_has_scheduler(&record, id_none);
		must(invite_record_encode(&record, &out) == OK);
	}
	buffer_fini(&out);
	return 0;
}
