import { assertEquals } from "@std/assert";
import { shownText } from "../../../../lib/core/net/access/service_words.ts";
import { usualWaits } from "../../../../lib/core/records/table_waits.ts";

Deno.test("a viewer reads a usual wait, but no text that only begins with one", () => {
  for (const wait of Object.values(usualWaits)) {
    assertEquals(shownText("wait", wait), wait);
    assertEquals(shownText("wait", `${wait}: ada`).includes("ada"), false);
  }
});
