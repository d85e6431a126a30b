/* Opens and closes the I/O drivers, and dispatches effects to them. */
#include "net/uv/drivers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/must.h"
#include "core/config/config.h"
#include "core/os/clock.h"
#include "core/os/pages.h"
#include "core/proto/node_info.h"
#include "net/uv/blob_cache.h"
#include "net/uv/external_file.h"

#define CLOSE_TIMEOUT_MS 3000u /* enough for a slow disk sync and for flushing the streams */

static const char *const port_descriptions[] = {
	[LISTENER_SCHEDULERS] = "gossip of schedulers",
	[LISTENER_ALL] = "gossip of all nodes",
	[LISTENER_RPC] = "RPC between nodes",
};

static enum err bind_error(enum listener_kind listener, struct addr addr, int errnum,
			   char error[DRIVERS_ERROR_MAX])
{
	const char *description = port_descriptions[listener];

	must(errnum > 0);
	if (errnum == EADDRINUSE)
		snprintf(error, DRIVERS_ERROR_MAX, "port %u (%s) is in use", addr.port,
			 description);
	else if (errnum == EADDRNOTAVAIL)
		snprintf(error, DRIVERS_ERROR_MAX,
			 "cannot listen on %s: this machine does not have that address",
			 addr_ip_text(addr).s);
	else
		snprintf(error, DRIVERS_ERROR_MAX, "cannot listen on port %u (%s): %s", addr.port,
			 description, strerror(errnum));
	return errnum == EADDRINUSE ? ERR_EXISTS : ERR_REFUSED;
}

static enum err open_port(struct drivers *d, enum listener_kind listener, struct addr addr,
			  char error[DRIVERS_ERROR_MAX])
{
	int rc = streams_listen(d->streams, listener, &addr);

	if (rc == 0 && listener != LISTENER_RPC) {
		enum view view = listener == LISTENER_SCHEDULERS ? VIEW_SCHEDULERS : VIEW_ALL;

		rc = udp_open(&d->udp[view], &d->loop, listener, &addr, &d->recv_batch, d->sink);
		d->has_udp[view] = rc == 0;
	}
	return rc == 0 ? OK : bind_error(listener, addr, rc, error);
}

static enum err open_ports(struct drivers *d, const struct loop_options *options,
			   char error[DRIVERS_ERROR_MAX])
{
	const struct addr base = options->addr;
	enum err err = open_port(d, LISTENER_RPC, base, error);

	if (err == OK && (options->roles & ROLE_SCHEDULER))
		err = open_port(d, LISTENER_SCHEDULERS,
				addr_with_port(base, (uint16_t)(base.port + VIEW_PORT_STEP)),
				error);
	if (err == OK)
		err = open_port(d, LISTENER_ALL,
				addr_with_port(base, (uint16_t)(base.port + 2 * VIEW_PORT_STEP)),
				error);
	return err;
}

static enum err open_local_socket(struct drivers *d, const struct loop_options *options,
				  char error[DRIVERS_ERROR_MAX])
{
	const char *path = options->socket;
	char parent[256];

	if (path[0] == 0)
		return OK;
	snprintf(parent, sizeof parent, "%s", path);
	char *slash = strrchr(parent, '/');
	if (slash != NULL && slash != parent) {
		*slash = 0;
		(void)mkdir(parent, 0755);
	}
	/* `witan agent` runs jobs as its user, whose group may have other members. */
	int rc = streams_listen_local(d->streams, path, !options->agent.is_automatic);
	if (rc == 0)
		return OK;
	if (rc == EADDRINUSE)
		snprintf(error, DRIVERS_ERROR_MAX, "local socket %s is in use by another node",
			 path);
	else if (rc == EEXIST)
		snprintf(error, DRIVERS_ERROR_MAX,
			 "cannot create local socket %s: the path exists and is not a socket",
			 path);
	else
		snprintf(error, DRIVERS_ERROR_MAX, "cannot create local socket %s: %s", path,
			 strerror(rc));
	return ERR_REFUSED;
}

/* --- multicast --- */

static void log_line(void *context, enum log_level level, const char *text)
{
	const struct loop_options *options = context;

	options->log(options->log_context, level, clock_wall_us(), "", text);
}

