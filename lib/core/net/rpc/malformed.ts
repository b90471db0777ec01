import { WireError } from "../../../../proto/wire.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";

/** Makes InvalidArgument of a WireError in `field`, with "Cannot `action`". Returns other errors unchanged. */
export function asMalformed(
  cause: unknown,
  action: string,
  field = "request",
): unknown {
  if (!(cause instanceof WireError)) return cause;
  const { message } = cause, details = [{ field, description: message }];
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot ${action}: ${message}`,
    { cause, details },
  );
}
