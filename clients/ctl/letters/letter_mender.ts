/**
 * Prepares dead letters for a replay without a router, so that a correction of the pipeline or of a line
 * reaches them. The source's record is read as the source would read it now.
 */
import type { Plan } from "../../../lib/plan/plan.ts";
import {
  hasArrivedNowhere,
  type Makers,
  makersOf,
  runningId,
  sourceOf,
} from "../../../lib/plan/replay_start.ts";
import { sourceLineage } from "../../../lib/records/flow/lineage.ts";
import type { FailedRecord } from "../../../lib/records/flow/ports.ts";
import { type DataType, unknownType } from "../../../lib/table/data_type.ts";
import { joined } from "../../../lib/table/widening.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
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

  mend<Given extends Letter>(given: Given, past: LetterPast): Given {
    const plan = this.#plan, origin = this.#originOf(given);
    const letter = { ...given, stageId: runningId(plan, given.stageId) };
    if (origin === undefined) return letter;
    const { makers, isEdited } = past, now = makersOf(plan, letter);
    const isStale = makers?.sources !== now.sources;
    const record = recordCodec.encode(
      isStale || isEdited ? origin.reader.read(origin.record) : origin.record,
    );
    const isChanged = makers && (isStale || makers.stages !== now.stages);
    if (isChanged && hasArrivedNowhere(plan, letter)) {
      const stageId = runningId(plan, origin.stageId);
      const lineage = sourceLineage;
      return { ...letter, record, sourceRecord: undefined, stageId, lineage };
    }
    return letter.sourceRecord
      ? { ...letter, sourceRecord: record }
      : { ...letter, record };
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
