/** What is special to a mirror in OpenSearch. The first steps make their own records, and the last ones run a pipeline. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { elasticsearchSink } from "../../../lib/connectors/elasticsearch/definition.ts";
import { driver as elasticsearchMirror } from "../../../lib/connectors/elasticsearch/mirror/store.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { openSearchMissing } from "../../fixtures/servers/opensearch.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { Changes, unchanged } from "./changes.ts";
import { migrationSteps } from "./store_migrations.ts";
import {
  assertNoticesSwap,
  pipelineSteps,
  stop,
  trialOf,
} from "./store_steps.ts";
import { openSearchTarget } from "./stores.ts";

testOrSkip(
  openSearchMissing ?? postgresMissing,
  "opensearch mirror",
  async (t) => {
    await using target = await openSearchTarget();
    const trial = await trialOf(elasticsearchSink, target), { server } = target;
    const { open, rows } = trial;

    await t.step("a refused move keeps the old key's values", async () => {
      const c = new Changes("refused");
      await server.ask("PUT", "public.refused", {
        mappings: { properties: { email: { type: "ip" } } },
      });
      await using sink = await open("refused");
      await sink.write([...c.start(), c.put({ id: 1, big: "kept" })]);
      const records = [
        c.put({ id: 2, email: "a" }, { before: { id: 1 }, unchanged }),
      ];
      assertMatch(
        await stop(sink.write(records)),
        /"public.refused" with the key {"id":2}.*not an IP/,
      );
      await server.ask("PUT", "public.refused/_mapping", {
        properties: { email: { type: "ip", ignore_malformed: true } },
      });
      await sink.write(records);
      assertEquals(await rows("refused"), ["2,a,kept"]);
    });

    await t.step(
      "a delete holds after the server has forgotten it",
      async () => {
        const c = new Changes("forgets");
        await server.ask("PUT", "public.forgets", {
          settings: { gc_deletes: "0s" },
        });
        await using sink = await open("forgets");
        const old = [...c.start(), c.put({ id: 1 })];
        await sink.write(old);
        await sink.write([c.remove(1)]);
        await server.restart();
        await using other = await open("forgets");
        await other.write(old);
        assertEquals(await rows("forgets"), []);
      },
    );

    await t.step("applies the rest of a repeat in two tables", async () => {
      const a = new Changes("early"), b = new Changes("late");
      await using sink = await open("lanes");
      await sink.write([...a.start(), ...b.start()]);
      const put = a.put({ id: 1 }), removal = a.remove(1);
      b.skipTo(a);
      // The table of the last record ends first, because the other one has a notice.
      const later = [b.put({ id: 2, big: "x" }), b.announce(), b.move(2, 3)];
      await sink.write([put, removal, ...later, put]);
      const log = await server.ask("POST", "conveyor-mirrors/_refresh")
        .then(() =>
          server.ask("GET", "conveyor-mirrors/_search?q=mirror:lanes")
        );
      assertStringIncludes(log, `"${put.metadata!["conveyor.position"]}"`);
      await sink.write([removal, ...later]);
      assertEquals(await rows("early", ["id"]), []);
      assertEquals(await rows("late", ["id", "big"]), ["3,x"]);
    });

    await t.step("goes on after its index was deleted under it", async () => {
      const c = new Changes("deleted");
      await using sink = await open("deleted");
      await sink.write([...c.start(), c.copied({ id: 1 }), c.end()]);
      await server.ask("DELETE", "public.deleted");
      // The server creates an index for this write.
      await sink.write([c.copied({ id: 2 })]);
      assertMatch(
        await stop(sink.write([c.announce({ hasCopy: true })])),
        /is missing.*Run: conveyor recopy/,
      );
      await sink.write([...c.start(), c.copied({ id: 1 }), c.end()]);
      assertEquals(await rows("deleted", ["id"]), ["1"]);
    });

    await t.step(
      "warns of a busy index that was swapped",
      () =>
        assertNoticesSwap(trial.openFor, async () => {
          await server.ask("PUT", "public.swapped/_block/write");
          await server.ask("POST", "public.swapped/_clone/twin", {
            settings: { "index.blocks.write": null },
          });
          await server.ask("POST", "_aliases", {
            actions: [
              { remove_index: { index: "public.swapped" } },
              { add: { index: "twin", alias: "public.swapped" } },
            ],
          });
        }),
    );

    await migrationSteps(t, elasticsearchSink, target);
    await pipelineSteps(t, target);
    await t.step(
      "numbers, times and a changed type can be searched",
      async () => {
        const count = async (query: object) =>
          JSON.parse(await server.ask("POST", "public.it*/_count", { query }))
            .count;
        assertEquals(await count({ range: { at: { gt: "2000-01-01" } } }), 190);
        assertEquals(
          await count({ range: { "%5Fid": { lt: "2026-01-03" } } }),
          2,
        );
        assertEquals(await count({ match: { n: "7x" } }), 1);
      },
    );
  },
);

testOrSkip(
  openSearchMissing,
  "a late write takes no row from the next copy of an idle source",
  async () => {
    await using target = await openSearchTarget();
    const { open, rows } = await trialOf(elasticsearchSink, target);
    const { server } = target, c = new Changes("idle");
    await using sink = await open("idle");
    c.goIdle();
    await sink.write([
      ...c.start(),
      c.copied({ id: 1 }),
      c.copied({ id: 2 }),
      c.end(),
    ]);
    const path = "public.idle/_doc/1";
    const old = await server.ask("GET", path);
    const [, version] = /"_version":(\d+)/.exec(old)!;
    await sink.write([...c.start(), c.copied({ id: 1, email: "new" })]);
    const answer = await server.ask(
      "PUT",
      `${path}?version=${version}&version_type=external_gte`,
      JSON.parse(old)._source,
    ).catch(String);
    await sink.write([c.end()]);
    assertEquals(await rows("idle", ["id", "email"]), ["1,new"]);
    assertStringIncludes(answer, "version_conflict");
  },
);

Deno.test("elasticsearch mirror warns of a write that the server may run late", async () => {
  const answer = Promise.withResolvers<Response>(), stage = stageOf();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => answer.promise,
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  await using sink = await openSink(
    elasticsearchMirror,
    optionsOf(elasticsearchSink, { url, mirror: true }),
    stage,
  );
  const reason = await stop(sink.write(new Changes("late").start(), 20));
  answer.resolve(new Response());
  assertMatch(reason, /did not answer/);
  assertMatch(stage.logged.join(), /gc_deletes.*verify --repair/);
});
