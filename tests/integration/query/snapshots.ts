/** Runs a pipeline from a source with `snapshot` to a sink. */
import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import type { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { type Place, Runs } from "./runs.ts";

export const eachTable = "{{metadata.table}}";

/** Returns the report as text. */
export async function copy(
  folder: OnceFolder,
  from: object,
  to: object,
  expected = 0,
): Promise<string> {
  folder.pipeline({ read: { connector: from }, write: { connector: to } });
  return JSON.stringify(await folder.once("", expected));
}

/** Reads with blocks, and as records with the options `plain`. Both must give the same. Returns the first run. */
export async function assertSameBothWays(
  place: Pick<Place, "connector" | "options">,
  options: object,
  plain: object = {},
): Promise<Runs> {
  const seenBy = async (runs: Runs) => {
    await runs.run();
    await runs.restart();
    const withoutRun = (text: string) => text.replace(/snapshot:\w+/, "");
    const { keys, cursor, records, stage: { logged } } = runs;
    const rows = records.map(({ payload, metadata }, n) =>
      [
        withoutRun(keys[n]!),
        JSON.stringify(metadata),
        Buffer.from(payload!).toString("latin1"),
      ].join()
    );
    return [...logged, ...rows, withoutRun(cursor!)];
  };
  const runs = new Runs(place, options).withBlocks(),
    found = await seenBy(runs);
  const wanted = await seenBy(new Runs(place, { ...options, ...plain }));
  for (const [n, each] of wanted.entries()) assertEquals(found[n], each);
  return runs;
}
