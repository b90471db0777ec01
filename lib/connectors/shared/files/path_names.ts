/** How the values of a record become parts of a path or of an object's key. */
import { Buffer } from "node:buffer";
import { type Naming, percentEscape } from "../placeholders/record_names.ts";
import { interleaved } from "../placeholders/template.ts";
import { partitionNameBytesMax } from "./limits.ts";

/** Characters that have a meaning in a path on some system, and a dot that would hide a name or lead upwards. */
const special = /[\p{Cc}/\\%:*?"<>|]|^\./gu;

/** Each special character is escaped as in a URL, so a value is part of one name, and no two values are alike. */
export const pathNaming: Naming = {
  noun: "path",
  compose: (texts, values) =>
    interleaved(
      texts,
      values.map((value) => value.replace(special, percentEscape)),
    ),
  brokenRule: (path) =>
    path.split("/")
        .some((name) => Buffer.byteLength(name) > partitionNameBytesMax)
      ? `must have at most ${partitionNameBytesMax} bytes in each name`
      : undefined,
  identity: (path) => path,
};
