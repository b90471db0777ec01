/**
 * Starts and lists the replays of this router. A job belongs to the router that took the call, wherever its dead
 * letters are. Before it starts, it finds them, and refuses to overwrite newer data without a confirmation.
 */
import { idParts, idsIn } from "../../../clients/letter_searches.ts";
import type {
  DeadLetter,
  DeadLetterFilter,
  DeadLetterGroup,
  FoundDeadLetters,
  ReplayJob as JobMessage,
  SearchDeadLettersRequest,
} from "../../../proto/messages/dead_letters.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { LogFields } from "../../base/log.ts";
import { msOf } from "../../base/wire_time.ts";
import { targetKeyOf } from "../hosting/stages/late_writes.ts";
import type { State } from "../../core/cluster/state/state.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import {
  type ReplayHarm,
  replayHarm,
  unconfirmedReplay,
} from "../../pipelines/plan/replay_harms.ts";
import { storedPlan } from "../../pipelines/plan/stored_plan.ts";
import type { ResolvedFilter } from "../../core/dead_letters/dead_letter_handler.ts";
import type { Effect } from "../../core/topology/types.ts";
import { audit, authorOf } from "../handlers/audit.ts";
import { storedPlace } from "../handlers/shown_calls.ts";
import { ReplayJob, type ReplayRun, type Result } from "./replay_job.ts";
import type { RunningReplays } from "./running_replays.ts";

/** Replays of dead letters that a router lists after their end. It forgets those that have ended first. */
const endedReplaysKept = 20;

/** Reaches the dead letters of the router that a filter names. */
export interface LetterHolders {
  search(
    request: SearchDeadLettersRequest,
    signal: AbortSignal,
  ): AsyncIterable<FoundDeadLetters>;
  list(
    filter: ResolvedFilter,
    signal: AbortSignal,
  ): AsyncIterable<DeadLetter>;
  replay(
    filter: DeadLetterFilter,
    fromSource: boolean,
    signal: AbortSignal,
  ): AsyncIterable<Result>;
}

export interface ReplayJobsParts {
  readonly nodeId: number;
  readonly state: State;
  readonly holders: LetterHolders;
  /** Absent for a router without ports, whose replays end with their command. */
  readonly runningReplays: RunningReplays | undefined;
  readonly effectOf: (pipeline: string, stage: string) => Effect | undefined;
}

export type Search = SearchDeadLettersRequest & {
  readonly filter: DeadLetterFilter;
};

export interface ReplayOrder {
  /** Those of one router are replayed in turn. */
  readonly searches: readonly Search[];
  readonly fromSource: boolean;
  readonly force: boolean;
  /** True if the caller reads the results of the job. */
  readonly isFollowed: boolean;
  /** Says in the audit log which dead letters the caller has selected. */
  readonly selection: LogFields;
}

export class ReplayJobs {
  readonly #parts: ReplayJobsParts;
  readonly #jobs: Set<ReplayJob> = new Set();
  #lastIdMs = 0;

  constructor(parts: ReplayJobsParts) {
    this.#parts = parts;
  }

