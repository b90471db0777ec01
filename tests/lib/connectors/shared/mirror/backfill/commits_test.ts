import { assertEquals } from "@std/assert";
import {
  changeEntry,
  positionText,
} from "../../../../../../lib/core/records/table_change.ts";
import { Commits } from "../../../../../../lib/connectors/shared/mirror/backfill/commits.ts";
import { stageOf } from "../../../../../fixtures/drivers/direct_stage.ts";

const at = (commit: bigint) => ({
  position: positionText(commit, 1),
  metadata: {},
  eventTime: { seconds: 0n, nanos: 0 },
});

async function commitsOf(needCommits: boolean) {
  const sinksBehind = () =>
    Promise.resolve({
      needCommits,
      areMirrors: true,
      areSqlMirrors: true,
      isDirect: true,
    });
  const commits = new Commits({ ...stageOf(), sinksBehind });
  await commits.check();
  const due = (commit: bigint, isInTransaction: boolean) => {
    const place = commits.due(() => ({ place: at(commit), isInTransaction }));
    return place && (changeEntry.open in place.metadata ? "open" : "end");
  };
  return { commits, due };
}

Deno.test("a read ends what an earlier one has left, and then only transactions with changes", async () => {
  const { commits, due } = await commitsOf(true);
  assertEquals(
    [due(0n, false), due(1n, false), due(2n, false)],
    [undefined, "end", undefined],
  );
  commits.sending(at(3n));
  assertEquals(
    [due(3n, true), due(4n, true), due(4n, true), due(4n, false)],
    [undefined, "open", undefined, "end"],
  );
});

Deno.test("a source sends no commits to other sinks", async () => {
  const { commits, due } = await commitsOf(false);
  assertEquals(commits.sending(at(1n)).metadata, {});
  assertEquals(due(1n, false), undefined);
});
