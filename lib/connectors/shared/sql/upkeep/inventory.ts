/**
 * The list of what copies have made of a table. All else is the user's. An entry has two short digests: of a part
 * as the target shows it, and of what the source had then. Tables store the text, so its form never changes.
 */
import { digest } from "../../contract/digest.ts";

export type Inventory = ReadonlyMap<string, string>;

const idChars = 6;
const originChars = 4;
const stored = /Conveyor copied these parts: \[([\w-]*)\]/;

/** Stands in the place of the inventory of a new table of SQLite, whose columns can look like those of a pipeline. */
export const noInventoryYet = "Conveyor is copying this table";

export function entryId(...words: readonly string[]): string {
  return Uint8Array.fromHex(digest(words)).toBase64({ alphabet: "base64url" })
    .slice(0, idChars);
}

export function originOf(...facts: readonly unknown[]): string {
  return entryId(JSON.stringify(facts)).slice(0, originChars);
}

/** Undefined if the table has none, as after a first run that was stopped. */
export function inventoryIn(comment: string): Inventory | undefined {
  const text = stored.exec(comment)?.[1];
  if (text === undefined) return undefined;
  const entries = text.match(new RegExp(`.{${idChars + originChars}}`, "g"));
  return new Map(
    entries?.map((it) => [it.slice(0, idChars), it.slice(idChars)]),
  );
}

export function inventoryText(inventory: Inventory): string {
  const entries = Array.from(inventory, ([id, origin]) => id + origin);
  return `Conveyor copied these parts: [${entries.sort().join("")}]`;
}

export function withoutInventory(comment: string): string {
  return comment.replace(
    new RegExp(` ?(${stored.source}|${noInventoryYet})`),
    "",
  );
}
