/**
 * A write of one sink gets no answer, and a restart takes the memory of its repair. The source must then give that sink
 * its records again, and give no other sink a record twice. If it cannot go back, a gap must say so.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { ReplacingApi } from "../../fixtures/mocks/replacing_api.ts";
import { assertRows, rowsTo } from "./rows.ts";
import type { Origin, Plan } from "./subject.ts";
import type { Trial } from "./trial.ts";

export async function assertReread(
  trial: Trial,
  open: (plan: Plan) => Promise<Origin>,
): Promise<void> {
  const { id, connector, receiver, router } = trial, rows = rowsTo(12);
  const origin = await open({ rows: rows.length });
  const spec = connectorNamed(connector)!.source!;
  const facts = spec.facts(optionsOf(spec, origin.options), stageOf());
  const api = trial.stack.use(new ReplacingApi());
  const rowsIn = (body: string) => receiver.rowsIn(bytesOf(body));
  const applied = () => api.applied.flatMap(rowsIn);
  const passes = async (from: number, to: number): Promise<void> => {
    await origin.put(rows.slice(from, to));
    await trial.until(() =>
      [receiver.rows, applied()].every((all) => all.includes(rows[to - 1]!))
    );
  };
  const isLate = (body: string) => rowsIn(body).includes(rows[3]!);

  await trial.serveReceiver();
  api.refusal = (body) => isLate(body) ? 503 : undefined;
  await trial.applyFile({
    id,
    enabled: true,
    stages: [
      { id: "in", connector: { [connector]: origin.options } },
      { id: "out", sink: id },
      {
        id: "api",
        connector: { http: { url: api.url } },
        replaces_by: "source_id",
        retry: { attempt_timeout: "3s" },
      },
    ],
    edges: ["in -> out", "in -> api"],
  });
  await passes(0, 3);
  await trial.until(async () => await trial.storedCursor() !== undefined);
  api.loseOne(isLate);
  await passes(3, 6);
  const before = applied().length;
  await router.restart("SIGTERM", () => {
    api.applyLate();
    api.takeAll();
  });
  await passes(6, 9);
  if (facts.forgetsSettled) {
    await trial.until(async () => await trial.gaps() !== undefined);
    assertMatch((await trial.gaps())!.summary, /"api" may have arrived after/);
    assertEquals((await router.ctl("gaps", "accept", id)).code, 0);
  } else {
    await trial.until(() => applied().includes(rows[5]!, before));
  }
  await passes(9, 12);
  await trial.until(() => applied().at(-1) === rows.at(-1));
  assertRows(receiver.rows, rows);
  if (facts.forgetsSettled) return;
  const again = applied().slice(applied().lastIndexOf(rows[3]!));
  assertRows([...new Set(again)], rows.slice(3));
  assert(
    router.process.lines.some((line) => /Reading records again/.test(line)),
  );
}
