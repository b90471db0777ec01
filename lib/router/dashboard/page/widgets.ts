/** Small parts that several views use. */
import type { Rows, Severity } from "../types.ts";
import { watch } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { count, visible } from "./format.ts";
import { currentRoute, hrefOf, type Route } from "./route.ts";

export type Tone = "good" | "warn" | "bad" | "calm";

export const severityTones: Readonly<Record<Severity, Tone>> = {
  critical: "bad",
  warning: "warn",
};

export function link(route: Route, ...children: Child[]): Element {
  return h("a", { href: hrefOf(route) }, children);
}

export function badge(tone: Tone, text: Child): Element {
  return h(`span.badge.${tone}`, {}, text);
}

export function notice(tone: Tone, ...children: Child[]): Element {
  return h(`p.notice.${tone}`, {}, children);
}

export function empty(...children: Child[]): Element {
  return h("p.card.empty", {}, children);
}

export function confirms(question: string): boolean {
  return confirm(visible(question));
}

export function heading(title: Child, ...beside: Child[]): Element {
  return h("div.bar", {}, h("h1", {}, title), beside);
}

/** A field that sets a parameter of the view while the user types. */
export function searchField(
  parameter: string,
  label: string,
  pattern?: string,
): Element {
  return h("input.end", {
    type: "search",
    pattern,
    placeholder: label,
    "aria-label": label,
    "aria-keyshortcuts": "/",
    value: currentRoute()[parameter] ?? "",
    oninput: ({ target }) => {
      const { value, validity } = target as HTMLInputElement;
      if (!validity.valid) return;
      history.replaceState(
        null,
        "",
        // A new search begins on its first page.
        hrefOf({ ...currentRoute(), before: "", [parameter]: value }),
      );
      watch();
    },
  });
}

export type Column<T> = readonly [
  head: string,
  cell: (row: T) => Child,
  align?: "number",
];

/** `keyOf` names what a row is about. On a phone, each row becomes a list of its cells with their heads. */
export function table<T>(
  rows: readonly T[],
  keyOf: (row: T) => unknown,
  columns: readonly Column<T>[],
): Element {
  const heads = columns.map(([head, , align]) =>
    h("th", { scope: "col", class: align }, head)
  );
  const cellsOf = (row: T) =>
    columns.map(([head, cell, align]) =>
      h("td", { "data-head": head, class: align }, cell(row))
    );
  return h(
    "div.card.scrolls",
    {},
    h(
      "table",
      {},
      h("thead", {}, h("tr", {}, heads)),
      h(
        "tbody",
        {},
        rows.map((row) =>
          h("tr", { key: JSON.stringify(keyOf(row)) }, cellsOf(row))
        ),
      ),
    ),
  );
}

export function leftOut({ rows, total }: Rows<unknown>): Child {
  return total > rows.length &&
    h("p.dim", {}, `These are the first ${rows.length} of ${count(total)}.`);
}
