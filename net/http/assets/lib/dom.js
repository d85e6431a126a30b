// A small virtual DOM. Views describe elements with h(), and patch() changes only what differs,
// which preserves focus, selection, scroll positions and typed input. Strings always become text.

/**
 * Attributes, `on…` handlers and three special properties:
 *   key       identifies the element among its siblings
 *   linger    keeps a removed element, marked `data-gone`, while it has the focus or a selection
 *   rendered  is called with the element after each patch
 * `value` and `checked` are attributes, so they only set a field's default.
 * @typedef {Record<string, any>} Props
 * @typedef {{tag: string, props: Props, children: View[]}} VElement
 * @typedef {VElement | string | number | boolean | null | undefined} Leaf
 * @typedef {Leaf | (() => VElement) | {length: number, [index: number]: View}} View
 */

const SVG = 'http://www.w3.org/2000/svg';
const SPECIAL = new Set(['key', 'linger', 'rendered']);

/** @type {WeakMap<Node, {key: string, props: Props}>} */
const mounted = new WeakMap();

/** @type {(tag: string, props?: Props, ...children: View[]) => VElement} */
export const h = (tag, props = {}, ...children) => ({ tag, props, children });

/**
 * Give each child a key. The default is its position, counting omitted children, so that a
 * conditional element does not displace its siblings.
 * @param {View} view
 * @param {string} position
 * @param {Map<string, VElement | string>} out
 */
function flatten(view, position, out) {
  if (Array.isArray(view)) {
    view.forEach((child, index) => flatten(child, `${position}.${index}`, out));
  } else if (typeof view === 'function') {
    flatten(view(), position, out);
  } else if (typeof view === 'string' || typeof view === 'number') {
    if (view !== '') out.set(position, String(view));
  } else if (view && view !== true && 'tag' in view) {
    const key = `${view.tag} ${view.props.key ?? position}`;
    out.set(out.has(key) ? key + position : key, view);
  }
  return out;
}

/** @param {Node} node */
export function hasSelection(node) {
  const selection = getSelection();
  return selection?.type === 'Range' && selection.containsNode(node, true);
}

/** @param {ChildNode} node */
function remove(node) {
  const focused = node.contains(document.activeElement);
  const selected = () => hasSelection(node) && node.contains(getSelection()?.anchorNode ?? null);
  if (node instanceof Element && mounted.get(node)?.props.linger && (focused || selected())) {
    node.setAttribute('data-gone', '');
    return;
  }
  const region = focused && node.parentElement?.closest('[tabindex]');
  if (region instanceof HTMLElement) region.focus({ preventScroll: true });
  node.remove();
}

/** @type {(element: Element, before: Props, after: Props) => void} */
function patchProps(element, before, after) {
  if (after.linger) element.removeAttribute('data-gone');
  for (const name of Object.keys({ ...before, ...after })) {
    const value = after[name];
    if (SPECIAL.has(name) || value === before[name]) continue;
    if (name.startsWith('on')) Reflect.set(element, name, value ?? null);
    else if (value === false || value == null) element.removeAttribute(name);
    else element.setAttribute(name, value === true ? '' : value);
  }
}

/** @type {(parent: Element, view: VElement | string) => ChildNode} */
function create(parent, view) {
  if (typeof view === 'string') return document.createTextNode(view);
  return document.createElementNS(view.tag === 'svg' ? SVG : parent.namespaceURI, view.tag);
}

/** @type {(node: Node, key: string, view: VElement | string) => void} */
function update(node, key, view) {
  if (typeof view === 'string') {
    const text = /** @type {Text} */ (node);
    if (!view.startsWith(text.data)) text.data = view;
    else if (view.length > text.length) text.appendData(view.slice(text.length));
    mounted.set(node, { key, props: {} });
    return;
  }
  const element = /** @type {Element} */ (node);
  patchProps(element, mounted.get(node)?.props ?? {}, view.props);
  mounted.set(node, { key, props: view.props });
  patch(element, view.children);
  view.props.rendered?.(element);
}

/**
 * Make the children of `parent` match `view`.
 * @type {(parent: Element, view: View) => void}
 */
export function patch(parent, view) {
  const wanted = flatten(view, '', new Map());
  /** @type {Map<string, ChildNode>} */
  const existing = new Map();
  for (const node of [...parent.childNodes]) {
    const key = mounted.get(node)?.key ?? '';
    if (wanted.has(key)) existing.set(key, node);
    else remove(node);
  }
  let next = parent.firstChild;
  for (const [key, child] of wanted) {
    const node = existing.get(key) ?? create(parent, child);
    while (node.isConnected && next instanceof Element && !wanted.has(mounted.get(next)?.key ?? '')) {
      next = next.nextSibling; // a lingering element keeps its place
    }
    // Moving a node clears its focus and selection, so move the others around it.
    const stays = node === next || node.contains(document.activeElement) ||
      (node.isConnected && hasSelection(node));
    if (stays) next = node.nextSibling;
    else parent.insertBefore(node, next);
    update(node, key, child);
  }
}
