/* Writes a member of an event's JSON that is not the first of its object. */
#pragma once

#include <stdint.h>
#include <stdio.h>

/* NULL, an empty text and a time of 0 are null. */
void event_json_text(const char *key, const char *text, FILE *out);
void event_json_time(const char *key, uint64_t wall_us, FILE *out);
void event_json_number(const char *key, bool is_known, uint64_t number, FILE *out);
