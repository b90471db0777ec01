// Pure
/** Finds chosen text fields in the bytes of a message. Batches stay bytes in a router, so the check must not decode them. */
import { type Field, Type } from "../../../../proto/declarations.ts";
import { WireError, WireReader } from "../../../../proto/wire.ts";
import { invariant } from "../../../base/invariant.ts";

/** By field number: the mark of a chosen text, or the choice inside a message. */
export type Choice<Mark> = (
  | { readonly mark: Mark; readonly inner?: undefined }
  | { readonly inner: Choice<Mark> }
  | undefined
)[];

const delimited = 2;
const mapKey = 1;

/** Chooses the fields at paths such as `batch.watermark.sourceId`. A path to a map chooses its keys. */
export function choiceOfPaths<Mark>(
  type: Type,
  marks: Iterable<readonly [path: string, mark: Mark]>,
): Choice<Mark> {
  const root: Choice<Mark> = [];
  for (const [path, mark] of marks) {
    let [choice, parent]: [Choice<Mark>, unknown] = [root, type];
    for (const name of path.split(".")) {
      const field: Field | undefined = parent instanceof Type
        ? parent.field(name)
        : undefined;
      invariant(field !== undefined, `${type.name} has no field ${path}`);
      if (field.keyType) choice[field.id] = { inner: only(mapKey, mark) };
      else if (field.type === "string") choice[field.id] = { mark };
      else choice = (choice[field.id] ??= { inner: [] }).inner!;
      parent = field.resolvedType;
    }
  }
  return root;
}

function only<Mark>(id: number, mark: Mark): Choice<Mark> {
  return Object.assign([], { [id]: { mark } });
}

/** Calls `visit` for each chosen text, also for each repeat of a field. Throws WireError if the bytes are malformed. */
export function visitTexts<Mark>(
  bytes: Uint8Array,
  choice: Choice<Mark>,
  visit: (mark: Mark, start: number, end: number) => void,
): void {
  if (choice.length > 0) walk(new WireReader(bytes), choice, visit);
}

function walk<Mark>(
  reader: WireReader,
  choice: Choice<Mark>,
  visit: (mark: Mark, start: number, end: number) => void,
): void {
  const outerEnd = reader.end;
  while (reader.pos < outerEnd) {
    const tag = reader.tag(), id = tag >>> 3;
    const chosen = id < choice.length ? choice[id] : undefined;
    if (chosen === undefined) {
      reader.skip(tag & 7, id);
      continue;
    }
    // A reader that took another wire type for a text would see a name that this check has not seen.
    if ((tag & 7) !== delimited) {
      throw new WireError("wrong_wire_type", reader.pos);
    }
    const end = reader.delimited();
    if (chosen.inner === undefined) visit(chosen.mark, reader.pos, end);
    else {
      reader.end = end;
      walk(reader, chosen.inner, visit);
      reader.end = outerEnd;
    }
    reader.pos = end;
  }
}
