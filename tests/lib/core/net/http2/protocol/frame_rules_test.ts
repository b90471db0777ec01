import { assertEquals } from "@std/assert";
import { frameBytesMax } from "../../../../../../lib/core/net/limits.ts";
import {
  type ConnectionError,
  errorCodes,
} from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import {
  controlFrameBytesMax,
  requireHead,
} from "../../../../../../lib/core/net/http2/protocol/frame_rules.ts";

function fault(type: number, streamId: number, length: number) {
  try {
    requireHead(type, streamId, length);
    return undefined;
  } catch (error) {
    return (error as ConnectionError).code;
  }
}

Deno.test("requireHead() accepts valid frames, and refuses an invalid length or stream", () => {
  assertEquals(fault(0, 1, frameBytesMax), undefined);
  assertEquals(fault(8, 0, 4), undefined);
  assertEquals(fault(99, 0, 4), undefined);
  assertEquals(fault(0, 1, frameBytesMax + 1), errorCodes.frameSizeError);
  assertEquals(fault(6, 0, 7), errorCodes.frameSizeError);
  assertEquals(fault(1, 0, 4), errorCodes.protocolError);
  assertEquals(fault(6, 1, 8), errorCodes.protocolError);
  const large = fault(1, 1, controlFrameBytesMax + 1);
  assertEquals(large, errorCodes.enhanceYourCalm);
});
