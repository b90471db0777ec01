/** The parameters of a request from the page. */
import { invalidArgument } from "../../base/errors.ts";

export class Query {
  readonly #parameters: URLSearchParams;
  readonly #sought: string;

  /** `search` is the query string of a URL. */
  constructor(search: string) {
    this.#parameters = new URLSearchParams(search);
    this.#sought = this.text("find").toLowerCase();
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

  /** True if one of `texts` contains the text of the search field. */
  finds(...texts: readonly string[]): boolean {
    return texts.some((text) => text.toLowerCase().includes(this.#sought));
  }
}
