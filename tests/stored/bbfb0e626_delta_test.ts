/**
 * Goal: after an upgrade, the lost file in a cursor still shows a delete in an unread copy of a Delta table. Method:
 * the tables and cursors that release bbfb0e626 wrote (see fixtures/releases/bbfb0e626/write_tables.ts). A cursor
 * names the place of its table, so the tests put the new place into it.
 */
import { assertEquals } from "@std/assert";
import { cursorStart } from "../../lib/connectors/file/file_cursor.ts";
import { identityOf } from "../../lib/connectors/file/file_identity.ts";
import { s3Source } from "../../lib/connectors/s3/definition.ts";
import { scopeOf } from "../../lib/connectors/s3/object_cursor.ts";
import { driver } from "../../lib/connectors/s3/source.ts";
import { digest } from "../../lib/connectors/shared/contract/digest.ts";
import { recordsOf } from "../fixtures/drivers/batches.ts";
import { optionsOf, stageOf } from "../fixtures/drivers/direct_stage.ts";
import { Follower } from "../fixtures/drivers/file_follower.ts";
import {
  type KeptTable,
  putInto,
  readBucket,
} from "../fixtures/releases/bbfb0e626/tables.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { MockBucket } from "../integration/s3/mock_bucket.ts";

function tableIn(path: string): KeptTable {
  return JSON.parse(Deno.readTextFileSync(path));
}

/** The first eight characters of each gap before the first row. */
async function firstGaps(path: string, cursor: string): Promise<string[]> {
  using follower = new Follower(path, cursor);
  const gaps: string[] = [];
  for await (const event of follower.files.read(0)) {
    if (event.kind === "records") break;
    if (event.kind === "gap") gaps.push(event.what.slice(0, 8));
  }
  return gaps;
}

Deno.test("the bookmark 0-0 of release bbfb0e626 shows a delete in a folder", () =>
  inWritten("bbfb0e626/delta", async (cwd) => {
    const table = tableIn(`${cwd}/folder.json`), path = `${cwd}/t/*.parquet`;
    const newIds = new Map<string | undefined, string>();
    Deno.mkdirSync(`${cwd}/t/_delta_log`, { recursive: true });
    for (const { hex, seconds, id, ...file } of table.files) {
      const place = `${cwd}/t/${file.path}`;
      Deno.writeFileSync(place, Uint8Array.fromHex(hex));
      Deno.utimeSync(place, seconds, seconds);
      newIds.set(id, identityOf(Deno.statSync(place), place));
    }
    const cursor = table.cursor.replace(/^file:\w+/, cursorStart({ path }))
      .replace(/(?<= )[^:]+/g, (id) => newIds.get(id) ?? id);
    assertEquals(await firstGaps(path, cursor), ["Commit 3"]);
    // Nothing else in the cursor shows the delete.
    assertEquals(await firstGaps(path, cursor.replace(/ 0-0:\S+/, "")), []);
  }));

Deno.test("the version TIME-0 of release bbfb0e626 shows a delete in a bucket", () =>
  inWritten("bbfb0e626/delta", async (cwd) => {
    const table = tableIn(`${cwd}/bucket.json`);
    await using bucket = new MockBucket();
    for (const file of table.files) putInto(bucket, file);
    const scope = digest(scopeOf(optionsOf(s3Source, bucket.options)));
    const cursor = table.cursor.replace(/^s3:\w+/, `s3:${scope}`);
    const code = { s3Source, driver, optionsOf, stageOf, recordsOf };
    const { rows, gaps } = await readBucket(code, bucket, cursor);
    assertEquals([gaps, rows], [["Commit 2"], ['{"n":"d"}']]);
    // Nothing else in the cursor shows the delete.
    const without = cursor.replace(/,\w+-0$/, "");
    assertEquals((await readBucket(code, bucket, without, "records")).gaps, []);
  }));
