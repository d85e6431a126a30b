/* Appends JSON strings to a request body. */
#pragma once

#include "core/cloud/url.h"

/* Each appends the literal `prefix`, and then one JSON value. */
void json_body_string(struct url_builder *body, const char *prefix, struct bytes text);
void json_body_base64(struct url_builder *body, const char *prefix, struct bytes data);
void json_body_number(struct url_builder *body, const char *prefix, uint64_t number);
