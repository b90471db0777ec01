/** A slow sink has a backlog of minutes beside a quick one. A pause, an edit and a clean restart repeat nothing. */
import { pause } from "../../../lib/base/pause.ts";
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import { serveSink } from "../../../lib/sdk/mod.ts";
import { Receiver } from "./receiver.ts";
import { assertRows, rowsTo } from "./rows.ts";
import type { Origin, Plan } from "./subject.ts";
import type { Trial } from "./trial.ts";

/** Longer than any time that the router gives an ended pull. */
const pausedMs = 11_000;

export async function assertBacklogOnce(
  trial: Trial,
  open: (plan: Plan) => Promise<Origin>,
): Promise<void> {
  const { receiver: slow, admin, id, connector } = trial;
  const rows = rowsTo(2_000);
  const origin = await open({ rows: rows.length });
  const quick = new Receiver();
  quick.rowsIn = slow.rowsIn;
  const { url } = trial.stack.use(
    await serveSink(
      { writeBatch: (records, { signal }) => quick.write(records, signal) },
      { address: "127.0.0.1:0", signals: false },
    ),
  );
  const isBuffer = trial.sourceStage !== "in";
  const apply = (more: object) => {
    const given = { [connector]: { ...origin.options, ...more } };
    return trial.applyFile({
      id,
      enabled: true,
      ...isBuffer && { buffer: given },
      stages: [
        { id: "in", ...isBuffer ? { source: id } : { connector: given } },
        { id: "out", sink: id, batch: { max_records: 5 } },
        { id: "quick", sink: { url } },
      ],
      edges: ["in -> out", "in -> quick"],
    });
  };
  const goesOn = async () => {
    const { length } = slow.rows;
    await trial.until(() => slow.rows.length > length);
  };
  slow.beforeAnswer = () => pause(1_000);
  await trial.serveReceiver();
  await apply({});
  await origin.put(rows);
  await trial.until(() => quick.rows.length >= 1_000);
  await admin.disablePipeline(id);
  await pause(pausedMs);
  await admin.enablePipeline(id);
  await goesOn();
  await apply(isBuffer ? { max_bytes: 2 ** 29 } : harmlessEdit(connector));
  await goesOn();
  await trial.router.restart("SIGTERM");
  slow.beforeAnswer = () => Promise.resolve();
  for (const each of [slow, quick]) {
    await trial.until(() => each.rows.includes(rows.at(-1)!));
    assertRows(each.rows, rows);
  }
}

function harmlessEdit(connector: string): object {
  const { onGap } = connectorNamed(connector)!.source!;
  if (onGap) return { on_gap: onGap === "stop" ? "continue" : "stop" };
  return connector === "generate" ? { rate: 99_999 } : { every: "101ms" };
}
