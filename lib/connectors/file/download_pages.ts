/**
 * Finds the next page of a download.
 *
 *   the user's URL      the answer says                             without the option `pages`
 *   /towns?size=50      Link: </towns?size=50&page=2>; rel="next"   page 2 is read too
 *   /towns?size=50      {"next": "/towns?page=2", "results": […]}   the same, with `records_at`
 *   /towns?page=7       Link: </towns?page=8>; rel="next"           a failure, because the user may want only that page
 *   /towns              {"has_more": true, "data": […]}             a failure, because there is no address
 *
 * Some servers name a next page forever, so the number of empty pages has a bound. One is not enough, because a server that
 * filters each page can have rows behind an empty one.
 */
import type { Log } from "../../base/log.ts";
import { advised, guess, ofSource } from "../../base/problem.ts";
import type { FileSourceOptions } from "./definition.ts";
import {
  downloadEmptyPagesMax,
  downloadEmptyTokensMax,
  downloadEqualPagesMax,
  downloadPagesMax,
} from "./limits.ts";
import {
  factsText,
  hasTotal,
  mayBeFullPage,
  nextAddress,
  type PageFact,
  signsOfMore,
} from "./page_facts.ts";
import { streamName } from "./stream_path.ts";

const link = /<([^>]*)>((?:[^,"]|"(?:[^"\\]|\\.)*")*)/g;
const parameter = /;\s*([\w*-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;\s]*))/g;

/** The target of `rel="next"` in a header `Link`, by RFC 8288. Sentry marks a link to no rows with `results="false"`. */
export function nextLink(header: string): string | undefined {
  return header.matchAll(link).find(([, , parameters]) => {
    const valueOf = (wanted: string) => {
      const [, , quoted, plain] = parameters!.matchAll(parameter)
        .find(([, name]) => name!.toLowerCase() === wanted) ?? [];
      return quoted ?? plain ?? "";
    };
    return /(^|\s)next(\s|$)/i.test(valueOf("rel")) &&
      valueOf("results") !== "false";
  })?.[1];
}

/** True if the next page has another value for a parameter of the user's URL. */
function choosesPage(given: URL, { searchParams: next }: URL): boolean {
  return given.searchParams.keys().some((name) =>
    next.has(name) && next.get(name) !== given.searchParams.get(name)
  );
}

/** True if two addresses differ in more than their numbers. */
function hasNewToken(page: URL, next: URL): boolean {
  return page.href.replace(/\d+/g, "") !== next.href.replace(/\d+/g, "");
}

function withoutFragment({ origin, pathname, search }: URL): string {
  return origin + pathname + search;
}

export interface ReadPage {
  readonly url: URL;
  /** From the header `Link`. */
  readonly next: string | undefined;
  readonly facts: readonly PageFact[];
  /** In a set of tables, those of the longest one, because a short table must not end the pages. */
  readonly rows: number;
  readonly checksum: number;
}

type PageOptions = Pick<FileSourceOptions, "path" | "pages">;

const onePage = ofSource("If one page is enough, set", "pages", "first");

/** Follows the pages of one download, and fails if rows may be missing. */
export class PageTrail {
  readonly #options: PageOptions;
  readonly #log: Log;
  readonly #file: string;
  readonly #seen = new Set<string>();
  readonly #counts = { pages: 0, rows: 0 };
  #checksum: number | undefined;
  #equalPages = 0;
  #emptyPages = 0;
  #largestPageRows = 0;

  constructor(options: PageOptions, log: Log) {
    this.#options = options;
    this.#log = log;
    this.#file = streamName(options.path);
  }

  /** Takes a page that was read, and returns the next one. Throws if the pages would never end, or if rows may be missing. */
  after(page: ReadPage): URL | undefined {
    if (this.#options.pages === "first") return;
    this.#count(page);
    const target = page.next ?? nextAddress(page.facts);
    if (!target) return void this.end(page);
    const next = URL.parse(target, page.url);
    if (!next) throw new Error("the address of its next page is no valid URL");
    if (page.rows === 0 && this.#isPastLastRow(page, next)) {
      return void this.end(page);
    }
    const signs = page.rows === 0
      ? signsOfMore(page.facts, this.#counts, true)
      : [];
    const mayGoOn = this.#options.pages === "all" || signs.length > 0 ||
      hasNewToken(page.url, next);
    if (this.#emptyPages >= downloadEmptyPagesMax && !mayGoOn) {
      throw new Error(advised(
        `${this.#emptyPages} pages in a row are empty, but the server names a next one`,
        [ofSource("To try more, and then end, set", "pages", "all")],
      ));
    }
    if (this.#emptyPages >= downloadEmptyTokensMax) {
      if (signs.length > 0 && this.#mayHaveLaterRows(page)) {
        throw new Error(
          `${this.#emptyPages} pages in a row are empty after ${this.#counts.rows} rows, although the answer has ${
            factsText(signs)
          }`,
        );
      }
      return void this.#refuseMore(
        `a next page after ${this.#emptyPages} empty ones`,
      );
    }
    if (this.#counts.pages === 1) this.#leaveFirstPage(next);
    this.#requireProgress(page, next);
    return next;
  }

  /** Says what stands beside the rows of the last page, if the server may have more. */
  end({ facts, rows }: ReadPage): void {
    const signs = signsOfMore(facts, this.#counts, rows === 0);
    if (signs.length > 0) return this.#refuseMore(factsText(signs));
    const others = facts.filter(({ value }) => value);
    if (others.length === 0 || !mayBeFullPage(facts, this.#counts)) return;
    this.#log.info(
      `One page was read. Beside its ${this.#counts.rows} rows, it has ${
        factsText(others)
      }`,
      { file: this.#file },
      guess(onePage),
    );
  }

  #count({ url, rows, checksum }: ReadPage): void {
    this.#seen.add(withoutFragment(url));
    this.#counts.pages++;
    this.#counts.rows += rows;
    this.#largestPageRows = Math.max(this.#largestPageRows, rows);
    this.#emptyPages = rows === 0 ? this.#emptyPages + 1 : 0;
    this.#equalPages = checksum === this.#checksum ? this.#equalPages + 1 : 1;
    this.#checksum = checksum;
  }

  /** A total is merely wrong if the pages so far had room for it. */
  #mayHaveLaterRows({ facts }: ReadPage): boolean {
    const { pages } = this.#counts;
    const rows = pages * this.#largestPageRows;
    return signsOfMore(facts, { pages, rows }, true).length > 0;
  }

  #isPastLastRow({ facts }: ReadPage, next: URL): boolean {
    return hasTotal(facts, this.#counts.rows) ||
      this.#seen.has(withoutFragment(next));
  }

  /** Says what happens, unless the user has decided it. Throws if the URL chooses a page. */
  #leaveFirstPage(next: URL): void {
    const { path, pages } = this.#options;
    if (pages) return;
    const forOne = ofSource("For one page, set", "pages", "first");
    if (choosesPage(new URL(path), next)) {
      throw new Error(
        advised("the URL chooses a page, and a further one follows", [
          ofSource("For all from there on, set", "pages", "all"),
          forOne,
        ]),
      );
    }
    const file = this.#file;
    this.#log.info("The next pages are read too", { file }, guess(forOne));
  }

  #requireProgress({ rows }: ReadPage, next: URL): void {
    if (this.#seen.has(withoutFragment(next))) {
      throw new Error("its next page was read already, so the pages loop");
    }
    if (rows > 0 && this.#equalPages >= downloadEqualPagesMax) {
      throw new Error(`${this.#equalPages} pages in a row are the same`);
    }
    if (this.#counts.pages >= downloadPagesMax) {
      throw new Error(`there are more than ${downloadPagesMax} pages`);
    }
  }

  /** `pages: all` accepts the end of the server's links, but not an answer without any link. */
  #refuseMore(signs: string): void {
    const { pages, rows } = this.#counts;
    if (pages > 1 && this.#options.pages === "all") return;
    const text =
      `the server may have more rows than these ${rows}, because its answer has ${signs}. Ask for larger pages, or copy each page by its own URL`;
    const advice = pages === 1
      ? onePage
      : ofSource("If the linked pages are enough, set", "pages", "all");
    throw new Error(advised(text, [advice]));
  }
}
