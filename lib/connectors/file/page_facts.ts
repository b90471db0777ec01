// Pure
/**
 * Reads what an answer has beside its rows. Only a clear link is followed, because a wrong one would add foreign rows.
 *
 *   beside 100 rows                                   result
 *   "links": [{"rel": "next", "href": "?page=2"}]     the next page
 *   "paging": {"next": {"link": "?after=7"}}          the next page
 *   "has_more": true, or "cursor": "dXNl"             a sign of more rows
 *   "total": 250, or the header X-Total-Count: 250    a sign of more rows
 *   "total": 100, "cursor": "dXNl"                    all rows have arrived
 */
import type { JsonMember } from "../shared/formats/json_outline.ts";
import { downloadShownFactsMax } from "./limits.ts";

/** A member of the document, or a header. */
export type PageFact = Pick<JsonMember, "path" | "value">;

/** What a download has read so far. */
export interface PageCounts {
  readonly pages: number;
  readonly rows: number;
}

const address = /^(https?:\/)?[/?]/;
const date = /^\d{4}-\d\d-\d\d/;
/** A larger number is a time or an id. */
const plausibleTotal = 1e9;

/** These match the result of `nameOf`. */
const names = {
  link:
    /(^|\.)next(_?page|_records)?([._]?(url|uri|link|href)|_?(token|cursor))?$/,
  next: /(^|[._])(next|continu)/,
  token: /cursor|(^|[._])(after|marker|bookmark|scroll_id|page_token)$/,
  backwards: /prev|before|start|first|self|current/,
  more: /more|next|truncated|exceeded/,
  last: /(^|\.)(is_)?(last(_page)?|done)$/,
  pages: /(pages|page_count|last_page)$/,
  total:
    /(total(_?(count|results|items|records|rows|elements|entries|size|hits|features)|\.value)?|matched|found|hits)$/,
  count: /(^|\.)(\w*(result|record|row|item)s?_)?count$/,
  position: /page|offset|next|prev|cursor|link|count|total|more|last|size/,
  paging:
    /(^|[._])(next|prev|previous|page|paging|pagination|links|offset|limit|has_more)($|[._])/,
};

/** `meta.nextPage` gives `meta.next_page`. */
function nameOf({ path }: PageFact): string {
  return path.replace(/(?<=[a-z])(?=[A-Z])|-/g, "_").toLowerCase();
}

/** NaN unless the value is a whole number. Headers and some documents have it as a text. */
function countOf({ value }: PageFact): number {
  return /^\d+$/.test(`${value}`) ? Number(value) : NaN;
}

/** True if a member with this path says where its page lies among the others. */
export function isAboutPages(path: string): boolean {
  const { link, token, last, pages, total, count, paging } = names;
  return [link, token, last, pages, total, count, paging].some((pattern) =>
    pattern.test(nameOf({ path }))
  );
}

/** True if a member with this path can lead to more rows. A list of links can also have the name `link`. */
export function mayLeadOn(path: string): boolean {
  return /(^|\.)link$/.test(path) || isAboutPages(path);
}

export function headerFacts(headers: Headers): PageFact[] {
  return [...headers].flatMap(([path, value]) => {
    if (path === "content-range" && !value.startsWith("bytes")) {
      return [{ path: `${path}.total`, value: value.split("/")[1] }];
    }
    const isAboutPages = /total|(^|-)next-(page|cursor|token)|continuation/;
    const isOther = /limit|time|size|bytes/;
    return isAboutPages.test(path) && !isOther.test(path)
      ? [{ path, value }]
      : [];
  });
}

/** Each link in a list becomes a member with the name of its relation, such as `links.next`. */
export function memberFacts(
  members: readonly JsonMember[],
  rowsPath?: string,
): PageFact[] {
  return members.flatMap(({ path, value }) => {
    if (path === rowsPath) return [];
    if (!Array.isArray(value)) return [{ path, value }];
    return value.flatMap((link) => {
      const { relation, rel = relation, url, href = url, method = "GET" } =
        Object(link);
      if (typeof rel !== "string") return [];
      // Another method needs a body, so its link is only a sign.
      const isPlain = typeof href === "string" && /^get$/i.test(method);
      return [{ path: `${path}.${rel}`, value: isPlain ? href : true }];
    });
  });
}

