/** What a record had behind it when its source was last read. A record that comes again skips that. */
import { createHash } from "node:crypto";
import {
  pathsTo,
  sinkTargetOf,
  type StagePlace,
} from "../../topology/places.ts";
import type { RecordBuffer } from "../record_buffer.ts";

/** Either the record was settled, or it has these receipts. Each is the `stageName` and the mark of a part, or of all parts. */
export type Passage = "settled" | ReadonlySet<string>;

interface StageNaming {
  readonly name: string;
  readonly mark: "part" | "lineage";
}

const namings: WeakMap<StagePlace["stage"], StageNaming> = new WeakMap();

/** The id of a stage, and a digest of its pipeline and its target, whose options can have a secret. */
export function stageName(place: StagePlace): string {
  return namingOf(place).name;
}

export function receiptText(
  place: StagePlace,
  marks: { readonly part: number; readonly lineage: number },
): string {
  const { name, mark } = namingOf(place);
  return `${name} ${mark} ${marks[mark]}`;
}

/** The `stageName` in a receipt. */
export function stageNameIn(receipt: string): string {
  return receipt.split(" ").slice(0, -2).join(" ");
}

/** What the passage says about these stages. Undefined if they have given no receipt. */
export function receiptsAt(
  passage: Passage | undefined,
  places: readonly StagePlace[],
): ReadonlySet<string> | undefined {
  if (passage === undefined) return undefined;
  const names = places.map(stageName);
  const receipts = passage === "settled"
    ? places.map(receiptOfAllParts)
    : [...passage].filter((it) => names.includes(stageNameIn(it)));
  return receipts.length > 0 ? new Set(receipts) : undefined;
}

/** True if the stage has confirmed record `i`, or has stored it as a dead letter. */
export function skipsStage(
  passage: Passage | undefined,
  place: StagePlace,
  buffer: RecordBuffer,
  i: number,
): boolean {
  if (passage === undefined || passage === "settled") return false;
  const marks = { part: buffer.partOf(i), lineage: buffer.lineageOf(i) };
  return passage.has(receiptText(place, marks)) ||
    passage.has(receiptOfAllParts(place));
}

function receiptOfAllParts(place: StagePlace): string {
  return `${stageName(place)} part all`;
}

function namingOf(place: StagePlace): StageNaming {
  return namings.getOrInsertComputed(place.stage, () => {
    const target = createHash("sha256").update(
      `${place.pipeline.id} ${sinkTargetOf(place)}`,
    )
      .digest("hex").slice(0, 12);
    // A part can reach a join on several paths, which only its lineage tells apart.
    const mark = pathsTo(place) > 1 ? "lineage" : "part";
    return { name: `${place.stage.id} ${target}`, mark };
  });
}
