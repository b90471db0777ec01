import { assertEquals } from "@std/assert";
import { openLevelName } from "../../../../lib/connector/sink/router_level.ts";
import {
  changeEntry,
  positionText,
} from "../../../../lib/data/table_change.ts";
import { Commits } from "../../../../lib/mirror/backfill/commits.ts";
import { Memory } from "../../../connectors/mirror/memory.ts";
import { stageOf } from "../../../fixtures/drivers/direct_stage.ts";

const at = (commit: bigint) => ({
  position: positionText(commit, 1),
  metadata: {},
  eventTime: { seconds: 0n, nanos: 0 },
});

async function commitsOf(needCommits: boolean, level: number) {
  const memory = new Memory();
  await memory.save(openLevelName, `${level}`);
  const sinksBehind = () =>
    Promise.resolve({
      needCommits,
      areMirrors: true,
      areSqlMirrors: true,
      isDirect: true,
    });
  const commits = new Commits({ ...stageOf(), memory, sinksBehind });
  await commits.check();
  const due = (commit: bigint, isInTransaction: boolean) => {
    const place = commits.due(() => ({ place: at(commit), isInTransaction }));
    return place && (changeEntry.open in place.metadata ? "open" : "end");
  };
  return { commits, due };
}

Deno.test("a read ends what an earlier one has left, and then only transactions with changes", async () => {
  const { commits, due } = await commitsOf(true, 5);
  assertEquals([due(0n, false), due(1n, false), due(2n, false)], [
    undefined,
    "end",
    undefined,
  ]);
  commits.sending(at(3n));
  assertEquals(
    [due(3n, true), due(4n, true), due(4n, true), due(4n, false)],
    [undefined, "open", undefined, "end"],
  );
});

Deno.test("a source sends no commits to other sinks, or beside a router of an earlier version", async () => {
  for (const [isNeeded, level] of [[false, 5], [true, 4]] as const) {
    const { commits, due } = await commitsOf(isNeeded, level);
    assertEquals(commits.sending(at(1n)).metadata, {});
    assertEquals(due(1n, false), undefined);
  }
});
