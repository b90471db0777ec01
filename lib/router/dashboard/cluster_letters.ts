/** Lists and replays the dead letters of all routers. Each router stores its own. */
import {
  type DeadLetter,
  type DeadLetterFilter,
  ReplayStatus,
} from "../../../proto/messages/dead_letters.ts";
import { abortable } from "../../base/abortable.ts";
import { invalidArgument, messageOf } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import { msOf } from "../../base/wire_time.ts";
import {
  lettersPerPage,
  lettersTimeoutMs,
  rowsMax,
  shownBytesMax,
} from "./limits.ts";
import type { Places } from "./places.ts";
import type { Query } from "./query.ts";
import type { Letter, LetterPage, ReplayTally } from "./types.ts";

/** The oldest dead letters that the query selects. */
export async function listLetters(
  places: Places,
  query: Query,
  closing: AbortSignal,
): Promise<LetterPage> {
  const request = {
    filter: filterOf(query),
    pageSize: lettersPerPage + 1,
    pageToken: query.text("after"),
  };
  const found: Letter[] = [];
  const warnings = await onRouters(
    places.routerIds,
    closing,
    async (nodeId, signal) => {
      for await (const letter of places.letters(nodeId, request, signal)) {
        found
          .push(letterOf(letter, nodeId));
      }
    },
  );
  found.sort((a, b) => a.id < b.id ? -1 : 1);
  for (const [id, letters] of Map.groupBy(found, ({ pipeline }) => pipeline)) {
    warnings.push(
      ...places.replayWarnings(id, letters.map(({ stage }) => stage)),
    );
  }
  return {
    letters: found.slice(0, lettersPerPage),
    hasMore: found.length > lettersPerPage,
    warnings,
  };
}

/** Replays the dead letters that the query selects, at the router that it names or at all. */
export async function replayLetters(
  places: Places,
  query: Query,
  closing: AbortSignal,
): Promise<ReplayTally> {
  const request = { filter: filterOf(query), fromSource: false };
  if (query.text("pipeline") === "") {
    throw invalidArgument("pipeline", "must name a pipeline", "");
  }
  const only = query.integer("node");
  const tally = { settled: 0, failed: 0 };
  const reasons = new Map<number, string>();
  const warnings = await onRouters(
    only === 0 ? places.routerIds : [only],
    closing,
    async (nodeId, signal) => {
      for await (const result of places.replay(nodeId, request, signal)) {
        const isSettled = result.status === ReplayStatus.Settled;
        tally[isSettled ? "settled" : "failed"]++;
        if (isSettled || reasons.has(nodeId)) continue;
        reasons.set(nodeId, result.errorMessage || "The dead letter is gone");
      }
    },
  );
  warnings.push(
    ...places.replayWarnings(query.text("pipeline"), [query.text("stage")]),
  );
  return { ...tally, warnings: [...new Set(reasons.values()), ...warnings] };
}

/** Runs `work` for all routers at once. Resolves with a warning for each router that failed or took too long. */
async function onRouters(
  nodeIds: readonly number[],
  closing: AbortSignal,
  work: (nodeId: number, signal: AbortSignal) => Promise<void>,
): Promise<string[]> {
  const over = new AbortController();
  const warnings = await Promise.all(nodeIds.map(async (nodeId) => {
    const ended = abortable(work(nodeId, over.signal), closing).then(
      () => [],
      (error) => [`Router ${nodeId} failed: ${messageOf(error)}`],
    );
    const seconds = lettersTimeoutMs / 1_000;
    return await inTime(lettersTimeoutMs, ended) ??
      [`Router ${nodeId} did not finish in ${seconds} s. It keeps each dead letter until its record is settled`];
  }));
  over.abort();
  return warnings.flat();
}

function filterOf(query: Query): DeadLetterFilter {
  const id = query.text("id");
  return {
    pipelineId: query.text("pipeline"),
    stageId: query.text("stage"),
    errorCode: query.text("code"),
    deadLetterIds: id === "" ? [] : [id],
    failedFrom: undefined,
    failedBefore: undefined,
  };
}

function letterOf(letter: DeadLetter, nodeId: number): Letter {
  const { id, recordType = "", key, payload, metadata = {} } = letter.record ??
    {};
  const fields = [
    ["source", id?.sourceId ?? ""],
    ["partition", `${id?.partition ?? ""}`],
    ["sequence", `${id?.sequenceNumber ?? ""}`],
    ["type", recordType],
    ["key", shownBytes(key)],
    ...Object.entries(metadata).slice(0, rowsMax).map(([name, value]) =>
      [`metadata.${name}`, value] as const
    ),
  ] as const;
  return {
    id: letter.deadLetterId,
    nodeId,
    pipeline: letter.pipelineId,
    stage: letter.stageId,
    code: letter.errorCode,
    reason: letter.errorMessage,
    attempts: letter.attempts,
    failedAtMs: msOf(letter.lastFailure) ?? 0,
    fields: fields.filter(([, value]) => value !== "").map((
      [name, value],
    ) => [cut(name), cut(value)]),
    payload: letter.omittedBytes > 0n
      ? `(${letter.omittedBytes} bytes, too large to show)`
      : shownBytes(payload),
  };
}

function cut(text: string): string {
  return text.length > shownBytesMax
    ? `${text.slice(0, shownBytesMax)}…`
    : text;
}

/** The first bytes as text, or in hex if they are not UTF-8. */
export function shownBytes(bytes: Uint8Array = new Uint8Array()): string {
  const head = bytes.subarray(0, shownBytesMax);
  const isCut = head.length < bytes.length;
  const rest = isCut ? `… (${bytes.length} bytes in all)` : "";
  try {
    // A stream may end in the middle of a character.
    return new TextDecoder("utf-8", { fatal: true }).decode(head, {
      stream: isCut,
    }) + rest;
  } catch {
    return `hex:${head.toHex().replace(/../g, " $&")}${rest}`;
  }
}
