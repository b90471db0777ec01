import { assertEquals } from "@std/assert";
import {
  checksumOf,
  positionIn,
  stampOf,
  stampText,
} from "../../../../../lib/connectors/kafka/mirror/stamp.ts";

Deno.test("stampOf() reads the stored form, and no other text", () => {
  const position = "00000000016b374800000002";
  const stamp = { position, origin: "1f", owner: "a0", partitions: 12 };
  assertEquals(stampText(stamp), `${position}:1f:a0:12`);
  assertEquals(stampOf(stampText(stamp)), stamp);
  for (const text of [undefined, position, `${position}:1f:a0:0`]) {
    assertEquals(stampOf(text), undefined);
  }
  assertEquals(
    [positionIn("1f", stamp), positionIn("2f", stamp)],
    [position, ""],
  );
});

Deno.test("checksumOf() stays as topics have stored it", () => {
  assertEquals(checksumOf("shop", "copy"), "4761919");
});
