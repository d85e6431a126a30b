/* Decompresses gzip with zlib, which checks each member's CRC and length. libarchive's filter does not. */
#pragma once

#include "sched/files/archive/tar_reader.h"

struct gzip_reader;

/* Call first, with the dlopen() handle of a library that depends on zlib. After a failure, dlerror()
 * tells why. */
bool gzip_reader_load(void *library);
/* `start` is the piece that was last read from `source`. Returns NULL if it does not begin like gzip. */
struct gzip_reader *gzip_reader_open(struct tar_source source, struct bytes start);
void gzip_reader_close(struct gzip_reader *reader);
/* The content, which is unverified until gzip_reader_finish(). Only its last piece is short. */
struct tar_source gzip_reader_content(struct gzip_reader *reader);
/* Verify the rest. Garbage is whatever follows the last member, unless that is all zeros. */
bool gzip_reader_finish(struct gzip_reader *reader, bool allows_garbage);
/* Why a call has failed, or NULL. */
const char *gzip_reader_error(const struct gzip_reader *reader);
