/** This version replaces the documents to which release 7948727 has given versions, also from lower sequence numbers. */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain, push } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import {
  OpenSearch,
  openSearchMissing,
} from "../fixtures/servers/opensearch.ts";

testOrSkip(
  openSearchMissing ?? await releaseMissing("7948727"),
  "the documents of release 7948727 are replaced",
  () =>
    withVersions("7948727", async ({ released, present }) => {
      await using server = await OpenSearch.start();
      const out = {
        connector: {
          elasticsearch: { url: server.url, index: "stock", id: "json.id" },
        },
      };
      const pipeline = chain("stock", {
        in: { source: "shop" },
        other: { source: "store" },
        out,
      });
      {
        await using router = await HostedRouter.start(released);
        await router.apply(
          JSON.stringify({ ...pipeline, edges: ["in -> out", "other -> out"] }),
        );
        await push(router, "shop", 70, { id: 1, n: 0 }, { id: 2, n: 0 });
      }
      assertEquals(
        JSON.parse(await server.ask("GET", "stock/_doc/2"))._version,
        71,
      );
      await using router = await HostedRouter.start(present);
      await push(router, "shop", 72, { id: 1, n: 1 });
      await push(router, "store", 1, { id: 2, n: 2 });
      assertEquals(await server.documents("stock"), [
        '{"id":1,"n":1}',
        '{"id":2,"n":2}',
      ]);
    }),
);
