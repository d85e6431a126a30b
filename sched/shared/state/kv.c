/* A copy-on-write AVL tree with reference-counted nodes. Each node holds a page of consecutive rows
 * and is ordered by the page's first key. */
#include "sched/shared/state/kv.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/state/kv_page.h"

struct tree_node {
	uint32_t refs; /* parent nodes and maps that point to this node */
	uint32_t height;
	struct tree_node *left;
	struct tree_node *right;
	struct kv_page *page;
	struct kv_prefix prefix; /* of the first key, so most comparisons skip the page */
};

struct kv {
	struct tree_node *root;
	size_t limit;
	size_t size;
	size_t count;
};

/* Takes over the caller's reference to `page`. */
static void set_page(struct tree_node *n, struct kv_page *page)
{
	n->page = page;
	n->prefix = kv_prefix_of(kv_page_first_key(page));
}

/* Compare `key`, whose prefix is `prefix`, with the node's first key. */
static int compare_to_node(struct bytes key, struct kv_prefix prefix, const struct tree_node *n)
{
	int by_prefix = kv_prefix_cmp(prefix, n->prefix);

	return by_prefix != 0 ? by_prefix : bytes_cmp(key, kv_page_first_key(n->page));
}

static struct tree_node *node_ref(struct tree_node *n)
{
	if (n != NULL)
		n->refs++;
	return n;
}

/* The tree is at most 1.44 log2(n) high, so the recursion is shallow. */
static void node_unref(struct tree_node *n)
{
	if (n == NULL || --n->refs > 0)
		return;
	node_unref(n->left);
	node_unref(n->right);
	kv_page_unref(n->page);
	free(n);
}

/* Exchange a reference to `n` for one to an unshared node, copying `n` if needed. */
static struct tree_node *make_exclusive(struct tree_node *n)
{
	struct tree_node *copy;

	must(n->refs > 0);
	if (n->refs == 1)
		return n;
	copy = must_malloc(sizeof(*copy));
	*copy = *n;
	copy->refs = 1;
	node_ref(copy->left);
	node_ref(copy->right);
	copy->page->refs++;
	n->refs--;
	return copy;
}

static uint32_t height(const struct tree_node *n)
{
	return n == NULL ? 0 : n->height;
}

static void update_height(struct tree_node *n)
{
	uint32_t left = height(n->left), right = height(n->right);

	n->height = 1 + (left > right ? left : right);
}

static struct tree_node *rotate_right(struct tree_node *n)
{
	struct tree_node *top = make_exclusive(n->left);

	n->left = top->right;
	top->right = n;
	update_height(n);
	update_height(top);
	return top;
}

static struct tree_node *rotate_left(struct tree_node *n)
{
	struct tree_node *top = make_exclusive(n->right);

	n->right = top->left;
	top->left = n;
	update_height(n);
	update_height(top);
	return top;
}

/* `n` must be unshared, and its children's heights may differ by at most two. */
static struct tree_node *balance(struct tree_node *n)
{
	must(n->refs == 1);
	if (height(n->left) > height(n->right) + 1) {
		n->left = make_exclusive(n->left);
		if (height(n->left->right) > height(n->left->left))
			n->left = rotate_left(n->left);
		return rotate_right(n);
	}
	if (height(n->right) > height(n->left) + 1) {
		n->right = make_exclusive(n->right);
		if (height(n->right->left) > height(n->right->right))
			n->right = rotate_right(n->right);
		return rotate_left(n);
	}
	update_height(n);
	return n;
}

/* This and the next three functions consume a reference to `n` and return a reference to the new
 * root of the subtree. */
static struct tree_node *insert(struct tree_node *n, struct kv_page *page)
{
	if (n == NULL) {
		n = must_malloc(sizeof(*n));
		*n = (struct tree_node){.refs = 1, .height = 1};
		set_page(n, page);
		return n;
	}
	n = make_exclusive(n);
	if (bytes_cmp(kv_page_first_key(page), kv_page_first_key(n->page)) < 0)
		n->left = insert(n->left, page);
	else
		n->right = insert(n->right, page);
	return balance(n);
}

/* Replace the page whose first key is `key`, which must exist. */
static struct tree_node *replace_page(struct tree_node *n, struct bytes key, struct kv_page *page)
{
	must(n != NULL);
	n = make_exclusive(n);
	int order = bytes_cmp(key, kv_page_first_key(n->page));
	if (order < 0) {
		n->left = replace_page(n->left, key, page);
	} else if (order > 0) {
		n->right = replace_page(n->right, key, page);
	} else {
		kv_page_unref(n->page);
		set_page(n, page);
	}
	return n;
}

