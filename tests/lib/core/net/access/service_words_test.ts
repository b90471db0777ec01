import { assertEquals } from "@std/assert";
import { shownText } from "../../../../../lib/core/net/access/service_words.ts";

const note = "only an operator sees the whole error";

Deno.test("shownText() keeps the sidecar, the code and the known phrases of a trouble", () => {
  const expected = {
    "": "",
    INVALID_ARGUMENT: "INVALID_ARGUMENT",
    "UNKNOWN: ada\nINTERNAL: bo": `UNKNOWN (${note})`,
    'sidecar a: UNAVAILABLE: table "ada" is locked':
      `sidecar a: UNAVAILABLE, is locked (${note})`,
    'UNAVAILABLE: no healthy instance of service "mail" is there':
      `UNAVAILABLE, no healthy instance of service "mail" (${note})`,
    "for ada: no": note,
  };
  for (const [trouble, shown] of Object.entries(expected)) {
    assertEquals(shownText("trouble", trouble), shown);
  }
});

Deno.test("shownText() leaves nothing of a text without a class", () => {
  assertEquals(shownText(undefined, "timeout at ada"), note);
  assertEquals(shownText(undefined, ""), "");
});

Deno.test("shownText() hides the detail of a kind of problem that it does not know", () => {
  const holder = { kind: "of_a_later_version" };
  assertEquals(shownText("detail", "ada", holder), note);
  const over = "it seems to be over";
  assertEquals(shownText("detail", over, holder), over);
});
