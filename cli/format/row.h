#include "cli/format/listing_reader.h"
