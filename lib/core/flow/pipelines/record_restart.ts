/**
 * Moves the records of replaced versions to the newest ones. A branch of a record stays at its stage, unless the edit
 * has changed something before that stage. The record then starts again in all readers that move together. It takes
 * only the way to the stages that it has left or that are altered, and skips each stage that has it (`edit_dues.ts`).
 *
 * Take `in -> mail` and `in -> enrich -> book`, and put a mask before book. Order 1 waits at book, order 2 at enrich,
 * and both at mail. Order 1 starts again. So does order 2, which would otherwise overtake it. At mail, both stay.
 */
import { JointEdit, type PipelineChange } from "../../topology/joint_edit.ts";
import type { StagePlace } from "../../topology/places.ts";
import type { InboundBatch } from "../acks/inbound_batch.ts";
import { Mark, type Receipt } from "../acks/receipts.ts";
import { aheadOf, type Dues } from "../dues/dues.ts";
import { Course } from "../dues/edit_dues.ts";
import { Numbering } from "../dues/numbering.ts";
import type { FlowContext } from "../flow_context.ts";
import type { PipelineRun } from "./pipeline_run.ts";
import type { Moved } from "./record_dues.ts";
import { type Station, stationsOf } from "./stations.ts";

export interface MovingReader extends Pick<PipelineChange, "befores"> {
  readonly next: PipelineRun;
  /** The oldest first. They must have no call in flight. */
  readonly replaced: readonly PipelineRun[];
}

/** How a record enters a new version at its source: as a new record, or only on the way that the edit asks for. */
type Entry = "whole" | "way";

/** The sources still wait for the same acks. */
export function moveRecords(
  context: FlowContext,
  readers: readonly MovingReader[],
): void {
  new Move(context, readers).run();
}

class Move {
  readonly #context: FlowContext;
  readonly #edit: JointEdit;
  readonly #stations: readonly Station[];
  /** The stations whose records start again because of the edit, in all readers. */
  readonly #outdated: ReadonlySet<Station>;
  /** The stations whose records start again at least in their own pipeline. */
  readonly #left: ReadonlySet<Station>;
  /** The stations whose records also go to a new sink of their pipeline. */
  readonly #beside: ReadonlySet<Station>;
  /** The stations on the way of the records that start again. */
  readonly #passed: Set<Station> = new Set();
  /** For each new version, the records that enter it at a source, by slot. */
  readonly #entries: Map<PipelineRun, Map<number, Course>>;
  readonly #bySlot: Map<number, Station[]> = new Map();
  /** The records that their senders must send again. */
  readonly #rejected: Set<number> = new Set();
  readonly #receipts: Map<
    InboundBatch,
    readonly (readonly Receipt[] | undefined)[]
  > = new Map();
  /** For each new version, the course of each record that moves to it, by slot. */
  readonly #moved: Map<PipelineRun, Map<number, Course>> = new Map();
  /** By all that decides about a course. */
  readonly #courses: Map<string, Course> = new Map();
  readonly #numbering: Numbering = new Numbering();

