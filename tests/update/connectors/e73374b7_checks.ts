/**
 * The update from release e73374b7 has the checks of a257a774. After each restart, each router also takes a
 * unary `Push`, and lists the values that the release has left out.
 */
import { assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { eventCaller } from "../../fixtures/services/event_caller.ts";
import { until } from "../../fixtures/time/until.ts";
import { scheduleChecks } from "./a257a774_checks.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

/** These releases leave out the values of a column that has vanished. Later ones make dead letters. */
const leavingOut = ["e73374b7", "dbc4ea43", "39ed5f10", "0e33c0539"];

export async function unaryChecks(update: Update): Promise<UpdateChecks> {
  const checks = await scheduleChecks(update);
  const { routers, database: { sql, url }, applyLine } = update;
  await sql`create table unary_events (n int primary key, note text)`;
  const postgres = { url, table: "unary_events", on_conflict: "nothing" };
  await applyLine("unary", [
    { source: "numbers" },
    { connector: { postgres } },
  ]);
  const pushed: number[] = [];
  const leavesOut = leavingOut.includes(update.release);

  async function pushToEach(note?: string): Promise<void> {
    for (const router of routers.urls) {
      await using caller = await eventCaller(router);
      const n = pushed.length;
      await caller.push({ text: JSON.stringify({ n, note }) });
      pushed.push(n);
    }
  }

  return {
    ...checks,

    async atStart() {
      await checks.atStart?.();
      await pushToEach("a");
      if (!leavesOut) return;
      await sql`alter table unary_events drop note`;
      await pushToEach("a");
    },

    async atEachStep() {
      await checks.atEachStep!();
      await pushToEach();
      if (!leavesOut) return;
      for (const router of routers.urls) await untilLeftOutDataListed(router);
    },

    async atEnd(sent) {
      await checks.atEnd(sent);
      const rows = await sql`select n from unary_events order by n`;
      assertEquals(rows.map(({ n }) => n), pushed);
    },
  };
}

async function untilLeftOutDataListed(router: string): Promise<void> {
  await using admin = await AdminClient.connect(router);
  await until(async () => {
    const { open } = await admin.problems({ pipelineId: "unary" });
    return open.some(({ subject }) => subject === "vanished_column");
  });
}
