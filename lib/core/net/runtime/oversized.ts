/**
 * Distinguishes a message that is too large from an overloaded service. Both have the status
 * RESOURCE_EXHAUSTED, but a retry never makes a message smaller. So the records are at fault: the
 * request can be split, and a single record that is too large can never be sent. The same holds for
 * HTTP 413 from a proxy.
 */
import {
  Code,
  ConveyorError,
  isTooLargeForProxy,
} from "../../../base/errors.ts";
import { answers } from "../../../base/released_texts.ts";
import { advice } from "../../../base/advice.ts";

/**
 * The texts of this error: first that of this package, then those of grpc-js and the C core, Go,
 * Java and .NET. Rust uses OUT_OF_RANGE, as this package does.
 */
const texts: readonly RegExp[] = [
  answers.tooLarge,
  /(received|sent) message larger than max/i,
  /message (that decompresses to|with) a size larger than/i,
  /trying to send message larger than max/i,
  /message exceeds maximum size/i,
  /message exceeds the maximum configured message size/i,
];

/**
 * Converts the error of a call to OutOfRange if a message was too large, so that the records are at
 * fault. `sizes` are the sizes that this side knows: that of its request, and its largest accepted
 * message. An error with other sizes is about another message, for instance between the service and
 * its own backend. Without `sizes`, every size is accepted.
 */
export function asOversized(
  error: unknown,
  sizes?: readonly number[],
): unknown {
  if (isTooLargeForProxy(error)) {
    return new ConveyorError(Code.OutOfRange, error.message, { cause: error });
  }
  if (
    !(error instanceof ConveyorError) || error.code !== Code.ResourceExhausted
  ) return error;
  const at = Math.max(
    ...texts.map((text) => error.message.search(text)),
  );
  if (at < 0) return error;
  const found = error.message.slice(at).match(/\d+/g);
  const isOther = sizes !== undefined && found !== null &&
    !found.some((size) => sizes.includes(Number(size)));
  if (isOther) return error;
  // Otherwise the answer is too large, or the receiver is a router.
  const isAtService = sizes !== undefined && found?.includes(`${sizes[0]}`) &&
    !found.includes(`${sizes[1]}`);
  const wayOut = isAtService ? `. ${advice.largeRequest.text}` : "";
  return new ConveyorError(
    Code.OutOfRange,
    `${error.message}: the message with this record is larger than its receiver accepts${wayOut}`,
    { cause: error, details: error.details, metadata: error.metadata },
  );
}
