/** The refusal of a request to a source, and the decompression that can cause one. */
import { messageOf, quote } from "../../../base/errors.ts";
import type { RefusalReason } from "../contract/listener_contract.ts";

/** A request that is answered with this status and message. */
export class RefusedRequest extends Error {
  readonly status: number;
  readonly reason: RefusalReason;

  constructor(
    status: number,
    message: string,
    reason: RefusalReason = reasonOf(status),
  ) {
    super(message);
    this.status = status;
    this.reason = reason;
  }
}

const reasonsByStatus: Readonly<Record<number, RefusalReason>> = {
  400: "body",
  401: "token",
  403: "origin",
  404: "path",
  405: "method",
  408: "timeout",
  413: "too_large",
  415: "body",
};

export function reasonOf(status: number): RefusalReason {
  return reasonsByStatus[status] ?? "busy";
}

export function tooLarge(bytesMax: number): RefusedRequest {
  return new RefusedRequest(
    413,
    `The body must have at most ${bytesMax} bytes ("max_bytes")`,
  );
}

/** `coding` is the value of `Content-Encoding`, in lower case. The returned function throws a RefusedRequest. */
export async function decompressor(
  coding: string,
  bytesMax: number,
): Promise<Expand> {
  const expand = await expanderOf(coding, bytesMax);
  return (body) => {
    try {
      return expand(body);
    } catch (error) {
      if (error instanceof RangeError) throw tooLarge(bytesMax);
      throw new RefusedRequest(
        400,
        `The body is not ${coding}: ${messageOf(error)}`,
      );
    }
  };
}

export async function decompressed(
  body: Uint8Array,
  coding: string,
  bytesMax: number,
): Promise<Uint8Array> {
  return (await decompressor(coding, bytesMax))(body);
}

type Expand = (body: Uint8Array) => Uint8Array;

async function expanderOf(coding: string, bytesMax: number): Promise<Expand> {
  if (coding === "identity") return (body) => body;
  if (coding === "zstd") {
    const { unzstd } = await import("../formats/zstd.ts");
    return (body) => unzstd(body, bytesMax);
  }
  const isGzip = coding === "gzip" || coding === "x-gzip";
  if (!isGzip && coding !== "deflate") {
    throw new RefusedRequest(
      415,
      `Content-Encoding must be gzip, deflate or zstd, found ${quote(coding)}`,
    );
  }
  const zlib = await import("node:zlib");
  return (body) => {
    // Some senders leave out the zlib header of deflate.
    const hasHeader = (body[0]! & 0x0f) === 8 &&
      (body[0]! << 8 | body[1]!) % 31 === 0;
    const inflate = hasHeader ? zlib.inflateSync : zlib.inflateRawSync;
    const expand = isGzip ? zlib.gunzipSync : inflate;
    return expand(body, { maxOutputLength: bytesMax });
  };
}
