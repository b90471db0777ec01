/**
 * Decides which paused pipelines wait for a shared source, and which changes would make them miss its records.
 *
 *   billing and archive run, and read orders
 *   disable billing             refused, because archive would ack records without billing
 *   disable billing archive     both wait, and nobody acks
 *   enable archive              refused, because billing waits
 *   disable billing --leave     billing has left orders, so it no longer waits
 *   enable archive              billing misses records from now on, which is a gap
 */
import type { Pipeline } from "../../../proto/messages/state.ts";
import type { HistoryView } from "../../core/cluster/state/history.ts";
import type { PipelineNames } from "../../core/cluster/state/pipeline_index.ts";
import {
  hostedName,
  outlineOf,
  type StageOutline,
} from "../../core/cluster/state/pipeline_outline.ts";
import {
  type SelectedFrom,
  sourcesOf,
  sourceStages,
} from "../../core/cluster/state/selection.ts";
import { sourceNames, sourcesInState } from "./shared_sources.ts";

type Reader = Readonly<Pipeline>;
type Readers = readonly Reader[];

export interface ReaderState extends SelectedFrom {
  readonly history: HistoryView;
  /** True if a paused pipeline has left the source with this name. */
  hasLeft(reader: Reader, source: string): boolean;
}

/** A change would let one pipeline ack records that another one never gets. All pipelines have stored ids. */
export interface ReaderConflict {
  /** What the change does to `reader`. */
  readonly kind: "pause" | "start";
  readonly reader: Reader;
  /** The name that the file of `reader` gives the source. */
  readonly source: string;
  /** For a pause, the readers that would go on. For a start, the paused readers. */
  readonly others: Readers;
  /** If all of these switch with one command, nobody misses a record. Empty if no such command exists. */
  readonly together: Readers;
}

/** Stands for the stages that select their source only by a group or by labels. */
const anyName = "*";
const running: PipelineNames = (it) => it.enabled ? selectedNames(it) : [];
const paused: PipelineNames = (it) => it.enabled ? [] : selectedNames(it);
const pausedAtAll: PipelineNames = (it) => paused(it).map(() => anyName);

/** `changedIds` differ between the two states. In `after`, the pipelines that leave with this change have left. */
export function readerConflict(
  before: ReaderState,
  after: ReaderState,
  changedIds: readonly string[],
): ReaderConflict | undefined {
  const changed = changedIds.flatMap((id) => after.pipelines.get(id) ?? []);
  const pausing = changed.filter(({ pipelineId, enabled }) =>
    !enabled && before.pipelines.get(pipelineId)?.enabled
  );
  const enabled = changed.filter(({ enabled }) => enabled);
  return pauseConflict(before, after, pausing) ??
    startConflict(before, after, enabled);
}

function pauseConflict(
  before: ReaderState,
  after: ReaderState,
  pausing: Readers,
): ReaderConflict | undefined {
  const earlier = ({ pipelineId }: Reader) => before.pipelines.get(pipelineId)!;
  const staying = (reader: Reader) =>
    alsoIn(earlier(reader), sharedStages(reader))
      .filter((stage) => !after.hasLeft(reader, sourceName(stage)));
  for (const [source, { reader, stage }] of bySource(pausing, staying)) {
    const others = readersOf(after, stage, running);
    if (others.length === 0) continue;
    const fellows = new Set(idsOf(readersOf(before, stage, running)));
    // A reader that only begins with this change cannot pause with the others.
    const together = idsOf(others).every((id) => fellows.has(id))
      ? withRunningFellows(before, pausing.map(earlier))
      : [];
    return { kind: "pause", reader, source, others, together };
  }
}

function startConflict(
  before: ReaderState,
  after: ReaderState,
  enabled: Readers,
): ReaderConflict | undefined {
  const waiting = (state: SelectedFrom, stage: StageOutline): Readers =>
    readersOf(state, stage, paused).filter(({ pipelineId }) => {
      const reader = before.pipelines.get(pipelineId);
      return reader && !reader.enabled && awaitedStages(before, reader)
        .filter((own) => !after.hasLeft(reader, sourceName(own)))
        .filter((own) => isSameSource(before, own, stage))
        .some((own) => !isRead(before, own));
    });
  for (const [source, { reader, stage }] of bySource(enabled, sharedStages)) {
    const others = waiting(after, stage);
    if (others.length === 0) continue;
    const together = withFellows(others, (each) => waiting(before, each));
    return { kind: "start", reader, source, others, together };
  }
}