void drivers_start_multicast(struct drivers *d, const struct loop_options *options)
{
	const struct multicast_options multicast_options = {
		.config = options->config,
		.private_addr = options->addr,
		.log_context = (void *)(uintptr_t)options,
		.log = log_line,
	};

	if (config_discovery(options->config) & DISCOVER_MULTICAST)
		d->multicast =
			multicast_open(&d->loop, &multicast_options, &d->recv_batch, d->sink);
}

/* --- the driver set --- */

enum err drivers_open_for_discovery(struct drivers *d, struct event_sink sink,
				    char error[DRIVERS_ERROR_MAX])
{
	memset(d, 0, sizeof *d);
	d->sink = sink;
	/* One thread per disk lane, plus some for preallocation and signature checks. With fewer,
	 * the store could wait behind a read of job output. */
	setenv("UV_THREADPOOL_SIZE", "8", 0);
	int rc = -uv_loop_init(&d->loop);

	if (rc == 0) {
		rc = deadline_timer_open(&d->timer, &d->loop);
		if (rc != 0)
			uv_loop_close(&d->loop);
	}
	if (rc != 0) {
		snprintf(error, DRIVERS_ERROR_MAX, "cannot create the event loop: %s",
			 strerror(rc));
		return ERR_IO;
	}
	d->pool = blocking_pool_open(&d->loop);
	resolver_init(&d->resolver, d->pool, sink);
	d->fetcher = fetcher_open(&d->loop, NULL, FETCHER_IDLE_MS, sink);
	return OK;
}

enum err drivers_open(struct drivers *d, const struct loop_options *options, struct event_sink sink,
		      char error[DRIVERS_ERROR_MAX])
{
	struct data_dir data_dir;
	enum err err = data_dir_open(&data_dir, options->root, error);

	if (err != OK)
		return err;
	if (options->on_locked)
		options->on_locked(options->log_context, options->root);
	if ((options->roles & ROLE_SCHEDULER) && !blob_cache_discard(options->root)) {
		snprintf(error, DRIVERS_ERROR_MAX,
			 "cannot delete the files that this node has cached as a worker, in "
			 "%s/files: %s",
			 options->root, strerror(errno));
		data_dir_close(&data_dir);
		return ERR_IO;
	}
	/* A member-only node needs one thread for its few files and one for signature checks. */
	if (options->roles == ROLE_MEMBER)
		setenv("UV_THREADPOOL_SIZE", "2", 0);
	err = drivers_open_for_discovery(d, sink, error);
	if (err != OK) {
		data_dir_close(&data_dir);
		return err;
	}
	d->data_dir = data_dir;
	d->streams = streams_open(&d->loop, options->addr, sink);
	d->disk = disk_driver_open(&d->loop, &d->data_dir, sink);
	d->verifier = verifier_open(&d->loop, sink);
	d->keeper = keeper_link_open(&d->loop, options->root, options->identity->id,
				     options->config, sink);
	if (options->held_ports)
		held_ports_close(options->held_ports);
	err = open_ports(d, options, error);
	if (err == OK)
		err = open_local_socket(d, options, error);
	if (err != OK)
		(void)drivers_close(d); /* cannot time out: no work has been submitted */
	return err;
}

void drivers_start_accepting(struct drivers *d)
{
	if (!d->accepting)
		streams_start_accepting(d->streams);
	d->accepting = true;
}

void drivers_trim(struct drivers *d)
{
	pages_discard(&d->recv_batch, sizeof d->recv_batch);
	streams_trim(d->streams);
}

static void send_packet(struct drivers *d, const struct effect *effect)
{
	enum view view = effect->send.listener == LISTENER_SCHEDULERS ? VIEW_SCHEDULERS : VIEW_ALL;

	if (effect->send.listener == LISTENER_MULTICAST) {
		if (d->multicast != NULL)
			multicast_send(d->multicast, effect->send.body);
		return;
	}
	must(effect->send.listener == LISTENER_SCHEDULERS || effect->send.listener == LISTENER_ALL);
	if (d->has_udp[view] && effect->send.to.family != ADDR_NONE)
		udp_send(&d->udp[view], effect->send.to, effect->send.body);
}

