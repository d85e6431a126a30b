/* umoci unpacks each layer into an overlay of those below, as an image with only that layer. So umoci
 * interprets the archive and checks its digest, and the kernel records what it has changed. */
#include "sched/worker/image/stack.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "sched/worker/image/files.h"
#include "sched/worker/image/id_range.h"
#include "sched/worker/image/layers.h"
#include "sched/worker/image/user.h"
#include "sched/worker/report/report.h"

/* In the scratch directory: the layout of one layer, and the overlay's directories. Beside it, each
 * layer so far has its key as its name: a new directory, or a link into the cache. */
#define STEP "step"

static const char *next_digest(const struct layer_stack *stack, const struct image_config *config)
{
	return json_string_value(json_array_get(config->layers, stack->count));
}

static struct cache_key next_key(const struct layer_stack *stack, const struct image_config *config)
{
	const char *below = stack->count > 0 ? stack->keys[stack->count - 1].s : "";
	const struct cache_key key = cache_key_of("on %s %s", below, next_digest(stack, config));

	return stack->has_owners && stack->count == 0 ? id_range_cache_key(key) : key;
}

static bool push(struct layer_stack *stack, struct cache_key key, int fd)
{
	if (fd < 0)
		return false;
	stack->keys[stack->count] = key;
	stack->fds[stack->count++] = fd;
	return true;
}

static bool can_stack(const struct image_config *config)
{
	const size_t count = json_array_size(config->layers);

	return count > 0 && count <= OVERLAY_LAYERS_MAX;
}

bool stack_use(struct layer_stack *stack, const struct cache *cache, struct cache_key key,
	       const struct image_config *config)
{
	char root[128];

	snprintf(root, sizeof(root), "%s/" IMAGE_ROOT, key.s);
	if (faccessat(cache->fd, root, F_OK, 0) == 0 || !can_stack(config))
		return push(stack, key, cache_use(cache, key.s));
	while (next_digest(stack, config)) {
		const struct cache_key layer = next_key(stack, config);

		if (!push(stack, layer, cache_use(cache, layer.s))) {
			stack_release(stack);
			return false;
		}
	}
	return true;
}

uint64_t stack_size(const struct layer_stack *stack)
{
	uint64_t size = 0;

	for (uint32_t i = 0; i < stack->count; i++)
		size += cache_entry_size(stack->fds[i]);
	return size;
}

void stack_release(struct layer_stack *stack)
{
	while (stack->count > 0)
		fd_close(stack->fds[--stack->count]);
}

/* --- Unpacking --- */

static bool run_umoci(const struct layer_stack *stack, const struct unpack_request *r,
		      int directory, const char *image, int entry_fd)
{
	const char *mode = stack->has_owners ? "--rootless=false" : "--rootless";
	const struct fd_path root = fd_path(entry_fd, IMAGE_ROOT);
	const struct tool_call call = {
		.argv = ARGV("umoci", "raw", "unpack", mode, "--image", image, root.s),
		.directory = directory,
		.fills_directory = true,
		.keeps_owners = stack->has_owners};

	(void)fcntl(entry_fd, F_SETFD, 0);
	return tool_run(&call, r->error);
}

/* Empties STEP, and returns the stack as a directory whose changes go to STEP/OVERLAY_UPPER. */
static int open_writable(const struct layer_stack *stack, const struct unpack_request *r,
			 int step_fd)
{
	struct cache staged = {.fd = r->scratch->fd};
	int fd = -1;

	text_append(staged.path, sizeof(staged.path), "%s/%s", r->cache->path, r->scratch->name);
	(void)tree_empty(step_fd);
	if (stack->count > 0)
		fd = overlay_open(&(struct overlay){&staged, stack->keys, stack->count, "."},
				  step_fd);
	else if (mkdirat(step_fd, OVERLAY_UPPER, 0700) == 0)
		fd = directory_open(step_fd, OVERLAY_UPPER);
	if (fd < 0)
		r->error->cause = PULL_UNEXPLAINED;
	return fd;
}