/** The stages with which a paused pipeline has read a shared source. None for a pipeline that was never enabled. */
export function awaitedStages(
  { history }: Pick<ReaderState, "history">,
  reader: Reader,
): readonly StageOutline[] {
  const { pipelineId, version, createdAtMs, updatedAtMs } = reader;
  if (reader.enabled) return [];
  let { config } = reader;
  for (const { kind, replaced, wasEnabled } of history.of(pipelineId)) {
    if (kind === "created") return [];
    if (replaced.length > 0) config = replaced;
    if (wasEnabled) return alsoIn({ pipelineId, config }, sharedStages(reader));
  }
  // The history no longer shows whether the pipeline has run.
  const isUntouched = version === 1 && createdAtMs === updatedAtMs;
  return isUntouched ? [] : sharedStages(reader);
}

/** True if a running pipeline acks the records of the source that this stage selects. */
export function isRead(state: SelectedFrom, stage: StageOutline): boolean {
  return readersOf(state, stage, running).length > 0;
}

/** The paused readers of the sources of `readers`. Without them, those of all shared sources. */
export function pausedReaders(state: SelectedFrom, readers?: Readers): Readers {
  if (!readers) return state.pipelines.index(pausedAtAll).find([anyName]);
  return [...bySource(readers, sharedStages).values()]
    .flatMap(({ stage }) => readersOf(state, stage, paused));
}

/** Adds all pipelines that would ack the records of `readers` during their pause. */
export function withRunningFellows(
  state: SelectedFrom,
  readers: Readers,
): Readers {
  return withFellows(readers, (stage) => readersOf(state, stage, running));
}

export function sourceName(stage: StageOutline): string {
  return sourceNames(stage, () => [])[0]!;
}

/** A reader can have a further source, with further readers. */
function withFellows(
  first: Readers,
  fellowsAt: (stage: StageOutline) => Readers,
): Readers {
  const all = new Map(first.map((reader) => [reader.pipelineId, reader]));
  const seen = new Set<string>();
  for (const reader of all.values()) {
    for (const stage of sharedStages(reader)) {
      if (seen.has(sourceName(stage))) continue;
      seen.add(sourceName(stage));
      for (const other of fellowsAt(stage)) all.set(other.pipelineId, other);
    }
  }
  return [...all.values()];
}

/** One stage for each source, because thousands of pipelines can read it. */
function bySource(
  readers: Readers,
  stagesOf: (reader: Reader) => readonly StageOutline[],
): Map<string, { readonly reader: Reader; readonly stage: StageOutline }> {
  const uses = readers.flatMap((reader) =>
    stagesOf(reader).map((stage) => ({ reader, stage }))
  );
  const groups = Map.groupBy(uses, ({ stage }) => sourceName(stage));
  return new Map([...groups].map(([source, [first]]) => [source, first!]));
}

function readersOf(
  state: SelectedFrom,
  stage: StageOutline,
  among: PipelineNames,
): Readers {
  const names = sourceNames(stage, sourcesInState(state));
  const registered = sourcesOf(state, stage, true)
    .flatMap(({ identity }) => [identity.name, identity.serviceId]);
  return state.pipelines.index(among)
    .find([anyName, stage.service, ...names, ...registered])
    .filter((reader) =>
      sharedStages(reader).some((own) => isSameSource(state, own, stage))
    );
}

function isSameSource(
  state: SelectedFrom,
  a: StageOutline,
  b: StageOutline,
): boolean {
  const find = sourcesInState(state);
  const names = sourceNames(a, find);
  return sourceNames(b, find).some((name) => names.includes(name));
}

/** The stages whose sources an earlier version reads too. */
function alsoIn(
  earlier: Pick<Pipeline, "pipelineId" | "config">,
  stages: readonly StageOutline[],
): readonly StageOutline[] {
  const names = sharedStages(earlier).map(sourceName);
  return stages.filter((stage) => names.includes(sourceName(stage)));
}

/** A connector, or a source at an address, has its own position in each pipeline. */
function sharedStages(
  reader: Pick<Pipeline, "pipelineId" | "config">,
): readonly StageOutline[] {
  return sourceStages(reader).filter(({ id, service }) =>
    service !== hostedName(reader.pipelineId, id)
  );
}

function selectedNames(reader: Reader): readonly string[] {
  return sharedStages(reader).map(({ service }) => service || anyName);
}

function idsOf(readers: Readers): readonly string[] {
  return readers.map(({ pipelineId }) => pipelineId);
}

/** The ids that operators know, sorted. */
export function shownIdsOf(readers: Readers): readonly string[] {
  return readers.map((it) => outlineOf(it).shownId ?? it.pipelineId).sort();
}