static void check_link(struct drivers *d, const struct effect *effect)
{
	const struct event event = {
		.kind = EVENT_LINK_ACKED,
		.link = {.peer = effect->frame.peer, .purpose = effect->frame.purpose},
	};

	if (stream_is_acked(d->streams, effect->frame.peer.link))
		sink_defer(&d->sink, &event);
}

int drivers_dispatch(struct drivers *d, const struct effect *effect)
{
	switch ((int)effect->kind) {
	case EFFECT_PACKET:
		send_packet(d, effect);
		return 0;
	case EFFECT_DIAL:
		if (effect->stream.body.len > 0)
			stream_dial_session(d->streams, effect->stream.conn, effect->stream.body);
		else
			stream_dial(d->streams, effect->stream.conn, effect->stream.to);
		return 0;
	case EFFECT_OUTPUT:
		stream_write_stored(d->streams, effect->stream.conn, effect->stream.body,
				    effect->storage);
		return 0;
	case EFFECT_HANGUP:
		stream_hangup(d->streams, effect->stream.conn);
		return 0;
	case EFFECT_CHECK_LINK:
		check_link(d, effect);
		return 0;
	case EFFECT_APPEND:
	case EFFECT_SYNC:
	case EFFECT_PUT:
	case EFFECT_TRUNCATE:
	case EFFECT_REMOVE:
	case EFFECT_CLEAR_DIR:
	case EFFECT_RENAME:
	case EFFECT_READ:
		if (effect->kind == EFFECT_READ && effect->disk.file[0] == '/')
			external_file_read(d->pool, &d->sink, effect);
		else
			disk_driver_submit(d->disk, effect);
		return 0;
	case EFFECT_MULTICAST_REJOIN:
		if (d->multicast != NULL)
			multicast_rejoin(d->multicast);
		return 0;
	case EFFECT_VERIFY:
		verifier_submit(d->verifier, effect);
		return 0;
	case EFFECT_RESOLVE:
		resolver_submit(&d->resolver, effect);
		return 0;
	case EFFECT_FETCH:
		fetcher_submit(d->fetcher, effect);
		return 0;
	default:
		must(effect->kind == EFFECT_KEEPER);
		return keeper_link_send(d->keeper, effect->send.body);
	}
}

void drivers_flush(struct drivers *d)
{
	stream_flush(d->streams);
	disk_driver_flush(d->disk);
	keeper_link_flush(d->keeper);
	verifier_flush(d->verifier);
}

static void on_close_timeout(uv_timer_t *timer)
{
	*(bool *)timer->data = true;
}

/* Run the loop until all handles and requests are done. Returns false on timeout. */
static bool drain_loop(struct drivers *d)
{
	uv_timer_t timeout;
	bool timed_out = false;

	uv_timer_init(&d->loop, &timeout);
	timeout.data = &timed_out;
	uv_timer_start(&timeout, on_close_timeout, CLOSE_TIMEOUT_MS, 0);
	uv_unref((uv_handle_t *)&timeout);
	while (!timed_out && uv_run(&d->loop, UV_RUN_ONCE) != 0)
		continue;
	if (timed_out)
		return false;
	uv_close((uv_handle_t *)&timeout, NULL);
	uv_run(&d->loop, UV_RUN_DEFAULT);
	return true;
}

bool drivers_close(struct drivers *d)
{
	const bool fully_open = d->streams != NULL; /* false if opened only for discovery */

	if (fully_open)
		streams_close(d->streams);
	for (int view = 0; view < VIEW_COUNT; view++)
		if (d->has_udp[view])
			udp_close(&d->udp[view]);
	if (d->multicast != NULL)
		multicast_close(d->multicast);
	blocking_pool_close(d->pool);
	fetcher_close(d->fetcher);
	if (fully_open)
		keeper_link_close(d->keeper);
	deadline_timer_close(&d->timer);
	if (!drain_loop(d))
		return false;
	if (fully_open) {
		disk_driver_close(d->disk);
		verifier_close(d->verifier);
		data_dir_close(&d->data_dir);
	}
	int rc = uv_loop_close(&d->loop);
	must(rc == 0);
	return true;
}
