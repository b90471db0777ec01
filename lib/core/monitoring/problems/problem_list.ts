/**
 * The open problems of one router or sidecar. Finders say what is wrong now. The list opens a problem once a finding
 * has lasted, and ends it once the finding is gone. `status`, the banner, the log and the metric show this list.
 */
import { allNames, NamePatterns } from "../../../base/name_patterns.ts";
import type {
  ListedProblem,
  ProblemQuery,
  ProblemReport,
} from "../../../../proto/messages/router.ts";
import type { Clock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { type Log, log } from "../../../base/log.ts";
import { onBeat, type Scheduler } from "../../../base/scheduler.ts";
import { problemLookMs, undecidedMsMax } from "../limits.ts";
import type { Metric } from "../sample.ts";
import { problemWithRelated } from "../../../base/related.ts";
import { type Finder, type Finding, listed, type ShownIds } from "./finding.ts";
import { plainDetails } from "./usual_causes.ts";
import { ProblemHistory } from "./history.ts";
import { problemKinds } from "./kinds.ts";
import { mergedReport } from "./merged_report.ts";

/** Different causes of one problem in the history. Later ones are left out. */
const problemCausesMax = 4;
/** A problem that has come back must stay away this much longer than the last time to end. */
const relapseMarginMs = 8_000;

export interface ProblemListParts {
  /** "router 1". */
  readonly place: string;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** @default one in memory */
  readonly history?: ProblemHistory;
  readonly idsOf?: (pipelineId: string) => ShownIds;
  /** For `once`, whose warnings are a part of its result. It logs only the findings' own lines, without delay. */
  readonly isBrief?: boolean;
  readonly log?: Pick<Log, "info" | "warn">;
}

interface Entry {
  finding: Finding;
  /** The last error of an outage is seldom its cause. */
  readonly causes: Set<string>;
  beganMs: number;
  isOpen: boolean;
  endsAfterMs: number;
  /** These times are by the monotonic clock. */
  opensMs: number;
  /** Set while the finding is gone. */
  endsMs?: number | undefined;
  loggedMs: number;
}

export class ProblemList {
  readonly #parts: ProblemListParts;
  readonly #history: ProblemHistory;
  readonly #log: Pick<Log, "info" | "warn">;
  readonly #finders: Finder[] = [];
  readonly #entries = new Map<string, Entry>();
  #lookedMs = 0;
  /** Undefined once the list is closed. */
  #cancel: (() => void) | undefined;

  constructor(parts: ProblemListParts) {
    this.#parts = parts;
    this.#history = parts.history ?? new ProblemHistory(parts.clock);
    this.#log = parts.log ?? log;
    this.#lookLater();
  }

  /** If two finders report the same problem, the later one describes it. */
  add(...finders: Finder[]): void {
    this.#finders.push(...finders);
  }

  /** Looks again, so that the report shows what a command has just repaired. */
  report({ pipelineId, includeEnded, only }: ProblemQuery): ProblemReport {
    if (this.#cancel) this.#look();
    const patterns = only ? NamePatterns.of(only) : allNames;
    const isAsked = ({ pipelineId: id }: ListedProblem): boolean =>
      id === "" || ([id, ""].includes(pipelineId) && patterns.matches(id));
    const nowMs = this.#parts.clock.monotonicMs();
    const undecidedMs = this.#entries.values()
      .filter((entry) => isAsked(this.#listed(entry)))
      .map(({ opensMs, endsMs }) => Math.ceil((endsMs ?? opensMs) - nowMs))
      .filter((ms) => ms <= undecidedMsMax)
      .reduce((most, ms) => Math.max(most, ms), 0);
    return mergedReport([{
      open: this.#open().filter(isAsked),
      ended: includeEnded ? this.#history.ended.filter(isAsked) : [],
      undecidedMs,
    }]);
  }

  metric(): Metric {
    const series = new Map(
      this.#open().map(({ kind, severity, pipelineId, stageId, subject }) => {
        const ids = { pipeline: pipelineId, stage: stageId };
        const use = kind === "certificate" && { use: subject };
        const labels = { kind, severity, ...ids, ...use };
        return [JSON.stringify(labels), { labels, value: 1 }];
      }),
    );
    return {
      name: "conveyor_problem",
      kind: "gauge",
      help: "1 for each open problem that this process has found.",
      samples: [...series.values()],
    };
  }

  /** Idempotent. */
  close(): Promise<void> {
    this.#cancel?.();
    this.#cancel = undefined;
    return this.#history.close(this.#openForHistory());
  }

  #lookLater(): void {
    this.#cancel = onBeat(this.#parts.scheduler).after(problemLookMs, () => {
      this.#lookLater();
      this.#look();
      this.#history.keep(() => this.#openForHistory());
    });
  }

  #look(): void {
    const { clock, isBrief } = this.#parts, nowMs = clock.monotonicMs();
    const found = new Map(
      this.#finders.flatMap(findingsOf).filter(({ line }) => line || !isBrief)
        .map((each) => [identityOf(each), each]),
    );
    for (const [key, entry] of this.#entries) {
      if (found.has(key)) continue;
      entry.finding = { ...entry.finding, detail: plainDetails.over };
      entry.endsMs ??= nowMs + entry.endsAfterMs;
      if (nowMs < entry.endsMs) continue;
      this.#entries.delete(key);
      if (entry.isOpen) this.#end(entry);
    }
    const isEffect = effectsOf(found.values());
    for (const [key, finding] of found) {
      const entry = this.#entries.get(key) ?? this.#newEntry(finding, nowMs);
      if (!entry.isOpen && isEffect(finding)) {
        this.#postpone(key, entry, nowMs);
        continue;
      }
      this.#update(entry, finding);
      this.#entries.set(key, entry);
      if (nowMs >= entry.opensMs) this.#keepOpen(entry, nowMs);
    }
    this.#lookedMs = nowMs;
  }

  /** A long wait only pauses. If it began again, a cause that comes and goes would hide its effect for ever. */
  #postpone(key: string, entry: Entry, nowMs: number): void {
    const { opensAfterMs = 0 } = problemKinds[entry.finding.kind];
    if (opensAfterMs > undecidedMsMax) entry.opensMs += nowMs - this.#lookedMs;
    else this.#entries.delete(key);
  }

  /** A finding's own line can begin and end while its problem stays open. */
  #update(entry: Entry, finding: Finding): void {
    const { line, cause } = finding, before = entry.finding.line;
    if (entry.isOpen && before && !line) this.#logEnd(entry);
    if (line && !before) entry.loggedMs = -Infinity;
    if (cause && entry.causes.size < problemCausesMax) entry.causes.add(cause);
    entry.finding = finding;
    entry.endsMs = undefined;
  }

  #newEntry(finding: Finding, nowMs: number): Entry {
    const { opensAfterMs = 0, endsAfterMs = 0 } = problemKinds[finding.kind];
    return {
      finding,
      causes: new Set(),
      beganMs: this.#parts.clock.nowMs(),
      isOpen: false,
      endsAfterMs,
      opensMs: this.#parts.isBrief ? nowMs : nowMs + opensAfterMs,
      loggedMs: -Infinity,
    };
  }

  #keepOpen(entry: Entry, nowMs: number): void {
    const { line } = entry.finding;
    if (nowMs - entry.loggedMs < (line?.againMs ?? Infinity)) return;
    const problem = this.#listed(entry);
    if (!entry.isOpen) this.#begin(entry, problem);
    entry.loggedMs = nowMs;
    const { kind, severity, text, detail, advice } = problemWithRelated(
      problem,
    );
    this.#log.warn(line?.message ?? "Problem opened", {
      ...line?.fields ??
        { ...idsIn(problem), what: text, ...detail && { detail } },
      ...!this.#parts.isBrief && { kind, severity, advice },
    }, line?.problem);
  }

  #begin(entry: Entry, problem: ListedProblem): void {
    const { relapsesWithinMs = 0 } = problemKinds[entry.finding.kind];
    const pauseMs = this.#history.pauseMsBefore(problem);
    if (pauseMs < relapsesWithinMs) {
      entry.endsAfterMs = pauseMs + relapseMarginMs;
    }
    entry.beganMs = this.#history.begin(problem);
    entry.isOpen = true;
  }

  #end(entry: Entry): void {
    this.#history.end(this.#forHistory(entry));
    this.#logEnd(entry);
  }

  #logEnd(entry: Entry): void {
    const problem = this.#listed(entry), { kind, subject } = problem;
    const { endMessage } = entry.finding.line ?? {};
    this.#log.info(endMessage ?? "Problem ended", {
      ...idsIn(problem),
      ...subject && { subject },
      kind,
    });
  }

  #open(): ListedProblem[] {
    return this.#entries.values().filter(({ isOpen }) => isOpen)
      .map((entry) => this.#listed(entry)).toArray();
  }

  #openForHistory(): ListedProblem[] {
    return this.#entries.values().filter(({ isOpen }) => isOpen)
      .map((entry) => this.#forHistory(entry)).toArray();
  }

  #forHistory(entry: Entry): ListedProblem {
    const { code: _code, ...problem } = this.#listed(entry);
    if (entry.causes.size === 0) return problem;
    const causes = [...entry.causes].join("; then ");
    return { ...problem, text: `${problem.text} (${causes})` };
  }

  #listed({ finding, beganMs }: Entry): ListedProblem {
    const { place, idsOf } = this.#parts;
    return listed(finding, beganMs, place, idsOf?.(finding.pipeline ?? ""));
  }
}

