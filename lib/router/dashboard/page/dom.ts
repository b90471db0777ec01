/**
 * Builds and updates the document. A string always becomes a text node, so nothing that a user wrote is parsed as
 * markup. An update changes only what differs, which keeps focus, selection and scroll positions.
 */
import { visible } from "./format.ts";

export type Child = Node | string | false | undefined | readonly Child[];

const events = [
  "onclick",
  "oninput",
  "onsubmit",
  "onpointermove",
  "onpointerleave",
] as const;
type Handlers = Partial<Pick<GlobalEventHandlers, typeof events[number]>>;

/** An element with a `key` is only ever updated to an element with the same key. The key of a link is its target. */
type Attributes = Handlers & Record<string, unknown>;

/** Creates an HTML element. `selector` is its tag with its classes: "p.note". */
export function h(
  selector: string,
  attributes: Attributes = {},
  ...children: Child[]
): Element {
  return create("http://www.w3.org/1999/xhtml", selector, attributes, children);
}

/** Like `h`, for SVG. */
export function svg(
  selector: string,
  attributes: Attributes = {},
  ...children: Child[]
): Element {
  return create("http://www.w3.org/2000/svg", selector, attributes, children);
}

function create(
  namespace: string,
  selector: string,
  attributes: Attributes,
  children: Child,
): Element {
  const [tag, ...classes] = selector.split(".");
  const element = document.createElementNS(namespace, tag!);
  element.classList.add(...classes);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === "function") Object.assign(element, { [name]: value });
    else if (value !== undefined && value !== false) {
      element.setAttribute(name, `${value}`);
    }
  }
  element.append(...nodesOf(children));
  return element;
}

/** An absent child is an empty text, so that its siblings keep their places when it appears. */
function nodesOf(child: Child): Node[] {
  if (child instanceof Node) return [child];
  return typeof child === "object"
    ? child.flatMap(nodesOf)
    : [new Text(visible(child || ""))];
}

/** Makes the children of `parent` equal to `children`. The focus stays on its element, or ends with it. */
export function render(parent: Element, children: Child): void {
  const focused = document.activeElement as HTMLElement | null;
  updateChildren(parent, nodesOf(children));
  // An element loses the focus when it moves.
  if (focused !== document.activeElement) {
    focused?.focus({ preventScroll: true });
  }
}

function updateChildren(parent: Element, wanted: readonly Node[]): void {
  const unused = Map.groupBy(parent.childNodes, keyOf);
  const nodes = wanted.map((node) => {
    const old = unused.get(keyOf(node))?.shift();
    if (old?.nodeName !== node.nodeName) {
      old?.remove();
      return node;
    }
    if (node instanceof Element) update(old as Element, node);
    else if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
    return old;
  });
  for (const old of [...unused.values()].flat()) old.remove();
  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else parent.insertBefore(node, next);
  }
}

function keyOf(node: Node): string | null {
  if (!(node instanceof Element)) return null;
  return node.getAttribute("key") ?? node.getAttribute("href");
}

function update(old: Element & Handlers, wanted: Element & Handlers): void {
  for (const name of old.getAttributeNames()) {
    // The user decides whether <details> are open.
    if (name !== "open" && !wanted.hasAttribute(name)) {
      old.removeAttribute(name);
    }
  }
  for (const { name, value } of wanted.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  if (
    old instanceof HTMLInputElement && old.hasAttribute("value") &&
    old !== document.activeElement
  ) old.value = old.defaultValue;
  for (const name of events) Object.assign(old, { [name]: wanted[name] });
  updateChildren(old, [...wanted.childNodes]);
}
