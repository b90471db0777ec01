/** A renamed source with a schedule. It must run only when it is triggered, whichever version has it. */
import { assertEquals } from "@std/assert";
import { CheckpointClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { chain } from "../../fixtures/releases/pipelines.ts";
import { said } from "../../fixtures/releases/watching.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Update } from "./update_checks.ts";

export interface DailySource {
  /** Starts one more run, and waits for its record. */
  trigger(): Promise<void>;
  assertNoOtherRun(): void;
}

const code =
  "export default (n = 0) => ({ records: [{ json: n + 1 }], cursor: n + 1 })";

export async function startDailySource(
  { routers, stack }: Pick<Update, "routers" | "stack">,
): Promise<DailySource> {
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

  await routers.apply(JSON.stringify(chain("daily", stages)));
  await untilNextRun();
  await routers.apply(
    JSON.stringify({ ...chain("polls", stages), was: "daily" }),
  );

  return {
    async trigger() {
      assertEquals(arrived.size, runs);
      await said(routers, "trigger", "polls");
      await untilNextRun();
    },
    assertNoOtherRun: () => assertEquals(arrived.size, runs),
  };
}
