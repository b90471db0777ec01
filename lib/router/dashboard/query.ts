/** The parameters of a request from the page. */
import { invalidArgument } from "../../base/errors.ts";
import { rowsMax } from "./limits.ts";
import type { Paged } from "./types.ts";

export class Query {
  readonly #parameters: URLSearchParams;
  /** The text of the search field, without the spaces around it. */
  readonly sought: string;

  /** `search` is the query string of a URL. */
  constructor(search: string) {
    this.#parameters = new URLSearchParams(search);
    this.sought = this.text("find").trim();
  }

  /** Empty if the parameter is absent. */
  text(name: string): string {
    return this.#parameters.get(name) ?? "";
  }

  /** 0 if the parameter is absent. */
  integer(name: string): number {
    const text = this.text(name);
    if (/^\d{0,15}$/.test(text)) return Number(text);
    throw invalidArgument(name, "must be a whole number from 0", text);
  }

  /** True if one of `texts` contains the text of the search field, in any case and with any accents. */
  finds(...texts: readonly string[]): boolean {
    if (this.sought === "") return true;
    const sought = folded(this.sought);
    return texts.some((text) => folded(text).includes(sought));
  }

  /** The page that the parameter `page` selects, or the last one if the list is shorter. */
  pageOf<T>(all: readonly T[]): Paged<T> {
    const last = Math.max(0, Math.ceil(all.length / rowsMax) - 1);
    const page = Math.min(this.integer("page"), last);
    const rows = all.slice(page * rowsMax, (page + 1) * rowsMax);
    return { rows, total: all.length, page };
  }
}

function folded(text: string): string {
  return text.normalize("NFKD").toLowerCase().replace(/[\u0300-\u036f]/g, "");
}
