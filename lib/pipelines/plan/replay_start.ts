/**
 * Decides where a dead letter starts again after its pipeline was corrected. Its record is what the old
 * stages made, so it starts at the source if one of these has changed, and if nothing arrives twice then.
 */
import { StageType } from "../../../proto/messages/router.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import { isUnrouted } from "../../base/released_texts.ts";
import { hashOfNames, sharesKey } from "../../core/flow/lineage.ts";
import { readerSuffix } from "../../core/topology/buffer_stages.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

export interface LetterPlace {
  readonly stageId: string;
  readonly errorMessage: string;
  readonly lineage: number;
  readonly record: Uint8Array;
  readonly sourceRecord?: Uint8Array | undefined;
}

/** Digests of the settings that have made the record of a dead letter. */
export interface Makers {
  readonly sources: number;
  /** The other stages that the record has passed. */
  readonly stages: number;
}

export function makersOf(plan: Plan, letter: LetterPlace): Makers {
  const stageId = writtenId(letter.stageId);
  const before = idsBefore(plan, stageId);
  if (isUnrouted(letter.errorMessage)) before.add(stageId);
  return {
    sources: digestOf(plan.stages.filter(isSource)),
    stages: digestOf(
      plan.stages.filter((stage) => before.has(stage.id) && !isSource(stage)),
    ),
  };
}

/** True if the source's record leads to this dead letter alone: it was not split, and has one way to the stage. */
export function hasOneWay(plan: Plan, letter: LetterPlace): boolean {
  const stageId = writtenId(letter.stageId);
  const isKnown = plan.stages.some(({ id }) => id === stageId);
  const way = idsBefore(plan, stageId).add(stageId);
  const starts = plan.config.edges
    .filter(({ toStage }) => !isKnown || way.has(toStage))
    .map(({ fromStage }) => fromStage);
  return new Set(starts).size === starts.length && !mayBePart(letter);
}

/** The parts of a record share its idempotency key, unless a function gives them other keys. */
function mayBePart({ lineage, record, sourceRecord }: LetterPlace): boolean {
  const keyOf = (bytes: Uint8Array) =>
    recordCodec.decode(bytes).id?.idempotencyKey.toHex();
  return sharesKey(lineage) ||
    sourceRecord !== undefined && keyOf(record) !== keyOf(sourceRecord);
}

/** The source stage of a record with this source id. */
export function sourceOf(
  { config, stages }: Plan,
  sourceId: string,
): PlannedStage | undefined {
  const sources = stages.filter(isSource);
  if (sources.length === 1) return sources[0];
  return sources.find(({ id }) =>
    hostedName(config.id, id) === writtenId(sourceId)
  );
}

/** The stage of the running plan that has the edges of a stage. A buffer would drop a replayed record as a repeat. */
export function runningId({ running }: Plan, stageId: string): string {
  const id = writtenId(stageId), reader = id + readerSuffix;
  return running.stages.some((stage) => stage.id === reader) ? reader : id;
}

/** The reader of a buffer stands for its source. */
export function writtenId(id: string): string {
  return id.endsWith(readerSuffix) ? id.slice(0, -readerSuffix.length) : id;
}

function isSource({ config }: PlannedStage): boolean {
  return config.stageType === StageType.Source;
}

function idsBefore({ config }: Plan, stageId: string): Set<string> {
  const reached = new Set([stageId]);
  for (const id of reached) {
    for (const { fromStage, toStage } of config.edges) {
      if (toStage === id) reached.add(fromStage);
    }
  }
  reached.delete(stageId);
  return reached;
}

function digestOf(stages: readonly PlannedStage[]): number {
  return hashOfNames(...stages.flatMap(({ config: stage }) => [
    stage.connector?.options ?? "",
    stage.function?.code ?? "",
    JSON.stringify(Object.entries(stage.config).sort()),
    `${stage.lookup?.keyFields} ${stage.lookup?.outputPrefix}`,
  ])) >>> 0;
}
