/** Formats a record as one line, for `tail` and `run`. */
import { Buffer } from "node:buffer";
import { invalidArgument } from "../../../base/errors.ts";
import type { Flags } from "../../arguments/flags.ts";
import type { Record } from "../../../../proto/messages/common.ts";
import { writeTimestamp } from "../../../../proto/time_text.ts";
import { decodeUtf8 } from "../../../../proto/utf8.ts";
import { escaped, printable } from "../../output.ts";

/** `wholeBytes` is the size of a record that was cut. The line ends with a line feed. */
export type RecordLine = (
  stage: string,
  record: Record,
  wholeBytes?: number,
) => string;

export function recordLine(flags: Flags): RecordLine {
  const output = flags.text("output");
  if (output === "yaml") {
    throw invalidArgument(
      "--output",
      "must be table or json for records",
      output,
    );
  }
  return flags.isSet("json") || output === "json" ? jsonLine : textLine;
}

const textLine: RecordLine = (
  stage,
  { id, recordType, key, metadata, payload },
  wholeBytes,
) => {
  const shown = (bytes: Uint8Array): string =>
    textOf(bytes) ?? `base64:${base64(bytes)}`;
  const parts = [
    stage,
    `${id?.sourceId}:${id?.partition}:${id?.sequenceNumber}`,
    recordType && `type=${recordType}`,
    key.length > 0 && `key=${shown(key)}`,
    ...Object.entries(metadata).map(([name, value]) => `${name}=${value}`),
    shown(payload),
    wholeBytes && `… (${wholeBytes} bytes)`,
  ];
  return `${
    printable(parts.filter(Boolean).join("  ")).replaceAll("\n", "\\n")
  }\n`;
};

const jsonLine: RecordLine = (
  stage,
  { id, recordType, key, metadata, payload, eventTime },
  wholeBytes,
) => {
  const keyText = textOf(key);
  const head = JSON.stringify({
    stage,
    source_id: id?.sourceId,
    partition: id?.partition,
    sequence: `${id?.sequenceNumber}`,
    type: recordType,
    ...keyText === undefined ? { key_base64: base64(key) } : { key: keyText },
    metadata,
    event_time: eventTime && writeTimestamp(eventTime),
    whole_bytes: wholeBytes || undefined,
  });
  return escaped(`${head.slice(0, -1)},${payloadMember(payload)}}\n`);
};

/** JSON keeps its own text, so that no number is rounded. */
function payloadMember(payload: Uint8Array): string {
  const text = textOf(payload);
  if (text === undefined) return `"base64":"${base64(payload)}"`;
  try {
    JSON.parse(text);
    return `"json":${text.replaceAll(/[\r\n]/g, "")}`;
  } catch {
    return `"text":${JSON.stringify(text)}`;
  }
}

function textOf(bytes: Uint8Array): string | undefined {
  return decodeUtf8(bytes, 0, bytes.length);
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}
