/**
 * Goal: after an upgrade, `passed` in a query's cursor keeps its meaning.
 * Method: the data directory that commit 518a134b2 wrote (see fixtures/releases/518a134b2/write.ts).
 */
import { assertEquals } from "@std/assert";
import { positionIn } from "../../lib/connectors/shared/sql/query/position.ts";
import { query } from "../fixtures/releases/pipelines.ts";
import { inWritten } from "../fixtures/releases/released_data.ts";
import { storedText } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { Runs } from "../integration/query/runs.ts";

Deno.test("a query of 518a134b2 resumes its pass, also if a row has changed back", () =>
  inWritten("518a134b2/interrupted", async (cwd) => {
    await using router = await HostedRouter.start({ cwd });
    const stored = JSON.parse(await storedText(router, "shop/in")).cursor;
    await using runs = new Runs(
      { connector: "sqlite", options: { path: `${cwd}/shop.db` } },
      { query: "select * from orders", cursor: "id", key: ["id"] },
    );
    await runs.run();
    // A cursor begins with a digest of the database's absolute path, which differs in each copy of the folder.
    const start = `query:${positionIn(runs.cursor)!.source}`;
    const resumed = async (): Promise<number[]> => {
      runs.cursor = stored.replace(/^query:\w+/, start);
      await runs.restart();
      return await runs.ids();
    };
    assertEquals(await resumed(), [4]);
    query(cwd, "update orders set item = null where id = 2");
    assertEquals(await resumed(), [2, 3, 4, 5]);
  }));
