/**
 * Prepares dead letters for a replay without a router, so that a correction of the pipeline or of a line
 * reaches them. The source's record is read as the source would read it now.
 */
import type { Plan } from "../../../pipelines/plan/plan.ts";
import {
  hasOneWay,
  type Makers,
  makersOf,
  runningId,
  sourceOf,
} from "../../../pipelines/plan/replay_start.ts";
import type { KeptLetter } from "../../../core/dead_letters/letter.ts";
import type { Mend } from "../../../core/dead_letters/letter_replay.ts";
import { sourceLineage } from "../../../core/flow/lineage.ts";
import type { FailedRecord } from "../../../core/flow/ports.ts";
import {
  type DataType,
  unknownType,
} from "../../../connectors/shared/column_types/data_type.ts";
import { joined } from "../../../connectors/shared/column_types/widening.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";
import { Rereader } from "./rereader.ts";

export type Letter = Omit<FailedRecord, "replayOf">;

/** What is known about the changes since the record failed. */
export interface LetterPast {
  readonly makers: Makers | undefined;
  readonly isEdited: boolean;
}

export class LetterMender {
  readonly #plan: Plan;
  /** By the id of the source stage. */
  readonly #readers = new Map<string, Rereader>();

  constructor(plan: Plan) {
    this.#plan = plan;
  }

  /** What the option `types` of the sources says about the sampled dead letters. */
  get type(): DataType {
    return this.#readers.values()
      .reduce((all, { type }) => joined(all, type), unknownType);
  }

  /** Shows a dead letter to `types`, before the first is mended. */
  sample(letter: Letter): void {
    const origin = this.#originOf(letter);
    origin?.reader.sample(origin.record);
  }

  /** Reads the source's record again, if the source or the record has changed. */
  reread<Given extends Letter>(given: Given, past: LetterPast): Given {
    const letter = { ...given, stageId: runningId(this.#plan, given.stageId) };
    const origin = this.#originOf(letter), { makers, isEdited } = past;
    const isStale = makers?.sources !== makersOf(this.#plan, letter).sources;
    if (origin === undefined || !isStale && !isEdited) return letter;
    const record = recordCodec.encode(origin.reader.read(origin.record));
    return letter.sourceRecord
      ? { ...letter, sourceRecord: record }
      : { ...letter, record };
  }

  /** Moves the dead letter to its source, if its record is the work of stages that have changed. */
  restart(letter: KeptLetter, makers: Makers | undefined): ReturnType<Mend> {
    const plan = this.#plan, { sources, stages } = makersOf(plan, letter);
    const isChanged = makers &&
      (makers.sources !== sources || makers.stages !== stages);
    const origin = isChanged && hasOneWay(plan, letter) &&
      this.#originOf(letter);
    if (!origin) return letter;
    const { sourceRecord, ...others } = letter;
    return {
      ...others,
      record: sourceRecord ?? letter.record,
      lineage: sourceLineage,
      stageId: runningId(plan, origin.stageId),
      goal: letter.stageId,
    };
  }

  /** Undefined if the dead letter lacks the source's record. */
  #originOf({ record: own, sourceRecord, lineage }: Letter) {
    const bytes = lineage === sourceLineage ? own : sourceRecord;
    const record = bytes && recordCodec.decode(bytes);
    const source = record && sourceOf(this.#plan, record.id?.sourceId ?? "");
    if (!record || !source) return undefined;
    const reader = this.#readers.get(source.id) ?? new Rereader(source);
    this.#readers.set(source.id, reader);
    return { record, reader, stageId: source.id };
  }
}
