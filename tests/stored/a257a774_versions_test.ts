/** Release a257a774 raises the versions in an index with each copy of an idle MySQL. This version goes on above them. */
import { assertMatch } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import {
  copyPhases,
  said,
  untilEqual,
  untilSound,
} from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { openSearchTarget } from "../integration/mirror/stores.ts";
import { openSearchMissing } from "../fixtures/servers/opensearch.ts";
import { shopMissing, startShop } from "./shops.ts";

testOrSkip(
  openSearchMissing ?? shopMissing("mysql") ??
    await releaseMissing("a257a774"),
  "the raised documents of release a257a774 are replaced",
  () =>
    withVersions("a257a774", async ({ released, present }) => {
      await using shop = await startShop("mysql");
      await using target = await openSearchTarget();
      const untilEqualRows = (router: HostedRouter) =>
        untilSound(router, () => shop.difference(target));
      // Only a copy finds this change, and the log stays at its position.
      const recopy = async (router: HostedRouter) => {
        await untilEqual(router, () => copyPhases(router, "shop"), [
          "shop.items following",
        ]);
        await shop.run(
          "set sql_log_bin = 0; update items set n = n + 1; set sql_log_bin = 1",
        );
        await said(router, "recopy", "shop");
        await untilEqualRows(router);
      };
      await shop.run(
        "create table items (id int primary key, n int); insert into items values (1, 0), (2, 0)",
      );
      {
        await using router = await HostedRouter.start(released);
        const mysql = { url: shop.url, tables: ["items"], existing_rows: true };
        await router.apply(JSON.stringify(chain("shop", {
          read: { connector: { mysql } },
          out: { connector: target.connector },
        })));
        await recopy(router);
        await recopy(router);
      }
      assertMatch(await target.server.ask("GET", "*items/_mapping"), /raise/);
      await using router = await HostedRouter.start(present);
      await recopy(router);
      await shop.run(
        "update items set n = 9 where id = 1; delete from items where id = 2",
      );
      await untilEqualRows(router);
    }),
);
