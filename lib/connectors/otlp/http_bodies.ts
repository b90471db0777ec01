/** The two encodings of OTLP over HTTP. Inside the connector, each message is protobuf. */
import { Misfit } from "../shared/formats/misfit.ts";
import { exactJson, membersOf } from "../shared/formats/typed_values.ts";
import type { NoteBroken } from "./broken_text.ts";
import { type Message, requests } from "./messages.ts";
import { decode, encode } from "./transcoding.ts";

export interface Encoding {
  readonly type: string;
  read(message: Message, body: Uint8Array, note?: NoteBroken): Uint8Array;
  write(message: Message, protobuf: Uint8Array): Uint8Array;
}

export const protobuf: Encoding = {
  type: "application/x-protobuf",
  read: (_, body) => body,
  write: (_, bytes) => bytes,
};

export const json: Encoding = {
  type: "application/json",
  read: (message, body, note) =>
    body.length === 0 ? body : encode(message, ownJson(message, body), note),
  write: (message, bytes) =>
    new TextEncoder().encode(JSON.stringify(decode(message, bytes))),
};

/** OTLP ignores unknown fields. So a request at the path of another signal would be lost in silence. */
function ownJson(message: Message, body: Uint8Array): unknown {
  const members = membersOf(exactJson(body));
  for (const [signal, other] of Object.entries(requests)) {
    const { jsonName } = other.fields[0]!;
    if (other === message || !members[jsonName]) continue;
    throw new Misfit(`has "${jsonName}", which belongs to /v1/${signal}`);
  }
  return members;
}

/** The encoding that `Content-Type` names. */
export function encodingOf(headers: Headers): Encoding | undefined {
  const type = headers.get("content-type")?.replace(/\s*;.*/, "").toLowerCase();
  return [protobuf, json].find((encoding) => encoding.type === type);
}
