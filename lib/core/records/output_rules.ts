/**
 * The rules for the records that a program gives to Conveyor. Conveyor sends only the fields of a record, so the data
 * in a stray field, such as `total`, would be lost. Services and clients may send empty records.
 *
 *   record              function or closure   service or client
 *   { json }            passes                passes
 *   { total }           fails                 fails
 *   { json, total }     fails                 fails
 *   { key, total }      fails                 fails
 *   { key }             fails                 passes
 */
import { quote } from "../../base/errors.ts";
import {
  isPlainObject,
  type Output,
  type Payload,
  ViewedRecord,
} from "./payload_views.ts";

/** How a program puts its data into a record that it returns, or sends. */
const advice = {
  returned: "to change the data, return { ...record, json: data }",
  sent: "to send data, write { json: data }",
};

/** The records that a function returned. Any other value would be sent as an empty record. */
export function outputsOf(returned: unknown): readonly Output[] {
  if (returned === null) return [];
  if (returned instanceof Error) throw returned;
  const outputs = Array.isArray(returned) ? returned : [returned];
  for (const output of outputs) {
    if (output instanceof ViewedRecord || isPlainObject(output)) continue;
    throw new TypeError(
      `a transform must return a record, records or null, but returned ${
        quote(output)
      }`,
    );
  }
  return outputs;
}

/** The payload of an output of a function or a closure. Throws a TypeError if the output breaks a rule. */
export function checkedPayload(output: Output, origin: ViewedRecord): Payload {
  for (const name in output) {
    if (isField(name)) continue;
    throw new TypeError(`${noField(name)}; ${advice.returned}`);
  }
  const payload = ViewedRecord.payloadOf(output, origin);
  if (payload !== undefined) return payload;
  throw new TypeError(
    'a returned record must have "json", "text" or "bytes"; to keep the payload, return { ...record }',
  );
}

/** Checks a record of a service or a client, after its view has become its payload. Throws a TypeError if it fails. */
export function checkStrayData(record: Output, way: keyof typeof advice): void {
  const fault = strayData(record);
  if (fault !== undefined) throw new TypeError(`${fault}; ${advice[way]}`);
}

function strayData(record: Output): string | undefined {
  for (const name in record) {
    if (isField(name) || name === "cells") continue;
    const type = typeof record[name as keyof Output];
    if (type !== "undefined" && type !== "function") return noField(name);
  }
  // Many rows have an id of their own.
  const type = typeof record.id;
  if (type === "undefined" || type === "object") return;
  return `"id" of a record must be an object, found a ${type}`;
}

function isField(name: string): boolean {
  return name === "id" || name === "recordType" || name === "key" ||
    name === "payload" || name === "metadata" || name === "eventTime" ||
    name === "ingestionTime" || name === "json" || name === "text" ||
    name === "bytes";
}

function noField(name: string): string {
  return `a record has no field ${quote(name)}`;
}
