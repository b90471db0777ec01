/** Runs a stored pipeline until its sources have no more records, or until it cannot go on. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { waitOption } from "../../base/option_words.ts";
import { inTime, pause } from "../../base/pause.ts";
import { errorWith } from "../../base/problem.ts";
import type { StoredWait } from "../../connectors/shared/mirror/copy_report.ts";
import { drainTimeoutMs } from "../../core/net/limits.ts";
import type { Failure } from "../../core/flow/failure.ts";
import {
  BlockedWait,
  longestBlocked,
} from "../../core/flow/front/blocked_wait.ts";
import type { StageReport } from "../../core/flow/front/flow_report.ts";
import {
  readerSuffix,
  writerSuffix,
} from "../../core/topology/buffer_stages.ts";
import type { CompiledPipeline } from "../../core/topology/types.ts";
import { copyReports } from "../hosting/stages/copy_reports.ts";
import { openGaps } from "../hosting/stages/open_gaps.ts";
import { usefulRecords } from "../hosting/stages/useful_bytes.ts";
import { blockedError } from "./blocked_error.ts";
import { lastingTroubleMs, onceQuickLookMs } from "./limits.ts";
import { AddressToEnd } from "./address_to_end.ts";
import type { IterableSource } from "./iterable_source.ts";
import type { LocalRouter } from "./local_router.ts";
import { SourceToEnd } from "./source_to_end.ts";
import { StageHolds } from "./stage_holds.ts";
import { isLasting, Stall, type Trouble } from "./stall.ts";
import {
  requireNoneLeftOut,
  requireNoWaits,
  retryWaitingTables,
} from "./waiting_tables.ts";

/** Time between the looks of `once` at its progress and its troubles. */
const onceLookMs = 100;
/** Unless `--wait` is given, `once` gives up at a record that has failed for this time. */
export const blockedWaitMs = 10_000;

export interface OnceCounts {
  readonly read: number;
  /** A record counts once for each sink. */
  readonly written: number;
  readonly filtered: number;
  readonly refused: number;
}

export interface OnceProgress {
  readonly counts: OnceCounts;
  /** The records of the sources that need no more work. */
  readonly settled: number;
  /** About how many records the run has in all. Undefined unless each source knows its size, or is read. */
  readonly total?: number | undefined;
  readonly trouble?: Trouble | undefined;
  /** By stage id. */
  readonly reports?: ReadonlyMap<string, StageReport>;
}

export interface OnceOptions {
  /** How long a server may stay away. */
  readonly waitMs: number;
  /** True if the user has chosen that time. It then also holds for a function's quota, and for a blocked record. */
  readonly isWaitGiven?: boolean | undefined;
  /** True if a server may stay away only after a record was written. Before that, its address is likely wrong. */
  readonly needsServers?: boolean | undefined;
  /** Set if the next run goes on where this one ends. */
  readonly dataDir?: string | undefined;
  /** Stops the reading. The records in flight get some time to settle. */
  readonly signal: AbortSignal;
  /** Called several times a second. */
  readonly progress: (now: OnceProgress) => void;
}

type ReadToEnd = SourceToEnd | AddressToEnd;

export class OnceRun {
  /** The tables that a mirror still skips after `read`. */
  #waits: readonly StoredWait[] = [];
  readonly #router: LocalRouter;
  readonly #pipeline: CompiledPipeline;
  readonly #options: OnceOptions;
  readonly #holds: StageHolds;
  readonly #draining = new AbortController();
  readonly #closing = new AbortController();
  /** By stage id. */
  readonly #sources = new Map<string, ReadToEnd>();

  constructor(
    router: LocalRouter,
    pipeline: CompiledPipeline,
    options: OnceOptions,
  ) {
    this.#router = router;
    this.#pipeline = pipeline;
    this.#options = options;
    this.#holds = new StageHolds(pipeline.stages);
  }

