import { assertEquals } from "@std/assert";
import { problemKinds } from "../../../../../lib/core/monitoring/problems/kinds.ts";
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

/** These have no detail, or one that can quote a record, a server or a user's code. */
const kindsWithHiddenDetail = [
  "calls_without_role",
  "certificate",
  "data_left_out",
  "dead_letters_expiring",
  "dead_letters_full",
  "deletion_unfinished",
  "disk_slow",
  "edit_needed",
  "file_refused",
  "http_unbounded",
  "lag_unknown",
  "no_leader",
  "overloaded",
  "pipeline_invalid",
  "record_blocked",
  "records_dropped",
  "records_never_taken",
  "records_old",
  "records_rejected",
  "requests_refused",
  "restore_loss",
  "router_unreachable",
  "source_failing",
  "source_stalled",
  "stage_hanging",
  "stage_slow",
  "stage_waiting",
  "table_left_out",
  "table_unfollowed",
  "table_waiting",
];

Deno.test("the detail of each kind of problem has a class", () => {
  const hidden = Object.keys(problemKinds)
    .filter((kind) => shownText("detail", "ada", { kind }) !== "ada");
  assertEquals(
    hidden.sort(),
    kindsWithHiddenDetail,
    "List a new kind here, or in kindsWithOwnDetail of service_words.ts",
  );
});
