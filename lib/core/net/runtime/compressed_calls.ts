/**
 * Lets a channel or a server use a compression that grpc-js lacks, such as zstd. Only the channels
 * and servers that ask for it are changed. Also bounds what the decompression of a server holds.
 */
import { Buffer } from "node:buffer";
import { CompressionFilterFactory } from "@grpc/grpc-js/build/src/compression-filter.js";
import { prefixBytes } from "../../../base/byte_pool.ts";
import { asConveyorError, Code } from "../../../base/errors.ts";
import type { grpc } from "./grpc.ts";
import { replaceMethod } from "./replace_method.ts";

export interface MessageCoding {
  /** The value of `grpc-encoding`. */
  readonly name: string;
  compress(message: Uint8Array): Promise<Uint8Array>;
  /** Rejects with a ConveyorError, which becomes the status of the call. */
  decompress(message: Uint8Array): Promise<Uint8Array>;
}

/** The channel option with a MessageCoding for all requests. */
export const codingOption = "conveyor.message_coding";

interface Filter {
  currentCompressionAlgorithm: string;
  sendCompression: { writeMessage(message: Uint8Array): Promise<Buffer> };
  receiveMetadata(metadata: grpc.Metadata): grpc.Metadata;
  receiveMessage(frame: Promise<Buffer>): Promise<Buffer>;
}

interface Filters {
  readonly options: { readonly [codingOption]?: MessageCoding };
  createFilter(): Filter;
}

let isInstalled = false;

/** The options of a channel that compresses its requests. */
export function compressing(coding: MessageCoding): grpc.ChannelOptions {
  if (!isInstalled) {
    isInstalled = true;
    const filters = CompressionFilterFactory.prototype as unknown as Filters;
    const { createFilter } = filters;
    filters.createFilter = function (this: Filters) {
      const filter = createFilter.call(this), own = this.options[codingOption];
      return own ? withCoding(filter, own) : filter;
    };
  }
  return { [codingOption]: coding };
}

function withCoding(filter: Filter, coding: MessageCoding): Filter {
  filter.currentCompressionAlgorithm = coding.name;
  filter.sendCompression = {
    async writeMessage(message) {
      const packed = await coding.compress(message);
      const frame = Buffer.concat([Uint8Array.of(1, 0, 0, 0, 0), packed]);
      frame.writeUInt32BE(packed.length, 1);
      return frame;
    },
  };
  const { receiveMetadata } = filter;
  // A server in Go answers with the compression of the request, whatever the client accepts.
  replaceMethod(filter, "receiveMetadata", (metadata) => {
    if (metadata.get("grpc-encoding")[0] === coding.name) {
      replaceMethod(
        filter,
        "receiveMessage",
        async (frame) => unpacked(await frame, coding),
      );
    }
    return receiveMetadata.call(filter, metadata);
  });
  return filter;
}

interface ServedCall {
  /** A stream of this package's HTTP/2. */
  readonly stream: {
    readonly destroyed: boolean;
    countMessage(bytes: number): void;
  };
  decompressMessage(frame: Buffer, encoding: string): Buffer | Promise<Buffer>;
}

/** A gate for a server that also reads requests with this compression. */
export function decompressing(coding: MessageCoding): grpc.ServerInterceptor {
  return (_, call) => {
    const served = call as unknown as ServedCall;
    const { decompressMessage } = served;
    replaceMethod(
      served,
      "decompressMessage",
      (frame, encoding) =>
        encoding === coding.name
          ? unpacked(frame, coding)
          : decompressMessage.call(served, frame, encoding),
    );
    return call as grpc.ServerInterceptingCall;
  };
}

/**
 * A gate with which a server decompresses one message at a time, and then counts its full size. A few KB can expand to
 * the largest message. It must be the last gate, so that it covers `decompressing`.
 */
export function decompressingInTurn(): grpc.ServerInterceptor {
  let turn: Promise<unknown> = Promise.resolve();
  return (_, call) => {
    const served = call as unknown as ServedCall;
    const { decompressMessage } = served;
    replaceMethod(served, "decompressMessage", (frame, encoding) => {
      if (encoding === "identity") {
        return decompressMessage.call(served, frame, encoding);
      }
      served.stream.countMessage(frame.length);
      const expanded = turn.then(async () => {
        requireOpen(served);
        const message = await decompressMessage.call(served, frame, encoding);
        served.stream.countMessage(message.length);
        requireOpen(served);
        return message;
      });
      turn = expanded.then(nextLoop, nextLoop);
      return expanded;
    });
    return call as grpc.ServerInterceptingCall;
  };
}

/** Between two messages, the process serves its other clients and frees memory. */
function nextLoop(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** The client has left, or the server has ended the call to save memory. */
function requireOpen({ stream }: ServedCall): void {
  if (stream.destroyed) {
    throw { code: Code.Canceled, details: "The call is over" };
  }
}

async function unpacked(frame: Buffer, coding: MessageCoding): Promise<Buffer> {
  const message = frame.subarray(prefixBytes);
  if (frame[0] === 0) return message;
  try {
    return Buffer.from(await coding.decompress(message));
  } catch (error) {
    const { code, message: details } = asConveyorError(error);
    throw { code, details };
  }
}
