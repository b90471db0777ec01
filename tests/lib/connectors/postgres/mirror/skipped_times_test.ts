import { assertEquals } from "@std/assert";
import { isSkipped } from "../../../../../lib/connectors/postgres/mirror/skipped_times.ts";

Deno.test("isSkipped() is true from the start of a gap to just before its end", () => {
  const skipped = {
    "Europe/Berlin": ["2026-03-29T02:00:00", "2100-03-28 02:59:59.999999"],
    "America/Sao_Paulo": ["2018-11-04"],
    "Australia/Lord_Howe": ["2026-10-04T02:29:59"],
    "Pacific/Kiritimati": ["1994-12-31T12:00:00"],
  };
  const shown = {
    "Europe/Berlin": [
      "2026-03-29T01:59:59.999999",
      "2026-03-29T03:00:00",
      "2026-10-25T02:30:00",
      "0001-01-01T00:00:00",
      "9999-12-31T23:59:59",
      "infinity",
    ],
    "Australia/Lord_Howe": ["2026-10-04T02:30:00"],
    UTC: ["2026-03-29T02:30:00"],
  };
  for (const zones of [skipped, shown]) {
    for (const [zone, texts] of Object.entries(zones)) {
      for (const text of texts) {
        assertEquals(isSkipped(text, zone), zones === skipped, text);
      }
    }
  }
});
