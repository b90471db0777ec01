/** Warns that a paused pipeline misses the records that the other readers of its source ack. */
import { type PipelineConfig, StageType } from "../../proto/messages/router.ts";
import type { Pipeline } from "../../proto/messages/state.ts";
import { quote } from "../base/errors.ts";
import { shellWord } from "../base/option_words.ts";
import type { PipelineNames } from "../metadata/state/pipeline_index.ts";
import { outlineOf } from "../metadata/state/pipeline_outline.ts";
import {
  type SelectedFrom,
  sourcesOf,
  sourceStages,
} from "../metadata/state/selection.ts";
import { advisedPipelinesMax } from "../monitor/limits.ts";
import {
  type SourceChoice,
  sourceNames,
  sourcesInState,
} from "./shared_sources.ts";

type Readers = readonly Readonly<Pipeline>[];

/** Stands for the stages that select their source only by a group or by labels. */
const anyName = "*";
const running: PipelineNames = (it) => it.enabled ? selectedNames(it) : [];
const paused: PipelineNames = (it) => it.enabled ? [] : selectedNames(it);

/** True if an edit pauses a pipeline, or lets it begin to read a source. */
export function switchesReading(
  before: PipelineConfig | undefined,
  after: PipelineConfig,
): boolean {
  if (after.enabled !== (before?.enabled ?? false)) return true;
  return after.enabled && !selectors(after).isSubsetOf(selectors(before!));
}

function selectors({ stages }: PipelineConfig): ReadonlySet<string> {
  const sources = stages.filter((it) => it.stageType === StageType.Source);
  return new Set(sources.map((it) => JSON.stringify(it.serviceSelector)));
}

/** What these pipelines miss if only they are paused. */
export function pauseWarnings(state: SelectedFrom, own: Readers): string[] {
  return [...bySource(state, own)].flatMap(([name, { choice, readers }]) => {
    const others = without(readersOf(state, choice, running), own);
    if (others.length === 0) return [];
    return `${lossText(name, readers, others)} To lose nothing, ` +
      `pause all readers together: ${disableCommand(state, readers)}`;
  });
}

/** The command that pauses these pipelines together with all that would otherwise ack their records. */
export function disableCommand(state: SelectedFrom, readers: Readers): string {
  return `conveyor disable ${commandWords(withFellows(state, readers))}`;
}

/** What paused pipelines miss from now on, because `own` have resumed a source that had no reader. */
export function resumeWarnings(
  state: SelectedFrom,
  own: Readers,
  justPaused: Readers = [],
): string[] {
  return [...bySource(state, own)].flatMap(([name, { choice, readers }]) => {
    const left = readersOf(state, choice, paused);
    if (left.length === 0) return [];
    if (without(left, justPaused).length < left.length) return [];
    if (without(readersOf(state, choice, running), own).length > 0) return [];
    const all = commandWords([...readers, ...left]);
    return `${lossText(name, left, readers)} To lose nothing, ` +
      `resume all readers together: conveyor enable ${all}`;
  });
}

function lossText(source: string, losers: Readers, others: Readers): string {
  return `While paused, ${named(losers)} will miss the records of source ${
    quote(source)
  } for good, because ${
    named(others)
  } will read and ack them. That is harmless for a retired pipeline.`;
}

interface ReadSource {
  readonly choice: SourceChoice;
  readonly readers: Readonly<Pipeline>[];
}

function bySource(state: SelectedFrom, all: Readers): Map<string, ReadSource> {
  const sources = new Map<string, ReadSource>();
  for (const pipeline of all) {
    for (const choice of sourceStages(pipeline)) {
      const name = sourceNames(choice, sourcesInState(state))[0]!;
      const source = sources.get(name) ?? { choice, readers: [] };
      if (source.readers.at(-1) !== pipeline) source.readers.push(pipeline);
      sources.set(name, source);
    }
  }
  return sources;
}

function readersOf(
  state: SelectedFrom,
  choice: SourceChoice,
  among: PipelineNames,
): Readers {
  const find = sourcesInState(state);
  const names = sourceNames(choice, find);
  const registered = sourcesOf(state, choice, true)
    .flatMap(({ identity }) => [identity.name, identity.serviceId]);
  const isShared = (other: SourceChoice): boolean =>
    sourceNames(other, find).some((name) => names.includes(name));
  return state.pipelines.index(among)
    .find([anyName, choice.service, ...names, ...registered])
    .filter((pipeline) => sourceStages(pipeline).some(isShared));
}

/** Adds the running readers of their sources. A reader can have a further source, with further readers. */
function withFellows(state: SelectedFrom, first: Readers): Readers {
  const all = new Set(first);
  const seen = new Set<string>();
  for (const pipeline of all) {
    for (const [name, { choice }] of bySource(state, [pipeline])) {
      if (seen.has(name)) continue;
      seen.add(name);
      for (const other of readersOf(state, choice, running)) all.add(other);
    }
  }
  return [...all];
}

function without(all: Readers, some: Readers): Readers {
  const ids = new Set(some.map(({ pipelineId }) => pipelineId));
  return all.filter(({ pipelineId }) => !ids.has(pipelineId));
}

function selectedNames(pipeline: Readonly<Pipeline>): readonly string[] {
  return sourceStages(pipeline).map(({ service }) => service || anyName);
}

function named(readers: Readers): string {
  const ids = shownIdsOf(readers).map((id) => quote(id));
  const { length: more } = ids.splice(advisedPipelinesMax);
  if (more > 0) ids.push(`and ${more} more`);
  return `${ids.length > 1 ? "pipelines" : "pipeline"} ${ids.join(", ")}`;
}

function commandWords(readers: Readers): string {
  return shownIdsOf(readers).map((id) => shellWord(id)).join(" ");
}

function shownIdsOf(readers: Readers): string[] {
  return readers.map((it) => outlineOf(it).shownId ?? it.pipelineId).sort();
}
