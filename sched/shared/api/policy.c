/* Codecs of the policy's record and messages. */
#include "sched/shared/api/policy.h"

#include "core/base/codec.h"

CODEC(policy_record,
      FIELD_TEXT(settings, POLICY_TEXT_MAX),
      FIELD_U32_IN(former_lease_s, 0, UINT32_MAX / 1000));

CODEC(policy_change,
      FIELD_TEXT(settings, POLICY_TEXT_MAX),
      FIELDS_IF_SET(FIELD_TEXT(known, POLICY_TEXT_MAX)));

CODEC(policy_status,
      FIELD_TEXT(settings, POLICY_TEXT_MAX),
      FIELD_TEXT(edits, POLICY_TEXT_MAX),
      FIELD_STR(refusal),
      FIELDS_IF_SET(FIELD_TEXT(stored, POLICY_TEXT_MAX), FIELD_BOOL(may_be_outdated)));
