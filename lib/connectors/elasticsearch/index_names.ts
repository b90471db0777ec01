/** The names of indexes, and how the values of a record become parts of them. */
import { Buffer } from "node:buffer";
import type { Naming } from "../shared/placeholders/record_names.ts";
import { interleaved } from "../shared/placeholders/template.ts";
import { indexNameBytesMax } from "./limits.ts";

export const indexRule =
  'must be the name of an index in lower case, such as "orders"';

export function isIndex(name: string): boolean {
  return /^(?![-_+]|\.+$)[^\sA-Z\\/*?"<>|,#:]+$/.test(name);
}

export const indexNaming: Naming = {
  noun: "index",
  compose: (texts, values) =>
    interleaved(texts, values.map((value) => value.toLowerCase())),
  brokenRule: (name, start) =>
    !isIndex(name)
      ? indexRule
      : Buffer.byteLength(name) > indexNameBytesMax
      ? `must have a name of at most ${indexNameBytesMax} bytes`
      : start === "" && name.startsWith(".")
      ? "must not belong to the server itself"
      : undefined,
  identity: (name) => name,
};
