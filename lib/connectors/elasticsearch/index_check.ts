/** The checks of `apply`. They refuse a sink that can store nothing, and store nothing themselves. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { mediaTypes } from "../shared/formats/format.ts";
import {
  answerError,
  blamelessCode,
  membersOf,
  textOf,
} from "../shared/http/http_answer.ts";
import { HttpClient, urlBelow } from "../shared/http/http_client.ts";
import { filledIn, hasPlaceholder } from "../shared/placeholders/template.ts";
import { type Item, wordsOf } from "./bulk_answer.ts";
import { actionOf, type ElasticsearchOptions } from "./definition.ts";
import { type IndexSettings, indexSettings } from "./index_settings.ts";

/** Returns warnings. */
export async function checkIndex(
  options: ElasticsearchOptions,
): Promise<readonly string[]> {
  using client = new HttpClient(options, options.compression);
  const { url, index } = options;
  const settings = await indexSettings(client, url, filledIn(index, () => "*"));
  // A pattern also matches indexes that the sink never writes.
  const isOne = !hasPlaceholder(index);
  const own = isOne && settings.kind === "found" ? settings : undefined;
  const pipelines = [
    options.pipeline ?? own?.defaultPipeline,
    own?.finalPipeline,
  ].filter((id) => id !== undefined && id !== "_none");
  for (const id of pipelines) await requirePipeline(client, url, id!);
  const refusal = await tryWrite(client, url, filledIn(index, () => "0"));
  const fault = conflictOf(options, settings) ?? (isOne ? refusal : undefined);
  if (fault) {
    const text =
      `The index "${index}" takes no document of this sink: ${fault}`;
    // An ingest pipeline can send a document to another index.
    if (!isOne || pipelines.length > 0) return [text];
    throw new ConveyorError(Code.FailedPrecondition, text);
  }
  switch (settings.kind) {
    case "found":
      return [];
    case "missing":
      return [
        `The index "${index}" does not exist: the server creates it if its settings allow that`,
      ];
    case "hidden":
      return [`Cannot check the index "${index}": ${settings.reason}`];
  }
}

function conflictOf(
  options: ElasticsearchOptions,
  settings: IndexSettings,
): string | undefined {
  if (settings.kind !== "found") return undefined;
  if (settings.isTimeSeries && options.id) {
    return 'it is a time series, which makes its own ids. Remove "id"';
  }
  return settings.isDataStream && actionOf(options) === "index"
    ? 'it is a data stream, which cannot replace documents. Set "on_conflict: nothing"'
    : undefined;
}

async function requirePipeline(
  client: HttpClient,
  url: string,
  id: string,
): Promise<void> {
  const path = `_ingest/pipeline/${encodeURIComponent(id)}`;
  const answer = await client.send(urlBelow(url, path));
  // A proxy can answer 404 to each path that it does not pass on.
  if (answer.status !== 404 || !/^\{\s*\}/.test(textOf(answer))) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `The ingest pipeline "${id}" does not exist`,
  );
}

/** The user may have the right to add documents, but not to delete them. */
const aboutDeletes = /indices:data\/write\/delete/;
const aboutAllWrites =
  /^(security|cluster_block|index_closed|routing_missing)_exception|no write index/;

/**
 * Sends a `_bulk` request that cannot change anything: the delete of a version that no document has.
 * Unlike a document, it creates no index, runs no pipeline, and reaches no failure store. Throws if the
 * server refuses the request. Returns the reason if only the index refuses.
 */
export async function tryWrite(
  client: HttpClient,
  url: string,
  index: string,
): Promise<string | undefined> {
  const action = {
    _index: index,
    _id: `conveyor-check-${crypto.randomUUID()}`,
    if_seq_no: Number.MAX_SAFE_INTEGER,
    if_primary_term: 1,
  };
  const answer = await client.send(urlBelow(url, "_bulk"), {
    method: "POST",
    headers: { "content-type": mediaTypes.jsonl },
    body: new TextEncoder().encode(`${JSON.stringify({ delete: action })}\n`),
  });
  if (aboutDeletes.test(textOf(answer))) return undefined;
  if ([401, 403, 404, 405, 415].includes(answer.status)) {
    throw answerError(answer, blamelessCode(answer.status));
  }
  const items = membersOf(answer).items as { delete?: Item }[] | undefined;
  const { status, error } = items?.[0]?.delete ?? {};
  const words = error ? wordsOf(error) : "";
  // A full disk blocks the index only for a time.
  if (status === 429) throw answerError(answer, Code.Unavailable, words);
  return aboutAllWrites.test(words) ? words : undefined;
}
