/* umoci unpacks each layer into an overlay of those below, as an image with only that layer. So umoci
 * interprets the archive and checks its digest, and the kernel records what it has changed. */
#include "sched/image/stack.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/image/files.h"
#include "sched/image/id_range.h"
#include "sched/image/layers.h"
#include "sched/image/user.h"

/* In the scratch directory: the layout of one layer, and the overlay's directories. */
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
		      const char *image, int entry_fd)
{
	const char *mode = stack->has_owners ? "--rootless=false" : "--rootless";
	const struct fd_path root = fd_path(entry_fd, IMAGE_ROOT);
	const struct tool_call call = {
		.argv = ARGV("umoci", "raw", "unpack", mode, "--image", image, root.s),
		.directory = r->scratch->fd,
		.progress = "unpacking the image",
		.keeps_owners = stack->has_owners};

	(void)fcntl(entry_fd, F_SETFD, 0);
	return tool_run(&call, r->error);
}

/* Empties STEP, and returns the stack as a directory whose changes go to STEP/OVERLAY_UPPER. */
static int open_writable(const struct layer_stack *stack, const struct unpack_request *r,
			 int step_fd)
{
	int fd = -1;

	(void)tree_empty(step_fd);
	if (stack->count > 0)
		fd = overlay_open(&(struct overlay){r->cache, stack->keys, stack->count, "."},
				  step_fd);
	else if (mkdirat(step_fd, OVERLAY_UPPER, 0700) == 0)
		fd = directory_open(step_fd, OVERLAY_UPPER);
	r->error->has_unknown_cause = fd < 0;
	return fd;
}

static bool add_layer(struct layer_stack *stack, const struct unpack_request *r, int step_fd,
		      json_t *descriptor)
{
	const struct cache_key key = next_key(stack, r->config);

	if (push(stack, key, cache_use(r->cache, key.s)))
		return true;
	const int fd = open_writable(stack, r, step_fd);

	if (fd < 0)
		return false;
	const bool is_unpacked = layers_select(step_fd, descriptor, next_digest(stack, r->config))
					 ? run_umoci(stack, r, STEP ":" LAYOUT_TAG, fd)
					 : pull_fail_errno(r->error, "create a file in the cache");

	close(fd);
	if (!is_unpacked)
		return false;
	const uint64_t size = tree_size(step_fd);

	if (!pull_check_quota(r->error, stack_size(stack) + size, r->cache->quota))
		return false;
	return push(stack, key,
		    cache_add(r->cache, r->scratch, STEP "/" OVERLAY_UPPER, key.s, size)) ||
	       pull_fail_errno(r->error, "add it to the cache");
}

static bool add_layers(struct layer_stack *stack, const struct unpack_request *r, int step_fd,
		       const json_t *descriptors)
{
	while (next_digest(stack, r->config))
		if (!add_layer(stack, r, step_fd, json_array_get(descriptors, stack->count)))
			return false;
	const int fd = open_writable(stack, r, step_fd);

	if (fd < 0)
		return false;
	const bool is_saved = image_user_save_accounts(fd, r->image_fd);

	fd_close(fd);
	return is_saved || pull_fail_errno(r->error, "copy its /etc/passwd and /etc/group");
}

static bool unpack_stacked(struct layer_stack *stack, const struct unpack_request *r,
			   const json_t *descriptors)
{
	if (mkdirat(r->scratch->fd, STEP, 0700) != 0)
		return pull_fail_errno(r->error, "create a directory in the cache");
	const int step_fd = directory_open(r->scratch->fd, STEP);
	const bool ok = add_layers(stack, r, step_fd, descriptors);

	(void)tree_empty(step_fd);
	fd_close(step_fd);
	if (!ok)
		stack_release(stack);
	return ok;
}

bool stack_unpack(struct layer_stack *stack, const struct unpack_request *r, struct bytes manifest)
{
	json_t *document = json_loadb((const char *)manifest.data, manifest.len, 0, NULL);
	const json_t *descriptors = json_object_get(document, "layers");
	const bool tries_stack = can_stack(r->config) &&
				 json_array_size(descriptors) == json_array_size(r->config->layers);
	const bool is_stacked = tries_stack && unpack_stacked(stack, r, descriptors);

	json_decref(document);
	if (is_stacked)
		return true;
	/* On a file system without extended attributes, an overlay cannot record every change. */
	if (tries_stack && !r->error->has_unknown_cause)
		return false;
	return run_umoci(stack, r, LAYOUT, r->image_fd);
}
