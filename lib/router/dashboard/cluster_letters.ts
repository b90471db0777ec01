/** Lists, discards and downloads the dead letters of all routers. Each router stores its own. */
import { bufferNotes } from "../../../clients/forms/buffer_notes.ts";
import { formText, letterForm } from "../../../clients/forms/letter_form.ts";
import type {
  DeadLetter,
  KeepingBuffer,
} from "../../../proto/messages/dead_letters.ts";
import { invalidArgument } from "../../base/errors.ts";
import { msOf } from "../../base/wire_time.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import { failed } from "../../core/net/access/shown_answers.ts";
import {
  filtersOf,
  onRouters,
  placeOf,
  routerFailure,
  type Selection,
  selectLetters,
} from "./letter_selection.ts";
import { rowsMax } from "./limits.ts";
import type { Processes } from "./processes.ts";
import type { Query } from "./query.ts";
import type { DiscardTally, Letter, LetterPage } from "./types.ts";

/** Dead letters on one page. */
const lettersPerPage = 20;
/** Bytes of a payload, key or other field that are shown. The rest is cut, except in the details of a dead letter. */
const shownBytesMax = 4_096;

/** The groups of the dead letters that the query selects, and the newest of these before the id `before`. */
export async function listLetters(
  processes: Processes,
  query: Query,
  closing: AbortSignal,
  reach: Reach | undefined,
): Promise<LetterPage> {
  const { ids, groups, warnings } = await selectLetters(
    processes,
    query,
    closing,
    reach,
  );
  const count = groups.reduce((sum, { count }) => sum + count, 0);
  const isSearch = query.sought !== "" || query.text("reason") !== "";
  let searched = isSearch ? 0 : count;
  const before = query.text("before");
  // The page asks for one dead letter to show it whole.
  const bytesMax = query.text("id") === "" ? shownBytesMax : Infinity;
  const found: Letter[] = [];
  const failures = await onRouters(ids.keys(), closing, async (id, signal) => {
    if (isSearch) {
      const context = { signal, reach };
      const all = await processes.letterCounts(id, placeOf(query), context);
      searched += all.count;
    }
    const newest = ids.get(id)!.filter((each) => !before || each < before)
      .slice(-lettersPerPage - 1);
    for await (const letter of lettersAt(processes, id, newest, signal)) {
      found.push(letterOf(failed(letter, reach), id, bytesMax));
    }
  });
  found.sort((a, b) => a.id < b.id ? 1 : -1);
  return {
    groups: query.pageOf(groups),
    count,
    searched,
    letters: found.slice(0, lettersPerPage),
    hasMore: found.length > lettersPerPage,
    warnings: [...new Set([...warnings, ...failures])],
  };
}

/** Deletes the dead letters that the query selects, at the router that it names or at all. */
export async function discardLetters(
  processes: Processes,
  query: Query,
  closing: AbortSignal,
  reach: Reach | undefined,
): Promise<DiscardTally> {
  const { ids, warnings } = await ofPipeline(processes, query, closing, reach);
  const buffers: KeepingBuffer[] = [];
  let discarded = 0;
  let inUse = 0;
  const failures = await onRouters(ids.keys(), closing, async (id, signal) => {
    for (const filter of filtersOf(ids.get(id))) {
      if (signal.aborted) return;
      const result = await processes.discard(id, filter);
      discarded += Number(result.discarded);
      buffers.push(...result.buffers);
      if (Number(result.discarded) === filter.deadLetterIds.length) continue;
      const left = await processes.letterCounts(id, filter, { signal });
      inUse += left.inUse;
    }
  });
  const unknown = failures.map((text) =>
    `${text}. It may have discarded more than is counted here`
  );
  return {
    discarded,
    inUse,
    warnings: [...warnings, ...unknown],
    notes: bufferNotes(buffers),
  };
}

/** One line of JSON for each selected dead letter. For each router that failed, a line has only `error`. */
export async function* letterLines(
  processes: Processes,
  { ids, warnings }: Selection,
  closing: AbortSignal,
  reach: Reach | undefined,
): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder();
  const line = (value: unknown): Uint8Array =>
    encoder.encode(formText(value) + "\n");
  const failure = (error: string) => line({ error });
  for (const error of warnings) yield failure(error);
  for (const [nodeId, own] of ids) {
    try {
      for await (const letter of lettersAt(processes, nodeId, own, closing)) {
        yield line(letterForm(failed(letter, reach)));
      }
    } catch (error) {
      yield failure(routerFailure(nodeId, error));
    }
  }
}