  constructor(context: FlowContext, readers: readonly MovingReader[]) {
    this.#context = context;
    this.#edit = new JointEdit(
      readers.map(({ befores, next }) => ({ befores, after: next.pipeline })),
    );
    this.#stations = readers.flatMap(({ replaced, next }) =>
      replaced.flatMap((run) => stationsOf(run, next))
    );
    const own = this.#stations.filter(({ slots }) =>
      slots.some((slot) => this.#originOf(slot) !== "sender")
    );
    this.#outdated = new Set(
      own.filter((it) => this.#edit.restartsAt(it, it.skipsEdges)),
    );
    // A dead letter that waits for room has only the record that has failed, which may be an output.
    this.#left = this.#outdated.union(
      new Set(own.filter((it) => it.hasLetters)),
    );
    this.#beside = new Set(own.filter((it) => this.#edit.opensBeside(it)));
    this.#entries = new Map(readers.map(({ next }) => [next, new Map()]));
  }

  run(): void {
    this.#findPassed();
    const bySlot = this.#bySlot;
    for (const station of this.#stations) {
      for (const slot of new Set(station.slots)) {
        bySlot.getOrInsertComputed(slot, () => []).push(station);
      }
    }
    for (const [slot, stations] of bySlot) this.#decide(slot, stations);
    for (const [next, courses] of this.#moved) this.#setDues(next, courses);
    this.#noteVersions();
    this.#handOverKeys();
    // A stage can send records on at once, so the later ones get theirs first.
    const staying = this.#stations.filter(({ isHeld }) => !isHeld);
    for (const station of staying.sort((a, b) => b.rank - a.rank)) {
      station.moveOn((slot) => this.#stays(slot, station));
    }
    for (const [next, entries] of this.#entries) {
      enterAgain(this.#context, next, entries.keys());
    }
    for (const { run, slots } of this.#stations) {
      for (const slot of slots) {
        if (this.#rejected.has(slot)) run.abandon(slot);
        else run.settle(Uint32Array.of(slot));
      }
    }
  }

  /** The records at a stage on the way start again too, and that can lengthen the way. */
  #findPassed(): void {
    const isShared = this.#entries.size > 1;
    const isAny = this.#left.union(this.#beside).values().some((
      { isHeld, slots },
    ) =>
      (isShared || !isHeld) &&
      slots.some((slot) => this.#originOf(slot) === "source")
    );
    for (let count = -1; isAny && count < this.#passed.size;) {
      count = this.#passed.size;
      const left = [...this.#left, ...this.#passed].filter((it) => !it.isHeld);
      const ways = new Map(
        this.#entries.keys().map((
          next,
        ) => [next, this.#edit.wayIn(next.pipeline, left)]),
      );
      for (const station of this.#stations) {
        const { index = -1 } = this.#edit.presentOf(station)?.stage ?? {};
        const isOnWay = ways.get(station.next)!.has(index);
        if (isOnWay && !station.isHeld) this.#passed.add(station);
      }
    }
  }

  /** Only a source's record can start again. A sidecar or a repair sends its records again by itself. */
  #originOf(slot: number): "source" | "replay" | "sender" {
    const { tracker, replays } = this.#context;
    if (tracker.originOf(slot).window) return "source";
    return replays.has(slot) ? "replay" : "sender";
  }

  #stays(slot: number, station: Station): boolean {
    if (this.#rejected.has(slot) || this.#left.has(station)) return false;
    return !this.#passed.has(station) || this.#originOf(slot) === "replay";
  }

  #decide(slot: number, stations: readonly Station[]): void {
    const origin = this.#originOf(slot);
    const leaves = stations.some((it) => it.isHeld || !this.#stays(slot, it));
    const entries = origin === "source"
      ? this.#entriesOf(slot, stations)
      : new Map<PipelineRun, Entry>();
    const isLost = origin === "sender" || leaves && entries.size === 0 ||
      stations.some((it) => mayLackValues(this.#context, slot, it));
    if (isLost) return void this.#rejected.add(slot);
    const nexts = [...entries.keys(), ...stations.map(({ next }) => next)];
    for (const next of new Set(nexts)) {
      const course = this.#courseIn(next, entries.get(next), slot, stations);
      this.#moved.getOrInsertComputed(next, () => new Map()).set(slot, course);
      if (entries.has(next)) this.#entries.get(next)!.set(slot, course);
    }
    if (origin === "replay") stations[0]!.next.takeReplay(slot);
  }

  #entriesOf(
    slot: number,
    stations: readonly Station[],
  ): Map<PipelineRun, Entry> {
    const { tracker } = this.#context;
    const { batch, place } = tracker.originOf(slot);
    const sourceId = batch.ids.sourceIds[place]!;
    // A record that was pushed for one pipeline counts under another name than that of its source.
    const isForAll = tracker.accountOf(slot).sourceId === sourceId;
    const entries = new Map<PipelineRun, Entry>();
    if (isForAll && stations.some((it) => this.#outdated.has(it))) {
      for (const next of this.#entries.keys()) {
        // A version that ran when the record arrived has got it from the source.
        if (batch.order < next.firstOrder) entries.set(next, "way");
      }
    }
    for (const station of stations) {
      if (station.isHeld) entries.set(station.next, "whole");
      else if (this.#beside.has(station) || !this.#stays(slot, station)) {
        entries.set(station.next, "way");
      }
    }
    return new Map(
      entries.entries().filter(([next]) => next.entriesOf(sourceId).length > 0),
    );
  }

  #courseIn(
    next: PipelineRun,
    entry: Entry | undefined,
    slot: number,
    stations: readonly Station[],
  ): Course {
    const receipts = this.#receiptsOf(slot);
    const before = this.#movedBefore(next, slot)?.dues;
    const branches = stations.flatMap((station) => station.branchesOf(slot));
    const name = this.#numbering.nameOf(
      [entry, next, before],
      receipts.flatMap(({ giver, mark }) => [giver, mark]),
      ...branches.map(({ place, dues }) => [place.stage, ...dues]),
    );
    return this.#courses.getOrInsertComputed(name, () => {
      const { pipeline } = next, edit = this.#edit;
      const left = stations.filter((it) => !this.#stays(slot, it));
      const way = entry === "way" ? edit.wayIn(pipeline, left) : undefined;
      const ahead = aheadOf(branches);
      const history = { receipts, ahead, closed: before?.closed };
      return new Course(pipeline, edit, history, way);
    });
  }

  /** What an earlier edit has given the record in this pipeline. */
  #movedBefore(next: PipelineRun, slot: number): Moved | undefined {
    return this.#bySlot.get(slot)!.find((it) => it.next === next)?.run.dues
      .movedOf(slot);
  }

  #receiptsOf(slot: number): readonly Receipt[] {
    const { tracker } = this.#context;
    const { batch, place } = tracker.originOf(slot);
    return this.#receipts
      .getOrInsertComputed(batch, () => tracker.receipts.of(batch))[place] ??
      [];
  }

  /** Gives each record its dues in a new version. */
  #setDues(next: PipelineRun, courses: ReadonlyMap<number, Course>): void {
    const { tracker } = this.#context, { resent } = next.dues;
    const distinct = [...new Set(courses.values())];
    const lacking = new Set(distinct.flatMap((it) => [...it.lacking]));
    const dues = new Map<Course, Dues>(
      distinct.map((it) => [it, { ...it.duesBeside(lacking), resent }]),
    );
    for (const [slot, course] of courses) {
      const receipts = this.#receiptsOf(slot),
        before = this.#movedBefore(next, slot);
      next.dues.setMoved(slot, {
        dues: dues.get(course)!,
        takenParts: course.partsOf(receipts, false, before?.takenParts),
        unroutedParts: course.partsOf(receipts, true, before?.unroutedParts),
      });
      for (const giver of course.owedGivers) {
        tracker.receiptWriter.note(giver, [slot], Mark.Owed);
      }
    }
  }

  /** A stop after the edit judges the records by the new versions. */
  #noteVersions(): void {
    const afters = [...this.#entries.keys()].map(({ pipeline }) => pipeline);
    for (const batch of this.#receipts.keys()) {
      batch.pipelines &&= batch.pipelines
        .filter(({ id }) => afters.every((it) => it.id !== id)).concat(afters);
    }
  }

  /** A dedupe stage goes on watching the records that have passed it. */
  #handOverKeys(): void {
    const runs = new Map(this.#stations.map(({ run, next }) => [run, next]));
    for (const [{ pipeline, stages }, next] of runs) {
      for (const { dedupe, settings: stage } of stages) {
        const place: StagePlace = { pipeline, stage };
        const { index = -1 } = this.#edit.presentOf(place)?.stage ?? {};
        const entries = this.#entries.get(next)!;
        const heir = next.stages[index]?.dedupe;
        if (!dedupe || !heir) continue;
        dedupe.handOver(heir, (slot) => !!entries.get(slot)?.way?.has(index));
      }
    }
  }
}

