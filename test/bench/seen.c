/* seen N SECONDS SOCKET…: ends well as soon as the nodes behind all those local sockets count N members. One process that
 * asks them all takes a millisecond for a hundred; a hundred commands would take as long as what is measured. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "core/base/id.h"

#define ANSWER_MS 1000
#define PAUSE_NS  5000000

static bool sees(const char *socket, uint64_t members)
{
	static struct config config;
	struct client c;
	struct bytes body;
	char why[CONFIG_ERROR_MAX];
	bool good;

	config_init(&config);
	if (config_set(&config, "socket", socket, ORIGIN_FLAG, why) != OK)
		return false;
	good = client_open(&c, &config) == 0 &&
	       client_call(&c, RPC_STATUS, id_none, bytes_of("", 0), ANSWER_MS, &body) == 0 &&
	       row_number(body, 0, "members") == members;
	client_close(&c);
	return good;
}

int main(int argc, char **argv)
{
	const struct timespec pause = {.tv_nsec = PAUSE_NS};

	if (argc < 4)
		return 64;
	uint64_t members = strtoull(argv[1], NULL, 10);
	time_t until = time(NULL) + (time_t)strtoull(argv[2], NULL, 10);

	for (int i = 3; i < argc; i++)
		while (!sees(argv[i], members)) {
			if (time(NULL) > until) {
				fprintf(stderr, "not %s members: %s\n", argv[1], argv[i]);
				return 1;
			}
			nanosleep(&pause, NULL);
		}
	return 0;
}
