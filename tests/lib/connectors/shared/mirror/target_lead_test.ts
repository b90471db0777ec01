import { assert, assertEquals } from "@std/assert";
import type {
  Recopy,
  StageContext,
  StageMemory,
} from "../../../../../lib/connectors/shared/contract/contract.ts";
import { positionText } from "../../../../../lib/core/records/table_change.ts";
import {
  liftedState,
  saveFloor,
} from "../../../../../lib/connectors/shared/mirror/backfill/floor.ts";
import { firstState } from "../../../../../lib/connectors/shared/mirror/backfill/progress.ts";
import { mirrorGapCommits } from "../../../../../lib/connectors/shared/mirror/limits.ts";
import { TargetLead } from "../../../../../lib/connectors/shared/mirror/target_lead.ts";

const at = (commit: number) => positionText(BigInt(commit), 0);

function placeOf(name: string, commit: number) {
  const table = { origin: "first", schema: "s", name, key: [], columns: [] };
  return { table, position: at(commit) };
}

/** A mirror and its source. `asked` has the tables whose copies the mirror has asked for. */
function newMirror() {
  const notes = new Map<string, string>(), asked: string[] = [];
  const memory: StageMemory = {
    load: (name) => Promise.resolve(notes.get(name)),
    save: (name, text) => Promise.resolve(void notes.set(name, text)),
  };
  const recopy = async (
    { table, above }: Recopy,
  ): Promise<readonly string[]> => {
    await saveFloor(memory, above!);
    asked.push(table!.name);
    return [];
  };
  return {
    asked,
    lead: new TargetLead({ memory, feed: { recopy } } as StageContext),
    lift: (commit: number, origin = "first") =>
      liftedState(
        memory,
        { ...firstState(origin), tables: { 1: {}, 2: {} } },
        at(commit),
      ),
  };
}

Deno.test("a copy below its target lifts the source, and lifts it higher after a crash", async () => {
  const { lead, lift } = newMirror();
  await lead.checkCopy(placeOf("a", 120), () => at(900));
  const { offset, queue } = (await lift(130))!;
  assertEquals(offset + 130, 900 + mirrorGapCommits);
  assertEquals(queue, [{ table: 1 }, { table: 2 }]);
  assertEquals(await lift(offset + 130), undefined);
  assert((await lift(1_000))!.offset > offset);
});

Deno.test("a source ignores a floor that it has reached, and one of another origin", async () => {
  const { lead, lift } = newMirror();
  await lead.checkCopy(placeOf("a", 120), () => at(900));
  assertEquals(await lift(900), undefined);
  assertEquals(await lift(130, "second"), undefined);
});

Deno.test("a retry, repeated changes and a foreign version ask for no copy", async () => {
  const { lead, asked } = newMirror();
  await lead.checkCopy(placeOf("a", 120), () => at(120));
  await lead.checkCopy(placeOf("a", 120), () => at(900));
  await lead.checkTable(placeOf("a", 120), at(1e9));
  await lead.checkCopy(placeOf("b", 120), () => at(2 ** 60));
  assertEquals(asked, []);
});

Deno.test("a target that is a gap ahead is reported once", async () => {
  const { lead, asked } = newMirror();
  for (const name of ["a", "b"]) {
    await lead.checkTable(placeOf(name, 120), at(100 + mirrorGapCommits));
  }
  assertEquals(asked, ["a"]);
});