/** A finder that fails must neither stop the process nor look like good news. */
function findingsOf(finder: Finder): Finding[] {
  try {
    return [...finder()];
  } catch (error) {
    return [{
      kind: "no_news",
      text: "A check for problems has failed",
      code: "INTERNAL",
      detail: messageOf(error),
      nextStep: "Report this as a bug",
    }];
  }
}

function identityOf({ kind, pipeline, stage, subject }: Finding): string {
  return JSON.stringify([kind, pipeline, stage, subject]);
}

function idsIn({ pipelineId: pipeline, stageId: stage }: ListedProblem) {
  return { ...pipeline && { pipeline }, ...stage && { stage } };
}

/** A cause explains the findings of its pipeline. A finding without a pipeline belongs to all pipelines. */
function effectsOf(causes: Iterable<Finding>): (finding: Finding) => boolean {
  const pipelinesByKind = new Map<string, Set<string>>();
  for (const { kind, pipeline = "", stopsNothing } of causes) {
    if (stopsNothing) continue;
    for (const effect of problemKinds[kind].explains ?? []) {
      const pipelines = pipelinesByKind.get(effect) ?? new Set();
      pipelinesByKind.set(effect, pipelines.add(pipeline));
    }
  }
  return ({ kind, pipeline, isShownWithCause }) => {
    const pipelines = pipelinesByKind.get(kind);
    if (pipelines === undefined || isShownWithCause) return false;
    return !pipeline || pipelines.has("") || pipelines.has(pipeline);
  };
}
