/**
 * Goal: level 13, the `end` of a rewind, later Parquet parts, passed records and the names that a source has read keep
 * their meaning. Method: the folders that commit 1ea367bd5 wrote (see fixtures/releases/1ea367bd5/write.ts).
 */
import { renameSync, writeFileSync } from "node:fs";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { lacksFirstRows } from "../../lib/connectors/file/named_paths.ts";
import { Blocked } from "../fixtures/releases/1ea367bd5/blocked.ts";
import {
  conveyor,
  dedupe,
  linesOf,
  once,
  parquetRows,
} from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { said } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";

const rows = (...ids: number[]) => ids.map((id) => `{"id":${id}}`);

Deno.test("the killed router of 1ea367bd5 goes on", (t) =>
  inWritten("1ea367bd5/killed", async (cwd) => {
    const lake = `${cwd}/out.parquet`;
    await t.step("a later part tells that its file had rows", () => {
      renameSync(lake, `${lake}.moved`);
      assert(lacksFirstRows(lake));
      renameSync(`${lake}.moved`, lake);
    });
    await using router = await HostedRouter.start({ cwd });

    await t.step("a pipeline of level 13 reads its header", async () => {
      await said(router, "enable", "cities");
      const cities = () => linesOf(`${cwd}/cities.jsonl`);
      await until(() => cities().length >= 2);
      assertEquals(cities().map((line) => JSON.parse(line)), [
        { city: "Oslo", 0: "7" },
        { city: "Rome", 0: "8" },
      ]);
    });
    await t.step("a reset sends what had passed a blocked record", async () => {
      await said(router, "enable", "asked");
      const expected = { asked: [1, 2, 3, 4, 5], begun: [2, 3, 4, 5] };
      for (const [id, orders] of Object.entries(expected)) {
        const shop = new Blocked(router, id, dedupe);
        await shop.push(6, 4, 5);
        assertEquals(await shop.got("mail", 5), orders, id);
      }
    });
    await t.step(
      "passed records that name no pipeline come again",
      async () => {
        const shop = new Blocked(router, "shop");
        await said(router, "enable", "shop");
        await shop.push(5, 5);
        assertEquals(await shop.got("mail", 5), [1, 2, 3, 4, 2, 3, 4, 5]);
        await shop.apply({ isMended: true });
        assertEquals(await shop.got("book", 2), [2]);
      },
    );
    await t.step("the Parquet file gets its later part", async () => {
      await until(async () =>
        (await Array.fromAsync(Deno.readDir(cwd)))
          .every(({ name }) => name !== ".out.parquet.parts")
      );
      assertEquals(await parquetRows(cwd, "out.parquet"), rows(1, 2));
    });
  }));

Deno.test("a name that 1ea367bd5 has read takes no second export", () =>
  inWritten("1ea367bd5/nightly", async (cwd) => {
    const exportRows = (...ids: number[]) =>
      writeFileSync(`${cwd}/orders.jsonl`, `${rows(...ids).join("\n")}\n`);
    exportRows(3, 1, 2);
    const line = "once nightly.yaml --data-dir nightly-data";
    const { code, stderr } = await conveyor({ cwd }, line);
    assertEquals(code, 78, stderr);
    assertMatch(stderr, /orders.jsonl" was written again/);

    exportRows(1, 2, 3);
    await once({ cwd }, "nightly");
    assertEquals(linesOf(`${cwd}/out.jsonl`), rows(1, 2, 3));
  }));
