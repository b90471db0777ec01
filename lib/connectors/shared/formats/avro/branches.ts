/**
 * The JSON of a union has no tag. If it could be taken for another branch, a source names the branch in
 * the metadata `avro.branches`, and a sink reads it there. The text is a JSON object: it has a name
 * for each JSON Pointer, and the checksum of the payload.
 */
import { textIn } from "../../../../../proto/text_cache.ts";
import { crc32c } from "../../../../base/crc32c.ts";
import type { BranchMark } from "../byte_reader.ts";
import type { AvroType } from "./schema.ts";

export type Path = readonly (string | number)[];

/** The name of a branch in Avro's own JSON. */
export function nameOf(type: AvroType): string {
  return "name" in type && type.name || type.kind;
}

/** The types that also read texts, or that round, are tried after the others. */
const ranks: Readonly<Record<string, number>> = {
  int: 1,
  long: 1,
  bytes: 2,
  double: 3,
  float: 4,
};

export interface UnionPlan {
  /** The indexes of the branches, in the order in which a sink tries them. */
  readonly order: readonly number[];
  /** The branches whose JSON does not show that it is theirs. */
  readonly unclear: ReadonlySet<AvroType>;
  /** True if several branches take an object. */
  readonly hasRivals: boolean;
}

const plans = new WeakMap<readonly AvroType[], UnionPlan>();

export function planOf(branches: readonly AvroType[]): UnionPlan {
  const known = plans.get(branches);
  if (known) return known;
  const rank = (n: number): number => ranks[branches[n]!.kind] ?? 0;
  const order = [...branches.keys()].sort((a, b) => rank(a) - rank(b));
  const ofKind = (kind: string) =>
    branches.filter((each) => each.kind === kind);
  const records = ofKind("record");
  const twins = Map.groupBy(records, fieldsOf).values()
    .filter(({ length }) => length > 1);
  const plan = {
    order,
    unclear: new Set([
      ...twins.flatMap((each) => each),
      ...order.map((n) => branches[n]!).filter(isText).slice(1),
      ...records.length > 0 ? ofKind("map") : [],
    ]),
    hasRivals: records.length + ofKind("map").length > 1,
  };
  plans.set(branches, plan);
  return plan;
}

function fieldsOf(type: AvroType): string {
  return "fields" in type
    ? `${type.fields.map(({ name }) => name).sort()}`
    : "";
}

function isText(type: AvroType): boolean {
  if (type.kind === "bytes") return !type.decimal;
  return "time" in type
    ? type.time !== undefined
    : type.kind === "string" || type.kind === "enum";
}

/** The metadata for the JSON between `start` and `end`. `marks` is in the order of its positions. */
export function branchesText(
  bytes: Uint8Array,
  start: number,
  end: number,
  marks: readonly BranchMark[],
): string {
  const path: (string | number)[] = [];
  const names: Record<string, string> = {};
  let isName = false;
  for (let at = start, n = 0; n < marks.length && at < end; at++) {
    if (at === marks[n]!.at) names[pointerOf(path)] = marks[n++]!.name;
    const char = String.fromCharCode(bytes[at]!), last = path.at(-1);
    if (char === '"') {
      const from = at;
      while (bytes[++at] !== 0x22) if (bytes[at] === 0x5c) at++;
      if (isName) path.splice(-1, 1, JSON.parse(textIn(bytes, from, at + 1)));
    } else if (char === "{" || char === "[") path.push(char === "{" ? "" : 0);
    else if (char === "}" || char === "]") path.pop();
    else if (char === "," && typeof last === "number") {
      path.splice(-1, 1, last + 1);
    }
    isName = char === "{" || char === "," && typeof last === "string";
  }
  const checksum = crc32c(bytes.subarray(start, end));
  return JSON.stringify({ ...names, checksum });
}

/**
 * Reads that metadata. A function can have moved the items of an array, so their names count only for
 * the same payload.
 */
export function branchNames(
  text: string | undefined,
  json: Uint8Array,
): (path: Path) => unknown {
  let names: Record<string, unknown> = {};
  try {
    names = Object(JSON.parse(text ?? "{}"));
  } catch {
    // Such a text names no branch.
  }
  const isSame = names.checksum === undefined ||
    names.checksum === crc32c(json);
  return (path) =>
    isSame || path.every((part) => typeof part === "string")
      ? names[pointerOf(path)]
      : undefined;
}

function pointerOf(path: Path): string {
  return path.map((part) =>
    `/${`${part}`.replaceAll("~", "~0").replaceAll("/", "~1")}`
  ).join("");
}
