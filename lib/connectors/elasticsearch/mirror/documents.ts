/** Copies the documents of an index with their versions. Not each server has `_reindex` and its scripts. */
import { Code, quote } from "../../../base/errors.ts";
import { rawJSON } from "../../../core/records/field.ts";
import {
  inspectionKeys,
  mirrorReadBytesMax,
} from "../../shared/mirror/limits.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { answerError, textOf } from "../../shared/http/http_answer.ts";
import { inspectionScrollMinutes } from "../limits.ts";
import { errorOf, type MirrorServer } from "./server.ts";

/** Numbers are raw JSON, so that they keep their digits. */
export type Document = Record<string, unknown>;

interface Page {
  readonly _scroll_id: string;
  readonly timed_out: boolean;
  readonly _shards: { readonly failed: unknown };
  readonly hits: {
    readonly hits: readonly {
      readonly _id: string;
      readonly _version: unknown;
      readonly _routing?: string;
      readonly _source: Document;
    }[];
  };
}

const scroll = `${inspectionScrollMinutes}m`;

/** `edit` changes each document in place. The result can be searched when this resolves. */
export async function copyDocuments(
  server: MirrorServer,
  from: string,
  to: string,
  edit?: (document: Document) => void,
): Promise<void> {
  const index = encodeURIComponent(from);
  await server.ask("POST", `${index}/_refresh`);
  // A scroll cannot change its size. So it starts again with fewer documents if a page is too large.
  for (let size = inspectionKeys;; size = Math.ceil(size / 4)) {
    const bytesMax = size > 1 ? mirrorReadBytesMax : Infinity;
    let page = await pageOf(server, `${index}/_search?scroll=${scroll}`, {
      size,
      sort: "_doc",
      version: true,
    }, bytesMax);
    let scroll_id = page?._scroll_id;
    while (page && page.hits.hits.length > 0) {
      await write(server, to, page, edit);
      const next = { scroll, scroll_id: scroll_id = page._scroll_id };
      page = await pageOf(server, "_search/scroll", next, bytesMax);
    }
    // The server also frees a scroll after its time.
    await server.ask("DELETE", "_search/scroll", { scroll_id }).catch(() => {});
    if (page) break;
  }
  await server.ask("POST", `${encodeURIComponent(to)}/_refresh`);
}

/** Undefined if the page has too many bytes. */
async function pageOf(
  server: MirrorServer,
  path: string,
  body: object,
  bytesMax: number,
): Promise<Page | undefined> {
  const answer = await server.send(
    "POST",
    path,
    JSON.stringify(body),
    bytesMax,
  );
  if (!answer.ok) throw errorOf(answer);
  if (answer.body.length >= bytesMax) return undefined;
  const page: Page = JSON.parse(
    textOf(answer),
    (_, value, context?: { readonly source?: string }) =>
      typeof value === "number" ? rawJSON(context!.source!) : value,
  );
  if (page.timed_out || JSON.stringify(page._shards.failed) !== "0") {
    throw answerError(answer, Code.Unavailable);
  }
  return page;
}

async function write(
  server: MirrorServer,
  index: string,
  { hits: { hits } }: Page,
  edit?: (document: Document) => void,
): Promise<void> {
  const actions = hits.map(({ _id, _version, _routing, _source }) => {
    const document: Document = Object.setPrototypeOf(_source, null);
    edit?.(document);
    const action = {
      _id,
      routing: _routing,
      version: _version,
      version_type: "external_gte",
      // The document has passed the pipeline of its index before.
      pipeline: "_none",
    };
    return `${JSON.stringify({ index: action })}\n${
      JSON.stringify(document)
    }\n`;
  });
  const result = await server.bulk(index, actions);
  if (typeof result === "bigint") return;
  throw mirrorStop(
    `the index ${quote(index)} refuses the document ${
      quote(hits[result.at]!._id)
    }: ${result.reason}`,
  );
}
