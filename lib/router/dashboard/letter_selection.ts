/**
 * Finds the dead letters that a request of the page selects, at all routers. Each action then names them by
 * their ids. So a router of another version cannot misread the selection, and take more.
 */
import { idParts } from "../../../clients/letter_searches.ts";
import type { DeadLetterFilter } from "../../../proto/messages/dead_letters.ts";
import { abortable } from "../../base/abortable.ts";
import { messageOf } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import { msOf } from "../../base/wire_time.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import {
  shownSentence,
  withheldSentence,
} from "../../core/net/access/shown_sentences.ts";
import { plainSearch } from "../dead_letters/cluster_letter_handler.ts";
import type { Processes } from "./processes.ts";
import type { Query } from "./query.ts";
import type { ReasonGroup } from "./types.ts";

/** Time for a router to find, list or discard dead letters. It then starts with no further ones. */
const lettersTimeoutMs = 20_000;

export interface Selection {
  /** By node id, oldest first. */
  readonly ids: ReadonlyMap<number, readonly string[]>;
  /** Newest first. */
  readonly groups: readonly ReasonGroup[];
  readonly warnings: readonly string[];
}

export async function selectLetters(
  processes: Processes,
  query: Query,
  closing: AbortSignal,
  reach: Reach | undefined,
): Promise<Selection> {
  const asked = query.text("reason");
  // The page sends a reason back as it was shown. The routers cannot find a withheld reason.
  const isHidden = reach !== undefined && asked === withheldSentence;
  const id = query.text("id"), upTo = query.text("upTo");
  const request = {
    ...plainSearch,
    filter: { ...placeOf(query), deadLetterIds: id === "" ? [] : [id] },
    reason: isHidden ? "" : asked,
    text: query.sought,
  };
  const ids = new Map<number, string[]>();
  const groups = new Map<string, ReasonGroup>();
  const only = query.integer("node");
  const warnings = await onRouters(
    only === 0 ? processes.routerIds : [only],
    closing,
    async (nodeId, signal) => {
      const own: string[] = [];
      ids.set(nodeId, own);
      for await (
        const found of processes.search(nodeId, request, { signal, reach })
      ) {
        if (signal.aborted) return;
        for (const group of found.groups) {
          const reason = shownSentence(group.reason, reach);
          if (isHidden && reason !== asked) continue;
          const some = group.deadLetterIds.filter((id) => !upTo || id <= upTo);
          if (some.length === 0) continue;
          own.push(...some);
          const { pipelineId: pipeline, stageId: stage } = group;
          const name = { pipeline, stage, code: group.errorCode, reason };
          const key = JSON.stringify(name), newest = some.at(-1)!;
          const { count = 0, upTo: known = "", failedAtMs = 0 } =
            groups.get(key) ?? {};
          groups.set(key, {
            ...name,
            count: count + some.length,
            upTo: known > newest ? known : newest,
            failedAtMs: Math.max(failedAtMs, msOf(group.lastFailure) ?? 0),
          });
        }
      }
    },
  );
  for (const own of ids.values()) own.sort();
  const sorted = [...groups.values()].sort((a, b) => a.upTo < b.upTo ? 1 : -1);
  return { ids, groups: sorted, warnings };
}

/** Selects the pipeline, the stage and the kind of failure that the query names. */
export function placeOf(query: Query): DeadLetterFilter {
  return {
    ...filterOf([]),
    pipelineId: query.text("pipeline"),
    stageId: query.text("stage"),
    errorCode: query.text("code"),
  };
}

/** Filters that together select exactly these ids. */
export function filtersOf(ids: readonly string[] = []): DeadLetterFilter[] {
  return Array.from(idParts(ids), filterOf);
}

export function filterOf(deadLetterIds: string[]): DeadLetterFilter {
  return {
    pipelineId: "",
    stageId: "",
    errorCode: "",
    deadLetterIds,
    failedFrom: undefined,
    failedBefore: undefined,
  };
}

/** Runs `work` for all routers at once. Resolves with a warning for each router that failed or took too long. */
export async function onRouters(
  nodeIds: Iterable<number>,
  closing: AbortSignal,
  work: (nodeId: number, signal: AbortSignal) => Promise<void>,
): Promise<string[]> {
  const over = new AbortController();
  const warnings = await Promise.all(Array.from(nodeIds, async (nodeId) => {
    const ended = abortable(work(nodeId, over.signal), closing).then(
      () => [],
      (error) => [routerFailure(nodeId, error)],
    );
    const seconds = lettersTimeoutMs / 1_000;
    return await inTime(lettersTimeoutMs, ended) ??
      [`Router ${nodeId} did not finish in ${seconds} s. It keeps the remaining dead letters`];
  }));
  over.abort();
  return warnings.flat();
}

export function routerFailure(nodeId: number, error: unknown): string {
  return `Router ${nodeId} failed: ${messageOf(error)}`;
}