  /** Oldest first, with those that an earlier run of the router has left. */
  get all(): readonly JobMessage[] {
    const own = Array.from(this.#jobs, ({ progress }) => progress);
    return [...this.#parts.runningReplays?.cutOff ?? [], ...own];
  }

  /** Lets a running replay start no further dead letters. */
  stop(replayId: string, reason: ConveyorError): void {
    this.#jobs.values().find(({ progress }) => progress.replayId === replayId)
      ?.stop(reason);
  }

  /** FailedPrecondition if the replay needs `force`. Nothing is replayed then. */
  async start(order: ReplayOrder, by: CallContext): Promise<ReplayJob> {
    const groups: DeadLetterGroup[] = [];
    const filters: DeadLetterFilter[] = [];
    for (const search of order.searches) {
      const found = await this.#find(search, by.signal);
      if (!order.force) {
        await this.#refuseHarm(search, found, order.fromSource, by.signal);
      }
      for (const group of found) groups.push(group);
      filters.push(...filtersFor(search, found));
    }
    // A search that is cancelled has found only a part.
    by.signal.throwIfAborted();
    const total = groups.reduce((sum, it) => sum + it.deadLetterIds.length, 0);
    const replayId = this.#nextId();
    // A replay of nothing is not listed.
    const isListed = total > 0;
    const fields = { ...order.selection, ...isListed && { replay: replayId } };
    const log = (action: string, counts: LogFields): void =>
      audit(by, action, { ...counts, ...fields });
    // A router without ports ends with its command, so one line is enough.
    if (isListed && by.peer !== "loopback") {
      log("letters replay start", { letters: total });
    }
    const job = new ReplayJob({
      replayId,
      pipelineIds: [...new Set(groups.map(({ pipelineId }) => pipelineId))],
      author: authorOf(by),
      total,
      runs: Array.from(
        Map.groupBy(filters, ({ nodeId }) => nodeId).values(),
        (some) => this.#runOf(some, order.fromSource),
      ),
      isFollowed: order.isFollowed,
      onEnd: (progress) => {
        log("letters replay", auditedCounts(progress));
        this.#forgetOldest();
        if (isListed) this.#noteRunning();
      },
    });
    if (isListed) {
      this.#jobs.add(job);
      this.#noteRunning();
    }
    return job;
  }

  /** Ends all jobs, so that the audit log has their counts. Idempotent. */
  async close(): Promise<void> {
    const noted = this.#parts.runningReplays?.close();
    for (const job of this.#jobs) {
      job.stop(new ConveyorError(Code.Unavailable, "The router has stopped"));
      job.end();
    }
    await noted;
  }

  async #find(search: Search, signal: AbortSignal): Promise<DeadLetterGroup[]> {
    const answers = this.#parts.holders.search(search, signal);
    const all = await Array.fromAsync(answers);
    return all.flatMap(({ groups }) => groups);
  }

  async #refuseHarm(
    { filter }: Search,
    found: readonly DeadLetterGroup[],
    fromSource: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const places = Map.groupBy(
      found,
      ({ pipelineId, stageId }) => JSON.stringify([pipelineId, stageId]),
    );
    for (const groups of places.values()) {
      const harm = this.#harmOf(groups[0]!, fromSource);
      if (harm === undefined) continue;
      if (!harm.needsKey) throw unconfirmedReplay(harm);
      for (const some of byIds(filter, groups)) {
        const keyed = { ...some, skipsKeyless: !fromSource };
        for await (const letter of this.#parts.holders.list(keyed, signal)) {
          if (mayHaveKey(letter, fromSource)) throw unconfirmedReplay(harm);
        }
      }
    }
  }

  #harmOf(group: DeadLetterGroup, fromSource: boolean): ReplayHarm | undefined {
    const { state, effectOf } = this.#parts;
    const { pipelineId, stageId } = storedPlace(state, group);
    const pipeline = state.pipelines.get(pipelineId);
    return pipeline && replayHarm(
      storedPlan(pipeline),
      fromSource ? undefined : stageId,
      (stage) => ({
        parts: targetKeyOf(state, pipelineId, stage),
        effect: effectOf(pipelineId, stage.id),
      }),
    );
  }

  #runOf(filters: readonly DeadLetterFilter[], fromSource: boolean): ReplayRun {
    const { holders } = this.#parts;
    return async function* (signal) {
      for (const filter of filters) {
        if (signal.aborted) return;
        yield* holders.replay(filter, fromSource, signal);
      }
    };
  }

  #nextId(): string {
    this.#lastIdMs = Math.max(this.#lastIdMs + 1, systemClock.nowMs());
    return `${this.#lastIdMs.toString(36)}-${this.#parts.nodeId}`;
  }

  #forgetOldest(): void {
    const endMsOf = ({ progress }: ReplayJob) => msOf(progress.ended) ?? 0;
    const ended = [...this.#jobs].filter(({ isRunning }) => !isRunning)
      .sort((a, b) => endMsOf(a) - endMsOf(b));
    for (const job of ended.slice(0, -endedReplaysKept)) this.#jobs.delete(job);
  }

  #noteRunning(): void {
    this.#parts.runningReplays?.keep(() =>
      this.all.filter(({ ended }) => !ended)
    );
  }
}

/** A plain filter stays one, so that its replay can fill large batches. */
function filtersFor(
  { filter, reason, text, where, after }: Search,
  found: readonly DeadLetterGroup[],
): DeadLetterFilter[] {
  return reason || text || where || after ? byIds(filter, found) : [filter];
}

function byIds(
  filter: DeadLetterFilter,
  groups: readonly DeadLetterGroup[],
): DeadLetterFilter[] {
  return Array.from(
    idParts(idsIn({ groups })),
    (deadLetterIds) => ({ ...filter, deadLetterIds }),
  );
}

/** A record that was too large to list can have one. */
function mayHaveKey(letter: DeadLetter, fromSource: boolean): boolean {
  const { record, omittedBytes, sourceRecord, omittedSourceBytes } = letter;
  return Boolean(record?.key.length || omittedBytes) ||
    fromSource && Boolean(sourceRecord?.key.length || omittedSourceBytes);
}

function auditedCounts(job: JobMessage): LogFields {
  return {
    settled: Number(job.settled),
    failed: Number(job.failed),
    ...job.inUse > 0n && { inUse: Number(job.inUse) },
    ...job.open > 0n && { open: Number(job.open) },
  };
}
