/** The runs of `conveyor once` on one source. They share a router in this process, which saves its start. */
import { assertEquals } from "@std/assert";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import { endlessFaults } from "../../../lib/pipelines/plan/checks/once_checks.ts";
import { BorrowedPlaces } from "../../../lib/router/once/borrowed_places.ts";
import { LocalRouter } from "../../../lib/router/once/local_router.ts";
import { OnceRun } from "../../../lib/router/once/once_run.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { assertRows, rowsTo } from "./rows.ts";
import type { Origin, Plan } from "./subject.ts";
import type { Trial } from "./trial.ts";

export async function assertEnds(
  trial: Trial,
  open: (plan: Plan) => Promise<Origin>,
): Promise<void> {
  const rows = rowsTo(1_203);
  // The partitions without a record must end too.
  const origin = await open({ rows: rows.length, partitions: 3 });
  using folder = new OnceFolder().write("out.jsonl", "");
  // A port can give payloads that no file takes. Its pipeline does not run.
  const sink = origin.listens
    ? { log: {} }
    : { file: { path: `${folder.path}/out.jsonl` } };
  folder.pipeline(
    {
      in: { connector: { [trial.connector]: origin.options } },
      out: { connector: sink },
    },
    { id: trial.id, enabled: true },
  );
  const { plan } = readPipelines("p", folder.lines("p.yaml").join("\n"))[0]!;
  assertEquals(endlessFaults(plan).length, origin.listens ? 1 : 0);
  if (origin.listens) return;

  await using router = await LocalRouter.start({
    dataDir: `${folder.path}/data`,
    creates: true,
    reads: { id: trial.id },
  });
  const places = new BorrowedPlaces(plan, router.records.host);
  const options = {
    waitMs: 60_000,
    signal: new AbortController().signal,
    progress: () => {},
  };
  const run = () => new OnceRun(router, plan.pipeline!, options).read();
  const arrived = (): string[] =>
    folder.lines("out.jsonl").flatMap((line) =>
      trial.receiver.rowsIn(bytesOf(line))
    );
  await places.requireFree(options);
  await new AdminClient(router.transport).putPipeline(plan.config);
  await router.records.supervisor.caughtUp();
  if (origin.keepsAfterRead) await run();
  await origin.put(rows.slice(0, -3));
  await run();
  assertRows(arrived().slice(0, rows.length - 3), rows.slice(0, -3));
  await origin.put(rows.slice(-3));
  await run();
  assertRows(arrived(), rows);
  await run();
  assertRows(arrived(), rows);
  assertEquals(await places.remove(), []);
  await places.requireFree(options);
}
