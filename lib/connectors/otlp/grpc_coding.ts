/** Compresses and decompresses the messages of gRPC as the bodies of HTTP. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { compressed } from "../shared/formats/compression.ts";
import type { Compression } from "../shared/formats/format.ts";
import type { MessageCoding } from "../../core/net/runtime/compressed_calls.ts";
import { decompressed } from "../shared/http/refused_request.ts";

export function grpcCoding(name: Compression, bytesMax: number): MessageCoding {
  return {
    name,
    compress: (message) => compressed(message, name),
    decompress: (message) =>
      decompressed(message, name, bytesMax).catch((error) => {
        throw new ConveyorError(Code.InvalidArgument, error.message);
      }),
  };
}