/* Remove the leftmost node. The caller gets a reference to its page in `*min`. */
static struct tree_node *remove_min(struct tree_node *n, struct kv_page **min)
{
	n = make_exclusive(n);
	if (n->left != NULL) {
		n->left = remove_min(n->left, min);
		return balance(n);
	}
	*min = n->page;
	(*min)->refs++;
	struct tree_node *rest = node_ref(n->right);
	node_unref(n);
	return rest;
}

/* Remove the node whose first key is `key`, which must exist. */
static struct tree_node *remove_node(struct tree_node *n, struct bytes key)
{
	must(n != NULL);
	n = make_exclusive(n);
	int order = bytes_cmp(key, kv_page_first_key(n->page));
	if (order < 0) {
		n->left = remove_node(n->left, key);
	} else if (order > 0) {
		n->right = remove_node(n->right, key);
	} else if (n->left == NULL || n->right == NULL) {
		struct tree_node *rest = node_ref(n->left == NULL ? n->right : n->left);

		node_unref(n);
		return rest;
	} else {
		struct kv_page *min;

		n->right = remove_min(n->right, &min);
		kv_page_unref(n->page);
		set_page(n, min);
	}
	return balance(n);
}

/* Where a key is or would be inserted: in the last page that starts at or before it, or else in the
 * first page. */
struct position {
	struct tree_node *node; /* NULL if the map is empty */
	bool shared;            /* a node on the path from the root is shared with a snapshot */
	bool found;
	struct kv_row row; /* the row if found; else only its offset, the insertion point */
};

static struct position find(const struct kv *kv, struct bytes key)
{
	struct position pos = {0};
	struct tree_node *min = NULL;
	struct kv_prefix prefix = kv_prefix_of(key);
	bool shared = false;

	for (struct tree_node *n = kv->root; n != NULL;) {
		/* Prefetch both children while the comparison decides between them. */
		__builtin_prefetch(n->left);
		__builtin_prefetch(n->right);
		shared = shared || n->refs > 1;
		if (compare_to_node(key, prefix, n) < 0) {
			min = n;
			n = n->left;
		} else {
			pos.node = n;
			pos.shared = shared;
			n = n->right;
		}
	}
	if (pos.node == NULL) {
		pos.node = min;
		pos.shared = shared;
	}
	if (pos.node != NULL && kv_page_lower_bound(pos.node->page, key, &pos.row))
		pos.found = bytes_equal(pos.row.key, key);
	return pos;
}

struct kv *kv_open(size_t limit)
{
	struct kv *kv = must_malloc(sizeof(*kv));

	*kv = (struct kv){.limit = limit};
	return kv;
}

void kv_close(struct kv *kv)
{
	if (kv == NULL)
		return;
	kv_clear(kv);
	free(kv);
}

void kv_clear(struct kv *kv)
{
	node_unref(kv->root);
	kv->root = NULL;
	kv->size = 0;
	kv->count = 0;
}

enum err kv_get(const struct kv *kv, struct bytes key, struct bytes *value)
{
	struct position pos = find(kv, key);

	if (!pos.found)
		return ERR_NOT_FOUND;
	*value = pos.row.value;
	return OK;
}

/* Find the first row of `page` with a key greater than `after`. */
static bool next_row(const struct kv_page *page, struct bytes after, struct kv_row *row)
{
	if (!kv_page_lower_bound(page, after, row))
		return false;
	if (!bytes_equal(row->key, after))
		return true;
	if (row->offset + row->len == page->len)
		return false;
	*row = kv_page_row_at(page, row->offset + row->len);
	return true;
}

enum err kv_next(const struct kv *kv, struct bytes after, struct bytes *key, struct bytes *value)
{
	const struct tree_node *current = NULL, *next = NULL;
	struct kv_prefix prefix = kv_prefix_of(after);
	struct kv_row row;

	for (const struct tree_node *n = kv->root; n != NULL;) {
		if (compare_to_node(after, prefix, n) < 0) {
			next = n;
			n = n->left;
		} else {
			current = n;
			n = n->right;
		}
	}
	if (current == NULL || !next_row(current->page, after, &row)) {
		if (next == NULL)
			return ERR_NOT_FOUND;
		row = kv_page_row_at(next->page, 0);
	}
	*key = row.key;
	*value = row.value;
	return OK;
}

size_t kv_size(const struct kv *kv)
{
	return kv->size;
}

size_t kv_count(const struct kv *kv)
{
	return kv->count;
}

bool kv_has_space(const struct kv *kv, size_t extra)
{
	must(kv->size <= kv->limit);
	return extra <= kv->limit - kv->size;
}

