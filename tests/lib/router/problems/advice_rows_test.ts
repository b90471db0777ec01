/** Goal: no advice names a command or an option without a row in `harmless_advice_test.ts`. */
import { assertEquals } from "@std/assert";
import {
  type AdviceName,
  adviceTexts,
  trials,
} from "../../../fixtures/advice/trials.ts";

/** Advice that needs no row, with the reason. */
const exempt: Partial<Record<AdviceName, string>> = {
  no_leader: "it repairs the cluster, and changes no pipeline",
  router_unreachable: "it repairs the cluster, and changes no pipeline",
  other_history: "it repairs the cluster, and changes no pipeline",
  certificate: "its commands change no pipeline, and their own tests run them",
  gap: "its command only lists data that never arrived",
  restore_loss: "a lost pipeline has no records",
  pipeline_invalid: "the pipeline takes no records",
  edit_needed: "tests/stored/0e33c0539_edits_test.ts follows it",
  source_failing: "the records have not arrived",
  source_starved:
    "its flags change no pipeline, and the tests of neighbours try them",
  buffer_filling: "tests/integration/disk/full_test.ts follows it",
  pushed_while_paused: "the tests of the dashboard's states follow it",
  room_short: "it has the same advice",
  file_refused: "it concerns a file, and no records",
  table_left_out: "its command only shows the tables of a mirror",
  table_waiting: "its command only shows the tables of a mirror",
  table_unfollowed: "the table has no records any more",
  unknownAuthority: "the row for a corrected pipeline makes such an edit",
  unverified: "it makes the same edit, or changes no pipeline",
  selfSigned: "it makes the same edit, or changes no pipeline",
  version1: "it concerns a certificate, and no records",
};

/** A quoted word, a flag, a name from code, or the command `apply`. */
const commandOrOption = /"|--\w|\w_\w|[a-z][A-Z]|\b[Aa]pply\b/;

Deno.test("each advice with a command or an option has a row, or a reason for none", () => {
  const withoutRow = Object.entries(adviceTexts)
    .filter(([, text]) => commandOrOption.test(text.replaceAll('"STAGE"', "")))
    .map(([name]) => name)
    .filter((name) => !trials.some(({ of }) => of === name));
  assertEquals(withoutRow.toSorted(), Object.keys(exempt).toSorted());
});

Deno.test("each option of a tried advice has its own row", () => {
  for (const [name, rows] of Map.groupBy(trials, ({ of }) => of)) {
    const untried = Array.from(
      adviceTexts[name].matchAll(/"(.*?)"/g),
      (it) => it[1]!,
    )
      .filter((quoted) => !quoted.startsWith("conveyor "))
      .filter((option) => !rows.some(({ words }) => words === option));
    assertEquals(untried, [], name);
  }
});