  /** By stage id. */
  get reports(): ReadonlyMap<string, StageReport> {
    const { flow } = this.#router.records;
    return flow.report(this.#pipeline.id)?.stages ?? new Map();
  }

  get counts(): OnceCounts {
    const counts = { read: 0, written: 0, filtered: 0, refused: 0 };
    const { reports } = this;
    for (const { id, kind } of this.#pipeline.stages) {
      const report = reports.get(id);
      if (!report) continue;
      const { processed, filtered, dropped, deadLettered } = report;
      counts.filtered += filtered + dropped;
      counts.refused += deadLettered;
      if (kind === "source" && !id.endsWith(readerSuffix)) {
        counts.read += processed;
      } else if (kind === "sink" && !id.endsWith(writerSuffix)) {
        counts.written += writtenBy(report);
      }
    }
    return counts;
  }

  /** Lets these sinks create the targets that have got no record. */
  async createTargets(stageIds: readonly string[]): Promise<void> {
    const { id: pipelineId, stages } = this.#pipeline;
    for (const { id: stageId, selector } of stages) {
      if (!stageIds.includes(stageId)) continue;
      const stage = { pipelineId, stageId, selector };
      await this.watch(this.#router.records.createTarget(stage));
    }
  }

  /** Reads what the sources have now. With `replaces`, only a source can say that it has no more. Rejects as `watch` does. */
  async read(
    own: readonly IterableSource[] = [],
    replaces = false,
  ): Promise<void> {
    const { records } = this.#router, { id } = this.#pipeline;
    const signals = {
      draining: this.#draining.signal,
      closing: this.#closing.signal,
    };
    for (const each of own) each.usefulRecords = usefulRecords(this.#pipeline);
    for (const source of [...records.sources(), ...own]) {
      const stageId = source.sourceId.slice(id.length + 1);
      this.#sources.set(stageId, new SourceToEnd(source, records, signals));
    }
    for (const source of records.addressedSources()) {
      const stage = this.#pipeline.sources.find(({ selector }) =>
        selector.serviceName === source.sourceId
      );
      if (stage) {
        this.#sources.set(
          stage.id,
          new AddressToEnd(source, records, signals, {
            waitMs: this.#options.waitMs,
            needsEnd: replaces,
          }),
        );
      }
    }
    const isBuffered = this.#sources.keys().some(isBufferReader);
    const first = [...this.#sources.keys()].filter((id) => !isBufferReader(id));
    const readAll = (stageIds: readonly string[]) =>
      Promise.all(stageIds.map(async (id) => {
        const read = this.#sources.get(id)!.read();
        const buffer = this.#sources.get(id + readerSuffix);
        await (buffer ? this.#readBuffer(buffer, read) : read);
      }));
    const reading = readAll(first).then(async () => {
      if (signals.draining.aborted) return;
      this.#waits = await retryWaitingTables(
        records,
        id,
        readAll,
        signals.closing,
      );
    });
    if (!isBuffered) void this.#endLingering();
    await this.watch(reading);
    for (const each of own) each.requireWhole();
  }

  /** Throws if `read` has left out a table or a record, for which there is no dead letter. `advised` adapts a command for a router. */
  requireWhole(advised: (text: string) => string): void {
    requireNoWaits(
      this.#waits.map((it) => ({ ...it, waitsFor: advised(it.waitsFor) })),
    );
    if (this.#sources.size === 0) return;
    requireNoneLeftOut(
      copyReports(this.#router.records.state, this.#pipeline.id),
    );
    for (const [stage, source] of this.#sources) {
      if (!(source instanceof AddressToEnd) || !source.skipped) continue;
      const text = `Records of stage ${
        quote(stage)
      } were rejected, and have no dead letter. The first is ${source.skipped}`;
      throw errorWith(Code.FailedPrecondition, {
        kind: "needs_repair",
        stage,
        text,
      });
    }
  }

  /**
   * Waits for work that sends records through the pipeline. Rejects with Unavailable if a server stays away or
   * the signal aborts, with FailedPrecondition if a stage needs a repair or a record blocks, and with Aborted at a gap or at the limit of
   * dead letters.
   */
  async watch(work: Promise<unknown>): Promise<void> {
    const { waitMs, needsServers, dataDir, signal, progress } = this.#options;
    const { flow } = this.#router.records;
    const stall = new Stall(waitMs), atStart = new Stall(lastingTroubleMs);
    const isWaitGiven = this.#options.isWaitGiven === true;
    const blocks = new BlockedWait(isWaitGiven ? waitMs : blockedWaitMs);
    const done = work.then(() => true);
    try {
      for (let lastMs = systemClock.monotonicMs();;) {
        if (await inTime(onceLookMs, done)) return;
        this.#router.failed.throwIfAborted();
        if (signal.aborted) throw interrupted();
        const blocked = blocks.observe(this.reports);
        if (blocked) throw blockedError(blocked);
        const troubles = this.#troubles(isWaitGiven);
        const nowMs = systemClock.monotonicMs();
        const last = stall.observe(
          nowMs - lastMs,
          this.#progress(),
          troubles,
          this.#callMs() + this.#rateWaitMs(troubles),
        );
        if (last) throw this.#errorOf(last, waitMs);
        const first = needsServers && this.counts.written === 0 &&
          atStart.observe(nowMs - lastMs, this.#progress(), troubles);
        if (first) throw this.#errorOf(first, lastingTroubleMs);
        this.#holds.observe(nowMs - lastMs, this.reports);
        if (dataDir !== undefined) {
          flow.stageHolds.holdStages(
            this.#pipeline.id,
            this.#holds.whileRunning(),
          );
        }
        lastMs = nowMs;
        progress({
          counts: this.counts,
          settled: this.#settled(),
          total: this.#total(),
          trouble: troubles[0],
          reports: this.reports,
        });
      }
    } finally {
      this.#draining.abort();
      flow.endLingering();
      await this.#stop(done.catch(() => true));
    }
  }

  #errorOf(trouble: Trouble, waitMs: number): ConveyorError {
    const blocked = longestBlocked(this.reports);
    return blocked?.stageId === trouble.stageId
      ? blockedError(blocked)
      : errorOf(trouble, waitMs);
  }

  /** Lets the records in flight settle. Records that wait for a slow stage stay with their sources. */
  async #stop(ended: Promise<boolean>): Promise<void> {
    const { records: { flow }, failed } = this.#router, { id } = this.#pipeline;
    const canDrain = this.#options.signal.aborted &&
      this.#troubles().length === 0;
    const limitMs = canDrain
      ? drainTimeoutMs + this.#requestMs()
      : lastingTroubleMs;
    const endMs = systemClock.monotonicMs() + limitMs + 2 * this.#callMs();
    while (!failed.aborted && systemClock.monotonicMs() < endMs) {
      const held = this.#holds.whileStopping();
      flow.stageHolds.holdStages(id, held);
      if (await inTime(onceLookMs, ended)) break;
      if (held.size > 0 && flow.stageHolds.isAtRest(id)) break;
      this.#holds.observe(onceLookMs, this.reports);
    }
    this.#closing.abort();
    if (failed.aborted) return;
    for (const { sourceId } of this.#router.records.addressedSources()) {
      await flow.commitOffsets(sourceId);
    }
  }

  /** A full buffer holds up its source, so the buffer is read meanwhile, and once more afterwards. */
  async #readBuffer(buffer: ReadToEnd, filled: Promise<void>): Promise<void> {
    const done = filled.then(() => true);
    while (!await inTime(onceLookMs, done)) await buffer.read();
    await buffer.read();
  }

  /** A stage that waits for a full batch sends the rest when no other stage has records for it. */
  async #endLingering(): Promise<void> {
    const { stages } = this.#pipeline, { signal } = this.#draining;
    const others = stages.filter(({ batch }) => batch.lingerMs === 0);
    if (others.length === stages.length) return;
    const isIdle = (): boolean => {
      const { reports } = this;
      return others.every(({ id }) => !reports.get(id)?.buffered);
    };
    const isRead = () => this.#sources.values().every(({ isRead }) => isRead);
    while (!signal.aborted && !(isRead() && isIdle())) {
      await pause(onceQuickLookMs, signal);
    }
    this.#router.records.flow.endLingering();
  }

  /** A buffer settles each record a first time when it has stored it. */
  #settled(): number {
    const { accepted } = this.#router.records.flow.counters;
    const isBuffered = this.#sources.keys().some(isBufferReader);
    return isBuffered ? Math.max(0, accepted - this.counts.read) : accepted;
  }

