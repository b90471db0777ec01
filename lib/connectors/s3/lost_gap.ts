/** The gap for an object that is gone before its end was read. */
import type { SourceEvent } from "../shared/contract/contract.ts";
import type { S3SourceOptions } from "./definition.ts";
import { timeOf } from "./object_cursor.ts";

/** A cursor has no keys, so after a restart the object has only its time. */
export function lostGap(
  { bucket, prefix, path = prefix }: S3SourceOptions,
  version: string,
  key?: string,
): SourceEvent {
  const object = key === undefined
    ? `An object of ${
      new Date(timeOf(version)).toJSON()
    } in "${bucket}/${path}"`
    : `The object ${JSON.stringify(key)}`;
  const what =
    `${object} was deleted or overwritten, and its end may be unread`;
  return { kind: "gap", id: version, what };
}
