import { assertEquals, assertThrows } from "@std/assert";
import { ConnectionError } from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import {
  changedSettings,
  encodeSettings,
  initialSettings,
} from "../../../../../../lib/core/net/http2/protocol/settings.ts";

Deno.test("received settings change those of the peer, and the others stay", () => {
  const said = { maxFrameSize: 20_000, initialWindowSize: 2 ** 31 - 1 };
  assertEquals(changedSettings(initialSettings, encodeSettings(said)), {
    ...initialSettings,
    ...said,
  });
});

Deno.test("changedSettings() ignores unknown settings, and refuses invalid values", () => {
  const unknown = Uint8Array.of(0, 99, 0, 0, 0, 1);
  assertEquals(changedSettings(initialSettings, unknown), initialSettings);
  for (
    const payload of [
      unknown.subarray(1),
      encodeSettings({ enablePush: 2 }),
      encodeSettings({ maxFrameSize: 16_383 }),
      encodeSettings({ initialWindowSize: 2 ** 31 }),
    ]
  ) {
    assertThrows(
      () => changedSettings(initialSettings, payload),
      ConnectionError,
    );
  }
});