  #total(): number | undefined {
    const { expected } = this.#router.records.host.local!, { reports } = this;
    let total = 0;
    for (const [id, { isRead }] of this.#sources) {
      if (isBufferReader(id)) continue;
      const read = reports.get(id)?.processed ?? 0;
      total += isRead ? read : Math.max(read, expected.get(id) ?? Infinity);
    }
    return total > 0 && total < Infinity ? total : undefined;
  }

  /** The usual duration of a call at the slowest stage. */
  #callMs(): number {
    return Math.max(0, ...this.reports.values().map((it) => it.avgLatencyMs));
  }

  /** The longest time that an open request of a function can take. Without its answer, all results behind it are lost. */
  #requestMs(): number {
    const { reports } = this;
    const times = this.#pipeline.stages
      .filter(({ id }) => reports.get(id)?.buffered)
      .map(({ selector: { hosted } }) =>
        hosted?.kind === "function" && hosted.network ? hosted.timeoutMs : 0
      );
    return Math.max(0, ...times);
  }

  /** The longest time for which a retry waits for the rate of its stage. */
  #rateWaitMs(troubles: readonly Trouble[]): number {
    const waits = this.#pipeline.stages
      .filter(({ id }) => troubles.some(({ stageId }) => stageId === id))
      .map(({ rate }) => rate ? 1_000 / rate : 0);
    return Math.max(0, ...waits);
  }

  #progress(): number {
    return this.reports.values()
      .reduce((sum, { processed }) => sum + processed, 0);
  }

  #troubles(withQuotas = true): readonly Trouble[] {
    const { state } = this.#router.records, { id } = this.#pipeline;
    const troubles: Trouble[] = [];
    for (const { stageId, gaps } of openGaps(state, id)) {
      if (gaps.waits) troubles.push({ ...atGap, stageId });
    }
    for (const [stageId, report] of this.reports) {
      const trouble = report.trouble ?? (withQuotas && report.awaitedQuota);
      if (trouble && report.buffered > 0) {
        troubles.push({ ...trouble, stageId });
      }
    }
    for (const [stageId, { trouble }] of this.#sources) {
      if (trouble) troubles.push({ ...trouble, stageId });
    }
    for (const { stageId, tables } of copyReports(state, id)) {
      const held = tables.find(({ isBlocked }) => isBlocked);
      const message = `The copy waits for ${held?.waitsFor}`;
      if (held) troubles.push({ stageId, code: "UNAVAILABLE", message });
    }
    return troubles;
  }
}

