/**
 * Frames of the streams between nodes, each with a body and its checksum. TCP misses some damage.
 * So a frame is checked before it is decoded.
 */
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { crc32c } from "../../../base/crc32c.ts";
import type { Message } from "../raft/types.ts";
import { WireError, WireReader } from "../../../../proto/wire.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { decodeHello, encodeHello } from "./hello_codec.ts";
import {
  delimitedBytes,
  messageBytes,
  readNestedMessage,
  skipUnknown,
  writeMessage,
} from "./message_codec.ts";
import type { Hello } from "./transport.ts";

/** A body with its checksum. `RaftFrame` and `SnapshotFrame` have these fields. */
export interface SealedFrame {
  readonly body: Uint8Array;
  readonly checksum: number;
}

/** The decoded body of a Raft frame. */
export interface RaftBody {
  readonly hello: Hello | undefined;
  readonly messages: readonly Message[];
}

/** Fields of `conveyor.cluster.RaftBody` with their wire types. */
export const helloTag = 1 << 3 | 2;
export const messageTag = 2 << 3 | 2;

/** Adds the checksum to an outgoing body. */
export function sealed(body: Uint8Array): SealedFrame {
  return { body, checksum: crc32c(body) };
}

/**
 * Checks an incoming frame and returns its body. Throws InvalidArgument if the checksum is wrong.
 */
export function opened({ body, checksum }: SealedFrame): Uint8Array {
  if (body.length === 0) {
    throw invalidArgument("frame.body", "must not be empty", body);
  }
  const found = crc32c(body);
  if (found === checksum) return body;
  throw invalidArgument(
    "frame.checksum",
    `must be ${found}, the CRC-32C of its ${body.length} bytes`,
    checksum,
  );
}

/** Creates the frame that opens a stream. */
export function helloFrame(hello: Hello): SealedFrame {
  return sealed(
    new WireWriter().uint32(helloTag).bytes(encodeHello(hello)).finish(),
  );
}

/** Creates a frame with messages. */
export function messagesFrame(messages: readonly Message[]): SealedFrame {
  const sizes = messages.map(messageBytes);
  const writer = new WireWriter(
    sizes.reduce((sum, size) => sum + delimitedBytes(size), 0),
  );
  messages.forEach((message, at) => {
    writer.uint32(messageTag).uint32(sizes[at]!);
    writeMessage(writer, message);
  });
  return sealed(writer.finish());
}

/**
 * Decodes an incoming frame. Throws InvalidArgument if any part of it is malformed, so a frame is
 * used as a whole or not at all.
 */
export function readFrame(frame: SealedFrame): RaftBody {
  const body = opened(frame);
  return wellFormed(() => readRaftBody(new WireReader(body)));
}

/** Returns the result of `read`. Malformed bytes become InvalidArgument. */
export function wellFormed<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    if (!(cause instanceof WireError)) throw cause;
    throw new ConveyorError(Code.InvalidArgument, cause.message, {
      cause,
      details: [{ field: "frame.body", description: cause.message }],
    });
  }
}

export function readRaftBody(reader: WireReader): RaftBody {
  const messages: Message[] = [];
  let hello: Hello | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case helloTag:
        hello = decodeHello(reader.bytes());
        break;
      case messageTag:
        messages.push(readNestedMessage(reader));
        break;
      default:
        skipUnknown(reader, tag, 2);
    }
  }
  return { hello, messages };
}
