/** Compares the rate of a backlog into Parquet with that of the same pipeline without a linger. */
import { assertEquals } from "@std/assert";
import { cursorLagRecordsMax } from "../../../lib/sdk/cursors/cursor_read.ts";
import {
  parquetBatchBytes,
  parquetBatchRecords,
} from "../../../lib/connectors/shared/sink/bulk_batch.ts";
import { creditWindowRecords } from "../../../lib/core/limits.ts";
import {
  backlogs,
  lakeIds,
  lakePipeline,
  writtenBy,
} from "../../fixtures/routers/backlogs.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const ratioMin = 0.5;
const noLinger = {
  max_records: parquetBatchRecords,
  max_bytes: parquetBatchBytes,
  linger: "0s",
};

/** A source that stays open may have more, so its last window lingers. It gets these records as a `rest` that is not timed. */
const sources = [
  { kind: "push", step: 1, rest: 0 },
  { kind: "pushAll", step: 1, rest: 0 },
  { kind: "pulled", step: 1, rest: creditWindowRecords },
  { kind: "file", step: 10, rest: cursorLagRecordsMax },
] as const;

export async function lingerJob(records: number): Promise<string> {
  let text = `at least ${ratioMin} of the rate without a linger`;
  let isMissed = false;
  for (const source of sources) {
    const without = await measured(source, records, noLinger);
    const { perSecond, files } = await measured(source, records);
    const ratio = perSecond / without.perSecond;
    isMissed ||= ratio < ratioMin;
    text += `\n  ${source.kind}: ${ratio.toFixed(2)}; ` +
      `${perSecond} records/s in ${files} files, against ${without.perSecond} in ${without.files}`;
  }
  if (isMissed) throw new Error(`The bar is ${text}`);
  return text;
}

async function measured(
  { kind, step, rest }: typeof sources[number],
  records: number,
  batch?: object,
): Promise<{ perSecond: number; files: number }> {
  await using router = await HostedRouter.start();
  await using owned = new AsyncDisposableStack();
  let startMs = 0, done = 0;
  const apply = async (source: object): Promise<void> => {
    await router.apply(
      JSON.stringify(lakePipeline(router, source, step, batch)),
    );
    startMs = performance.now();
  };
  await backlogs[kind]({ router, total: records + rest, owned, apply });
  await until(async () => (done = step * await writtenBy(router)) >= records, {
    pollMs: 100,
    progress: () => done,
  });
  const perSecond = Math.round(done * 1_000 / (performance.now() - startMs));
  await router.ctl("disable", "p");
  const files = await lakeIds(router), ids = files.flat();
  for (let at = 0; at < done / step; at++) assertEquals(ids[at], at * step);
  return { perSecond, files: files.length };
}
