/**
 * Builds and updates the document. A string always becomes a text node, so nothing that a user wrote is parsed as
 * markup. An update changes only what differs, which keeps focus, selection and scroll positions.
 */

export type Child = Node | string | false | undefined | readonly Child[];

const events = [
  "onclick",
  "oninput",
  "onsubmit",
  "onpointermove",
  "onpointerleave",
] as const;
type Handlers = Partial<Pick<GlobalEventHandlers, typeof events[number]>>;

/** An element with a `key` is only ever updated to an element with the same key. */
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
    : [new Text(child || "")];
}

/** Makes the children of `parent` equal to `children`. */
export function render(parent: Element, children: Child): void {
  const wanted = nodesOf(children);
  const keys = new Set(wanted.map(keyOf));
  for (const old of [...parent.children]) {
    if (keyOf(old) !== null && !keys.has(keyOf(old))) old.remove();
  }
  for (const [at, node] of wanted.entries()) {
    const old = parent.childNodes[at];
    if (old === undefined) parent.append(node);
    else if (keyOf(old) !== keyOf(node)) old.before(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (node instanceof Element) update(old as Element, node);
    else if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
  }
  while (parent.childNodes.length > wanted.length) parent.lastChild!.remove();
}

function keyOf(node: Node): string | null {
  return node instanceof Element ? node.getAttribute("key") : null;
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
  render(old, [...wanted.childNodes]);
}
