/**
 * Frames of a snapshot transfer: a header, then the chunks. Each frame has its own checksum, so a
 * damaged chunk is detected before it is stored.
 */
import type { Codec } from "../../../../proto/codec.ts";
import type { SnapshotChunk as ProtoChunk } from "../../../../proto/messages/cluster.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { WireReader } from "../../../../proto/wire.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { invalidArgument } from "../../../base/errors.ts";
import type { Message } from "../raft/types.ts";
import { exactNumber } from "./exact_number.ts";
import { encodeHello } from "./hello_codec.ts";
import { messageBytes, writeMessage } from "./message_codec.ts";
import {
  helloTag,
  messageTag,
  opened,
  readRaftBody,
  sealed,
  type SealedFrame,
  wellFormed,
} from "./raft_frame.ts";
import type { Hello } from "./transport.ts";

/** The first frame of a transfer. */
export interface SnapshotHeader {
  readonly kind: "header";
  readonly hello: Hello;
  readonly message: Message;
}

/** A part of a snapshot. */
export interface SnapshotChunk {
  readonly kind: "chunk";
  readonly number: number;
  readonly data: Uint8Array;
}

const chunkCodec: Codec<ProtoChunk> = codecNamed(
  "conveyor.cluster.SnapshotChunk",
);

/** Fields of `SnapshotBody` and `SnapshotHeader` with their wire types. */
const headerTag = 1 << 3 | 2;
const chunkTag = 2 << 3 | 2;

/** Creates the first frame of a transfer. */
export function headerFrame(hello: Hello, message: Message): SealedFrame {
  const writer = new WireWriter().uint32(headerTag).fork();
  writer.uint32(helloTag).bytes(encodeHello(hello));
  writer.uint32(messageTag).uint32(messageBytes(message));
  writeMessage(writer, message);
  return sealed(writer.ldelim().finish());
}

/** Creates the frame of a chunk. */
export function chunkFrame(number: number, data: Uint8Array): SealedFrame {
  const chunk = chunkCodec.encode({ number: BigInt(number), data });
  return sealed(
    new WireWriter(chunk.length + 8).uint32(chunkTag).bytes(chunk).finish(),
  );
}

/** Decodes an incoming frame. Throws InvalidArgument if it is malformed. */
export function readSnapshotFrame(
  frame: SealedFrame,
): SnapshotHeader | SnapshotChunk {
  const body = opened(frame);
  return wellFormed(() => readBody(new WireReader(body)));
}

function readBody(reader: WireReader): SnapshotHeader | SnapshotChunk {
  const tag = reader.tag();
  const bytes = reader.bytes();
  // The body is a oneof, so it has one field.
  if (reader.pos === reader.end) {
    if (tag === headerTag) return readHeader(new WireReader(bytes));
    if (tag === chunkTag) return readChunk(bytes);
  }
  throw invalidArgument(
    "frame.body",
    "must contain one header or one chunk",
    `field ${tag >>> 3}`,
  );
}

function readHeader(reader: WireReader): SnapshotHeader {
  const { hello, messages } = readRaftBody(reader), message = messages.at(-1);
  if (!hello || !message) {
    throw invalidArgument(
      hello ? "header.message" : "header.hello",
      "must be set",
      undefined,
    );
  }
  return { kind: "header", hello, message };
}

function readChunk(bytes: Uint8Array): SnapshotChunk {
  const { number, data } = chunkCodec.decode(bytes);
  return { kind: "chunk", number: exactNumber("chunk.number", number), data };
}
