/** The parameters of a request from the page. */
import { invalidArgument } from "../../base/errors.ts";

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

  /** True if one of `texts` contains the text of the search field. */
  finds(...texts: readonly string[]): boolean {
    const sought = this.sought.toLowerCase();
    return texts.some((text) => text.toLowerCase().includes(sought));
  }
}
