/** Tells the user of a run that a JSON document has become one record, although it has arrays of objects. */
import { quote } from "../../../base/errors.ts";
import { guess, ofSource } from "../../../base/problem.ts";
import type { JsonMember, JsonOutline } from "../formats/json_outline.ts";
import type { StageContext } from "../contract/contract.ts";

/** An order with its items has such a field. The answer of an API has only a count, or the like. */
const ofThing = /^(id|type|name)$|_id$/i;
const told = new WeakSet<StageContext>();

/** It is a warning only for the format `auto`, and only if the document seems to be a wrapper. */
export function noteDocument(
  { tables, members }: JsonOutline,
  isAuto: boolean,
  place: { readonly file: string },
  stage: StageContext,
): void {
  const [first, second] = tables;
  if (!first || told.has(stage)) return;
  if (areInParts(tables, members)) return;
  told.add(stage);
  const isWrapper = !second && !members.some(({ path }) => ofThing.test(path));
  const paths = tables.slice(0, 5).map(({ path }) => quote(path)).join(", ");
  stage.log[isAuto && isWrapper ? "warn" : "info"](
    `The document is read as one row, with objects in ${paths}`,
    place,
    guess(
      ofSource("For a row of each, set", "records_at", first.path),
      ...second
        ? [ofSource("For a table of each array, set", "tables", ["*"])]
        : [],
    ),
  );
}

/** True if the document is one thing, and each array belongs to a thing within it, as in TopoJSON. */
function areInParts(
  tables: readonly JsonMember[],
  members: readonly JsonMember[],
): boolean {
  const ownerOf = ({ names }: JsonMember) => names.slice(0, -1).join(".");
  const things = new Set(
    members.filter(({ names }) => /^(id|type|name)$/i.test(names.at(-1)!)).map(
      ownerOf,
    ),
  );
  return things.has("") &&
    tables.map(ownerOf).every((owner) => owner && things.has(owner));
}