/**
 * True if a page has null for its empty list. Many errors have that too, so all else must be as on the page before,
 * except for the position.
 */
export function hasNullForRows(
  members: readonly PageFact[],
  before: readonly PageFact[],
  rowsPath: string,
): boolean {
  const textOf = ({ path, value }: PageFact) => JSON.stringify([path, value]);
  const known = new Set(before.map(textOf));
  const isUsual = (fact: PageFact) =>
    fact.value === null || known.has(textOf(fact)) ||
    names.position.test(nameOf(fact));
  return members.some(({ path, value }) =>
    path === rowsPath && value === null
  ) &&
    members.every(isUsual);
}

/** The rows of the longest array that is no list of links. */
export function longestTable(tables: readonly JsonMember[]): number {
  const data = tables.filter((table) =>
    memberFacts([table]).every(({ value }) => !value)
  );
  return Math.max(0, ...data.map(({ objects }) => objects));
}

export function nextAddress(facts: readonly PageFact[]): string | undefined {
  return facts.filter((fact) => names.link.test(nameOf(fact)))
    .map(({ value }) => `${value}`).find((value) => address.test(value));
}

/** True if the server's total is the number of rows that were read. */
export function hasTotal(facts: readonly PageFact[], rows: number): boolean {
  return facts.some((fact) =>
    names.total.test(nameOf(fact)) && countOf(fact) === rows
  );
}

/** Undefined unless the fact is a flag such as `has_more` or `isLast`. */
function saysMore(fact: PageFact): boolean | undefined {
  if (typeof fact.value !== "boolean") return undefined;
  if (names.more.test(nameOf(fact))) return fact.value;
  return names.last.test(nameOf(fact)) ? !fact.value : undefined;
}

/** True for a single page with a round number of rows, unless the server says that it is the last. */
export function mayBeFullPage(
  facts: readonly PageFact[],
  { pages, rows }: PageCounts,
): boolean {
  const isRound = rows > 0 && (rows % 10 === 0 || rows % 25 === 0);
  const saysEnd = (fact: PageFact) =>
    saysMore(fact) === false || names.link.test(nameOf(fact)) && !fact.value;
  return pages === 1 && isRound && !hasTotal(facts, rows) &&
    !facts.some(saysEnd);
}

/** The facts of the last page which suggest that the server has more rows. */
export function signsOfMore(
  facts: readonly PageFact[],
  counts: PageCounts,
  isEmpty: boolean,
): PageFact[] {
  const { pages, rows } = counts;
  const isWhole = hasTotal(facts, rows);
  // Many servers also give their last page a token.
  const isLast = isEmpty || facts.some((fact) => saysMore(fact) === false);
  return facts.filter((fact) => {
    const { value } = fact;
    if (typeof value === "boolean") return saysMore(fact);
    const name = nameOf(fact);
    const count = countOf(fact);
    if (!value || count === 0) return false;
    if (names.link.test(name)) return !isLast;
    if (isWhole || date.test(`${value}`)) return false;
    if (names.next.test(name)) return !isLast;
    if (names.pages.test(name)) return count > pages;
    if (names.total.test(name) || names.count.test(name)) return count > rows;
    const isToken = names.token.test(name) ||
      name === "offset" && Number.isNaN(count);
    return isToken && !isLast && pages === 1 && !names.backwards.test(name);
  });
}

/** A text can be a secret, so only its name is shown. */
export function factsText(facts: readonly PageFact[]): string {
  const shown = facts.slice(0, downloadShownFactsMax).map((fact) =>
    typeof fact.value === "boolean" || countOf(fact) < plausibleTotal
      ? `${fact.path}: ${fact.value}`
      : fact.path
  );
  const rest = facts.length - shown.length;
  return shown.join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}
