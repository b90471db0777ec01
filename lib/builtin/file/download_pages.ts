/**
 * Finds the next page of a download.
 *
 *   the user's URL      the answer says                             without the option `pages`
 *   /towns?size=50      Link: </towns?size=50&page=2>; rel="next"   page 2 is read too
 *   /towns?size=50      {"next": "/towns?page=2", "results": […]}   the same, with `records_at`
 *   /towns?page=7       Link: </towns?page=8>; rel="next"           a warning, because the user has chosen a page
 *   /towns              {"has_more": true, "data": […]}             a warning, because there is no address
 */
import type { JsonMember } from "../../formats/json_outline.ts";
import { downloadEqualPagesMax, downloadPagesMax } from "./limits.ts";

const link = /<([^>]*)>((?:[^,"]|"(?:[^"\\]|\\.)*")*)/g;
const parameter = /;\s*([\w*-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;\s]*))/g;

/** The target of `rel="next"` in a header `Link`, by RFC 8288. */
export function nextLink(header: string): string | undefined {
  return header.matchAll(link).find(([, , parameters]) => {
    const [, , quoted, plain] = parameters!.matchAll(parameter)
      .find(([, name]) => name!.toLowerCase() === "rel") ?? [];
    return /(^|\s)next(\s|$)/i.test(quoted ?? plain ?? "");
  })?.[1];
}

const saysMore =
  /(^|\.)(next(_?page)?(_?(url|uri|link|token|cursor)|RecordsUrl|\.href)?|has_?(more|next(_?page)?)|exceededTransferLimit)$/i;

/** The member of a JSON document which says that there are more rows. One with an address comes first. */
export function nextMember(
  members: readonly JsonMember[],
): { readonly path: string; readonly target?: string } | undefined {
  const all = members.filter(({ path, value }) => value && saysMore.test(path));
  const found = all.find(({ value }) => /^(https?:\/)?[/?]/.test(`${value}`));
  return found ? { path: found.path, target: `${found.value}` } : all[0];
}

/** True if the next page has another value for a parameter of the user's URL. */
export function choosesPage(given: URL, { searchParams: next }: URL): boolean {
  return given.searchParams.keys().some((name) =>
    next.has(name) && next.get(name) !== given.searchParams.get(name)
  );
}

/** Ends pages that would never end. */
export class PageTrail {
  readonly #seen = new Set<string>();
  #checksum: number | undefined;
  #equalPages = 0;

  /** Takes a page that was read, with the checksum of its content. Throws if `next` must not be read. */
  pass(page: URL, checksum: number, next: URL): void {
    this.#seen.add(page.origin + page.pathname + page.search);
    this.#equalPages = checksum === this.#checksum ? this.#equalPages + 1 : 1;
    this.#checksum = checksum;
    if (this.#seen.has(next.origin + next.pathname + next.search)) {
      throw new Error("its next page was read already, so the pages loop");
    }
    if (this.#equalPages >= downloadEqualPagesMax) {
      throw new Error(`${this.#equalPages} pages in a row are the same`);
    }
    if (this.#seen.size >= downloadPagesMax) {
      throw new Error(`there are more than ${downloadPagesMax} pages`);
    }
  }
}
