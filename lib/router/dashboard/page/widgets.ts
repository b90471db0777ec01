/** Small parts that several views use. */
import { rowsMax } from "../limits.ts";
import type { Paged, Rows, Severity } from "../types.ts";
import { live } from "./connection.ts";
import { type Child, h } from "./dom.ts";
import { count, visible } from "./format.ts";
import { hrefOf, type Route } from "./route.ts";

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

/** Each word keeps its place, also beside a name that is written from right to left. */
export function command(text: string): Element {
  const words = text.split(/( )/).map((word) => h("bdi", { dir: "ltr" }, word));
  return h("code", {}, words);
}

/** Marks the commands in a text of the router. */
export function withCommands(advice: string): Child {
  return advice.split(/"(conveyor [^"]+)"/)
    .map((part, at) => at % 2 === 1 ? command(part) : part);
}

export function confirms(question: string): boolean {
  return confirm(visible(question));
}

export function heading(title: Child, ...beside: Child[]): Element {
  return h("div.bar", {}, h("h1", {}, title), beside);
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

export function pageLinks({ rows, total, page }: Paged<unknown>): Child {
  const before = page * rowsMax;
  const last = before + rows.length;
  const to = (page: number, text: string) =>
    link({ ...live.route, page: page > 0 ? `${page}` : "" }, text);
  return total > rows.length && h(
    "p.bar.dim",
    {},
    `${count(before + 1)} to ${count(last)} of ${count(total)}`,
    page > 0 && to(page - 1, "Previous page"),
    last < total && to(page + 1, "Next page"),
  );
}