/** A change must name a pipeline, so that a forgotten parameter does not mean all. */
export function ofPipeline(
  processes: Processes,
  query: Query,
  closing: AbortSignal,
  reach: Reach | undefined,
): Promise<Selection> {
  if (query.text("pipeline") !== "") {
    return selectLetters(processes, query, closing, reach);
  }
  throw invalidArgument("pipeline", "must name a pipeline", "");
}

async function* lettersAt(
  processes: Processes,
  nodeId: number,
  ids: readonly string[],
  signal: AbortSignal,
): AsyncGenerator<DeadLetter> {
  for (const filter of filtersOf(ids)) {
    yield* processes.letters(nodeId, filter, signal);
  }
}

/** The identity, type, key and metadata of a record. */
export function shownFields(
  record: DeadLetter["record"],
  bytesMax = shownBytesMax,
): Letter["fields"] {
  const { id, recordType = "", key, metadata = {} } = record ?? {};
  const entriesMax = bytesMax === Infinity ? Infinity : rowsMax;
  const cut = (text: string) =>
    text.length > bytesMax ? `${text.slice(0, bytesMax)}…` : text;
  const fields = [
    ["source", id?.sourceId ?? ""],
    ["partition", `${id?.partition ?? ""}`],
    ["sequence", `${id?.sequenceNumber ?? ""}`],
    ["type", recordType],
    ["key", shownBytes(key, { bytesMax })],
    ...Object.entries(metadata).slice(0, entriesMax).map(([name, value]) =>
      [`metadata.${name}`, value] as const
    ),
  ] as const;
  return fields.filter(([, value]) => value !== "")
    .map(([name, value]) => [cut(name), cut(value)]);
}

function letterOf(
  letter: DeadLetter,
  nodeId: number,
  bytesMax: number,
): Letter {
  return {
    id: letter.deadLetterId,
    nodeId,
    pipeline: letter.pipelineId,
    stage: letter.stageId,
    code: letter.errorCode,
    reason: letter.errorMessage,
    attempts: letter.attempts,
    failedAtMs: msOf(letter.lastFailure) ?? 0,
    isInUse: letter.isInUse ?? false,
    fields: [
      ...shownFields(letter.record, bytesMax),
      ...historyFields(letter, bytesMax),
    ],
    payload: letter.omittedBytes > 0n
      ? tooLarge(letter.omittedBytes)
      : shownBytes(letter.record?.payload, { bytesMax }),
  };
}

/** What a dead letter has besides its record and its present error. */
function historyFields(letter: DeadLetter, bytesMax: number): Letter["fields"] {
  const { firstError = "", sourceRecord: source, omittedSourceBytes } = letter;
  const payload = omittedSourceBytes
    ? tooLarge(omittedSourceBytes)
    : shownBytes(source?.payload, { bytesMax });
  const own = new Set(
    shownFields(letter.record, bytesMax).map((each) => `${each}`),
  );
  const changed = shownFields(source, bytesMax).filter((each) =>
    !own.has(`${each}`)
  );
  const fields: Letter["fields"] = [
    ["first error", firstError],
    ["original payload", payload],
    ...changed.map(([name, value]) => [`original ${name}`, value] as const),
  ];
  return fields.filter(([, value]) => value !== "");
}

function tooLarge(bytes: bigint): string {
  return `(${bytes} bytes, too large to show)`;
}

/** The first bytes as text, or in hex if they are not UTF-8. */
export function shownBytes(
  bytes: Uint8Array = new Uint8Array(),
  { size = bytes.length, bytesMax = shownBytesMax } = {},
): string {
  const head = bytes.subarray(0, bytesMax);
  const isCut = head.length < size;
  const rest = isCut ? `… (${size} bytes in all)` : "";
  try {
    // A stream may end in the middle of a character.
    return new TextDecoder("utf-8", { fatal: true }).decode(head, {
      stream: isCut,
    }) + rest;
  } catch {
    return `hex:${head.toHex().replace(/../g, " $&")}${rest}`;
  }
}
