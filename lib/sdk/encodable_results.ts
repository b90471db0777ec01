/**
 * Keeps one invalid output from failing its whole batch. Outputs are checked when the response is
 * encoded, after the function has returned. If that fails, the codec here replaces the invalid
 * results with errors of their records. Valid responses cost nothing extra.
 */
import type { Codec, MessageInit } from "../../proto/codec.ts";
import {
  type ProcessBatchResponse,
  type ProcessStreamResponse,
  type TransformResult,
  type TransformServiceMethods,
  TransformStatus,
} from "../../proto/messages/transform.ts";
import type { Service } from "../../proto/service.ts";

type Result = MessageInit<TransformResult>;

/** Wraps `service` so that its responses can always be encoded. */
export function encodableResults(
  service: Service<TransformServiceMethods>,
): Service<TransformServiceMethods> {
  const { processBatch, processStream } = service.methods;
  const batch = processBatch.response;
  const stream = processStream.response;
  const checked = (result: Result): Result => {
    try {
      stream.encode({ result });
      return result;
    } catch (error) {
      return {
        originalId: result.originalId,
        status: TransformStatus.Error,
        errorMessage: (error as Error).message,
        recordAtFault: true,
      };
    }
  };
  return {
    ...service,
    methods: {
      ...service.methods,
      processBatch: {
        ...processBatch,
        response: retrying<ProcessBatchResponse>(batch, (response) => ({
          ...response,
          results: response.results?.map(checked),
        })),
      },
      processStream: {
        ...processStream,
        response: retrying<ProcessStreamResponse>(stream, (response) => ({
          ...response,
          result: response.result && checked(response.result),
        })),
      },
    },
  };
}

/** A codec that encodes `amended(message)` if it cannot encode the message. */
function retrying<T>(
  codec: Codec<T>,
  amended: (message: MessageInit<T>) => MessageInit<T>,
): Codec<T> {
  return {
    decode: (bytes) => codec.decode(bytes),
    encode: (message) => {
      try {
        return codec.encode(message);
      } catch {
        return codec.encode(amended(message));
      }
    },
  };
}
