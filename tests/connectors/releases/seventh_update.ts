/**
 * The update from the seventh release has the checks of the sixth. A renamed source with a schedule also moves
 * between both versions, and runs only when it is triggered.
 */
import { assertEquals } from "@std/assert";
import { CheckpointClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { chain } from "../../fixtures/releases/pipelines.ts";
import { said } from "../../fixtures/releases/watching.ts";
import { until } from "../../fixtures/time/until.ts";
import { sixthChecks } from "./sixth_update.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

const code =
  "export default (n = 0) => ({ records: [{ json: n + 1 }], cursor: n + 1 })";

export async function seventhChecks(update: Update): Promise<UpdateChecks> {
  const checks = await sixthChecks(update);
  const { routers, stack } = update;
  const arrived = new Set<number>();
  const { url } = stack.use(
    await serveSink(({ json }) => void arrived.add(json), {
      address: "127.0.0.1:0",
      signals: false,
    }),
  );
  const stages = {
    in: { function: { code, every: "24h" } },
    out: { sink: { url }, rate: 100 },
  };
  let runs = 0;

  /** A run counts once its cursor is stored. The cursor stays under the first id. */
  async function untilNextRun(): Promise<void> {
    runs++;
    await using checkpoints = await CheckpointClient.connect(routers.urls);
    await until(async () => {
      const stored = await checkpoints.checkpoint("daily/in");
      const text = new TextDecoder().decode(stored?.data);
      return Number(/function:(\d+)/.exec(text)?.[1]) >= runs;
    });
    assertEquals(arrived.size, runs);
  }

  return {
    ...checks,

    async atStart() {
      await checks.atStart!();
      await routers.apply(JSON.stringify(chain("daily", stages)));
      await untilNextRun();
      await routers.apply(
        JSON.stringify({ ...chain("polls", stages), was: "daily" }),
      );
    },

    async atEachStep() {
      await checks.atEachStep!();
      assertEquals(arrived.size, runs);
      await said(routers, "trigger", "polls");
      await untilNextRun();
    },

    async atEnd(sent) {
      await checks.atEnd(sent);
      assertEquals(arrived.size, runs);
    },
  };
}
