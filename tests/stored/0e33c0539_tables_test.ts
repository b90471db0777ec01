/**
 * Goal: the sinks that release 0e33c0539 has stored with options that a file may no longer have run on, and count
 * nothing twice. Method: the release stores a pipeline, and this version starts on its data directory.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain, file } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { on } from "../fixtures/routers/chains.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";

const release = "0e33c0539";

testOrSkip(
  await releaseMissing(release),
  "stored sinks of tables",
  (t) =>
    withVersions(release, async ({ folder, released, present }) => {
      using db = new DatabaseSync(`${folder}/shop.db`, { timeout: 60_000 });
      const write = (name: string, line: object, append = true) =>
        Deno.writeTextFileSync(
          `${folder}/${name}.jsonl`,
          `${JSON.stringify(line)}\n`,
          { append },
        );
      const load = (id: string, sink: object) =>
        chain(id, {
          in: file({ path: `${folder}/${id}.jsonl`, follow: true }),
          out: on("sqlite", { path: `${folder}/shop.db`, table: id, ...sink }),
        });
      const sales = (id?: string) =>
        load("sales", {
          create: true,
          aggregate: { values: { n: "count" }, id },
        });
      const has = (router: HostedRouter, query: string, wanted: unknown) =>
        untilEqual(
          router,
          () => Promise.try(() => db.prepare(query).get()?.n).catch(String),
          wanted,
        );
      const hasTotal = (router: HostedRouter, n: number) =>
        has(router, "select n from sales", n);
      db.exec("create table narrow (n int); create table wide (n int)");
      for (const name of ["sales", "narrow", "wide"]) write(name, { n: 1 });
      {
        await using old = await HostedRouter.start(released);
        const pipelines = [
          sales(),
          load("narrow", { unknown_fields: "warn" }),
          load("wide", { unknown_fields: "warn", create: true }),
        ];
        await old.apply(
          pipelines.map((it) => JSON.stringify(it)).join("\n---\n"),
        );
        await hasTotal(old, 1);
        write(
          "sales",
          { n: 2, note: "this file was overwritten before" },
          false,
        );
        await hasTotal(old, 2);
        await said(old, "disable", "sales", "--drain");
        await said(old, "enable", "sales");
      }
      await using router = await HostedRouter.start(present);

      await t.step(
        "unknown_fields: warn ignores a field, or adds it with create",
        async () => {
          for (const name of ["narrow", "wide"]) write(name, { n: 2, more: 7 });
          await has(router, "select max(n) as n from narrow", 2);
          await has(router, "select max(more) as n from wide", 7);
        },
      );

      await t.step(
        "totals without id go on, and refuse a reset that renews their keys",
        async () => {
          write("sales", { n: 3 });
          await hasTotal(router, 3);
          const { stderr } = await router.ctl(
            "offsets",
            "reset",
            "sales/in",
            "--to=earliest",
            "--yes",
          );
          assertMatch(stderr, /overwritten.*"out" would count them twice/);
        },
      );

      await t.step(
        "they wait at an overwritten file, until they get an id",
        async () => {
          write("sales", { n: 4 }, false);
          await untilEqual(
            router,
            () =>
              router.process.lines.some((line) =>
                line.includes("could count its events twice")
              ),
            true,
          );
          assertEquals(db.prepare("select n from sales").get()!.n, 3);
          await router.apply(JSON.stringify(sales("idempotency_key")));
          await hasTotal(router, 4);
        },
      );
    }),
);