/** Takes the report of a sink. */
export function writtenBy(report: StageReport | undefined): number {
  const { processed = 0, dropped = 0, deadLettered = 0 } = report ?? {};
  return Math.max(0, processed - dropped - deadLettered);
}

const atGap: Failure = {
  code: "FAILED_PRECONDITION",
  message: "It waits at a gap",
  problem: { kind: "gap" },
};

function isBufferReader(stageId: string): boolean {
  return stageId.endsWith(readerSuffix);
}

export function interrupted(): ConveyorError {
  return new ConveyorError(Code.Unavailable, "Stopped by a signal");
}

export function errorOf(trouble: Trouble, waitMs: number): ConveyorError {
  const { stageId, message, problem } = trouble,
    stage = `stage ${quote(stageId)}`;
  if (!isLasting(trouble)) {
    const waited = `waited for ${waitMs / 1000} s (${waitOption()})`;
    return new ConveyorError(
      Code.Unavailable,
      `Stopped after ${stage} ${waited}: ${message}`,
      {
        problem: {
          stage: stageId,
          text: `${message}. The run has ${waited}`,
        },
      },
    );
  }
  if (problem?.kind === "dead_letters_full") {
    return errorWith(Code.Aborted, {
      ...problem,
      stage: stageId,
      text: `Stopped at ${stage} before the end of the input. ${problem.text}`,
      advice: [{
        intro: "Correct the cause, or raise",
        of: "pipeline",
        option: "dead_letter.max_records",
      }],
    });
  }
  return new ConveyorError(
    problem?.kind === "gap" ? Code.Aborted : Code.FailedPrecondition,
    `Stopped at ${stage}: ${message}`,
    {
      problem: {
        kind: "needs_repair",
        ...!problem?.advice && { text: message },
        ...problem,
        stage: stageId,
      },
    },
  );
}