static bool unpack_layer(const struct layer_stack *stack, const struct unpack_request *r,
			 int step_fd, json_t *descriptor)
{
	AUTO_FD fd = open_writable(stack, r, step_fd);

	if (fd < 0)
		return false;
	if (!layers_select(step_fd, descriptor, next_digest(stack, r->config)))
		return pull_fail_errno(r->error, "create a file in the cache");
	return run_umoci(stack, r, step_fd, ".:" LAYOUT_TAG, fd);
}

static bool add_layer(struct layer_stack *stack, const struct unpack_request *r, int step_fd,
		      json_t *descriptor)
{
	const struct cache_key key = next_key(stack, r->config);
	char cached[128];

	snprintf(cached, sizeof(cached), "../%s", key.s);
	if (push(stack, key, cache_use(r->cache, key.s)))
		return symlinkat(cached, r->scratch->fd, key.s) == 0 ||
		       pull_fail_errno(r->error, "create a file in the cache");
	if (!unpack_layer(stack, r, step_fd, descriptor))
		return false;
	const int fd = directory_lock(step_fd, OVERLAY_UPPER, LOCK_SH);

	if (!push(stack, key, fd) || !cache_entry_set_size(fd, tree_size(fd)))
		return pull_fail_errno(r->error, "record a layer's size");
	return renameat(step_fd, OVERLAY_UPPER, r->scratch->fd, key.s) == 0 ||
	       pull_fail_errno(r->error, "rename a layer");
}

static bool add_layers(struct layer_stack *stack, const struct unpack_request *r, int step_fd,
		       const json_t *descriptors)
{
	while (next_digest(stack, r->config) && stack_size(stack) <= r->cache->quota)
		if (!add_layer(stack, r, step_fd, json_array_get(descriptors, stack->count)))
			return false;
	AUTO_FD fd = open_writable(stack, r, step_fd);

	if (fd < 0)
		return false;
	return image_user_save_accounts(fd, r->image_fd) ||
	       pull_fail_errno(r->error, "copy its /etc/passwd and /etc/group");
}

static bool unpack_stacked(struct layer_stack *stack, const struct unpack_request *r,
			   const json_t *descriptors)
{
	if (mkdirat(r->scratch->fd, STEP, 0700) != 0)
		return pull_fail_errno(r->error, "create a directory in the cache");
	AUTO_FD step_fd = directory_open(r->scratch->fd, STEP);
	const bool ok = add_layers(stack, r, step_fd, descriptors);

	(void)tree_empty(step_fd);
	if (ok)
		return true;
	for (uint32_t i = 0; i < stack->count; i++)
		tree_empty_at(r->scratch->fd, stack->keys[i].s);
	stack_release(stack);
	return false;
}

bool stack_unpack(struct layer_stack *stack, const struct unpack_request *r, struct bytes manifest)
{
	json_auto_t *document = json_loadb((const char *)manifest.data, manifest.len, 0, NULL);
	const json_t *descriptors = json_object_get(document, "layers");

	if (can_stack(r->config) &&
	    json_array_size(descriptors) == json_array_size(r->config->layers)) {
		if (unpack_stacked(stack, r, descriptors))
			return true;
		if (r->error->cause != PULL_UNEXPLAINED)
			return false;
		/* Without extended attributes, for example, an overlay cannot record every change. */
		report_hint("the image's layers could not be unpacked separately");
	}
	return run_umoci(stack, r, r->scratch->fd, LAYOUT, r->image_fd);
}

void stack_add_to_cache(const struct layer_stack *stack, const struct cache *cache,
			const struct scratch *scratch)
{
	/* This fails for the layers that the cache has. */
	for (uint32_t i = 0; i < stack->count; i++)
		(void)renameat(scratch->fd, stack->keys[i].s, cache->fd, stack->keys[i].s);
}