/** What was read for a version that needed no whole rows must be read again. */
function mayLackValues(
  { tracker }: FlowContext,
  slot: number,
  { run, next }: Station,
): boolean {
  const { batch, place } = tracker.originOf(slot);
  const getsWholeRows = ({ pipeline }: PipelineRun) =>
    pipeline.sources.some(({ selector, sendsWholeRows }) =>
      sendsWholeRows && selector.serviceName === batch.ids.sourceIds[place]
    );
  return getsWholeRows(next) && !getsWholeRows(run);
}

/** Sends records to the source stages of `run`, in their original form and order. */
function enterAgain(
  { tracker }: FlowContext,
  run: PipelineRun,
  slots: Iterable<number>,
): void {
  const batches = Map.groupBy(slots, (slot) => tracker.originOf(slot).batch);
  const oldestFirst = [...batches].sort(([a], [b]) => a.order - b.order);
  for (const [batch, own] of oldestFirst) {
    const slotsOf = new Uint32Array(batch.count);
    for (const slot of own) slotsOf[tracker.originOf(slot).place] = slot;
    const places = slotsOf.keys().filter((place) => slotsOf[place] !== 0);
    const bySource = Map.groupBy(places, (at) => batch.ids.sourceIds[at]!);
    const buffer = batch.bufferOf(slotsOf);
    for (const [sourceId, placesOf] of bySource) {
      for (const stage of run.entriesOf(sourceId)) {
        for (const place of placesOf) tracker.addBranches(slotsOf[place]!, 1);
        run.begin(stage, buffer, Uint32Array.from(placesOf));
      }
    }
    buffer.release();
  }
}