/* Replace the page at `pos`, copying the path to it if that is shared. */
static void set_page_at(struct kv *kv, const struct position *pos, struct kv_page *page)
{
	if (pos->shared) {
		kv->root = replace_page(kv->root, kv_page_first_key(pos->node->page), page);
		return;
	}
	kv_page_unref(pos->node->page);
	set_page(pos->node, page);
}

/* Appending to a full page starts a new one instead of splitting it, so sequential inserts leave
 * full pages. */
static bool needs_new_page(const struct position *pos, size_t len)
{
	return pos->node == NULL || (pos->row.offset == pos->node->page->len &&
				     pos->node->page->len + len > KV_PAGE_MAX);
}

static void put_at(struct kv *kv, const struct position *pos, struct bytes key, struct bytes value)
{
	uint32_t old_len = pos->found ? pos->row.len : 0;
	struct kv_page *page = pos->node == NULL ? NULL : pos->node->page;

	if (needs_new_page(pos, key.len + value.len)) {
		kv->root = insert(kv->root, kv_page_create(key, value));
		return;
	}
	/* Overwrite in place if the page is unshared and the length is unchanged. */
	if (old_len > 0 && !pos->shared && page->refs == 1 && pos->row.value.len == value.len) {
		if (value.len > 0)
			memcpy(page->bytes + pos->row.offset + (pos->row.len - value.len),
			       value.data, value.len);
		return;
	}
	page = kv_page_copy_with(page, pos->row.offset, old_len, key, value);
	struct kv_page *rest = kv_page_split(&page);
	set_page_at(kv, pos, page);
	if (rest != NULL)
		kv->root = insert(kv->root, rest);
}

enum err kv_put(struct kv *kv, struct bytes key, struct bytes value)
{
	struct position pos = find(kv, key);
	size_t old_len = pos.found ? pos.row.key.len + pos.row.value.len : 0;
	size_t new_len = key.len + value.len;

	must(key.len > 0);
	must(old_len <= kv->size);
	if (new_len > UINT32_MAX / 2 || kv->size - old_len + new_len > kv->limit)
		return ERR_FULL;
	kv->size = kv->size - old_len + new_len;
	kv->count += !pos.found;
	put_at(kv, &pos, key, value);
	return OK;
}

void kv_delete(struct kv *kv, struct bytes key)
{
	struct position pos = find(kv, key);

	if (!pos.found)
		return;
	kv->size -= pos.row.key.len + pos.row.value.len;
	kv->count--;
	if (pos.row.len == pos.node->page->len)
		kv->root = remove_node(kv->root, key);
	else
		set_page_at(kv, &pos,
			    kv_page_copy_without(pos.node->page, pos.row.offset, pos.row.len));
}

bool kv_pop_page(struct kv *kv, void (*visit)(void *context, struct bytes key, struct bytes value),
		 void *context)
{
	struct kv_page *page;
	struct kv_row row;

	if (kv->root == NULL)
		return false;
	kv->root = remove_min(kv->root, &page);
	for (uint32_t offset = 0; offset < page->len; offset += row.len) {
		row = kv_page_row_at(page, offset);
		kv->size -= row.key.len + row.value.len;
		kv->count--;
		visit(context, row.key, row.value);
	}
	kv_page_unref(page);
	return true;
}

/* Needs no stack: rotate right until the root has no left child, then free the root. A shared
 * subtree only loses a reference. */
bool kv_close_incremental(struct kv *kv, size_t max_steps)
{
	for (size_t i = 0; kv->root != NULL && i < max_steps; i++) {
		struct tree_node *top = kv->root, *left = top->left;

		if (top->refs > 1) {
			top->refs--;
			kv->root = NULL;
		} else if (left != NULL && left->refs > 1) {
			left->refs--;
			top->left = NULL;
		} else if (left != NULL) {
			top->left = left->right;
			left->right = top;
			kv->root = left;
		} else {
			kv->root = top->right;
			kv_page_unref(top->page);
			free(top);
		}
	}
	if (kv->root != NULL)
		return false;
	free(kv);
	return true;
}

void kv_move(struct kv *to, struct kv *from)
{
	must(to != from);
	must(from->size <= to->limit);
	kv_clear(to);
	to->root = from->root;
	to->size = from->size;
	to->count = from->count;
	from->root = NULL;
	kv_clear(from);
}

struct kv *kv_snapshot(const struct kv *kv)
{
	struct kv *copy = must_malloc(sizeof(*copy));

	*copy = *kv;
	node_ref(copy->root);
	return copy;
}
