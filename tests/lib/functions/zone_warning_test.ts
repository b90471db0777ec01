import { assertEquals } from "@std/assert";
import type { System } from "../../../lib/base/systems.ts";
import { zoneWarning } from "../../../lib/functions/zone_warning.ts";

function warningsOfTwoStarts(system: System, zone: string): unknown[] {
  const warned: unknown[] = [];
  const start = zoneWarning(system, {
    warn: (_, fields) => void warned.push(fields),
  }, () => zone);
  start();
  start();
  return warned;
}

Deno.test("one warning names the time zone of functions, if it is not UTC", () => {
  const zone = "Asia/Tokyo";
  assertEquals(warningsOfTwoStarts("windows", zone), [{ zone }]);
  assertEquals(warningsOfTwoStarts("windows", "UTC"), []);
  assertEquals(warningsOfTwoStarts("macos", zone), []);
});
