/** A program that has the package from a server, as from JSR, runs from Deno's cache alone. */
import { assertEquals } from "@std/assert";
import manifest from "../../../deno.json" with { type: "json" };
import { checkout } from "../../../lib/pack/package_files.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "a cached program runs a function between a file and PostgreSQL, without the package's server",
  () =>
    inFolder(async (folder) => {
      await using server = await PostgresServer.start();
      const registry = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen: () => {} },
        async ({ url }) =>
          new Response(await Deno.readFile(checkout + new URL(url).pathname)),
      );
      const host = `127.0.0.1:${registry.addr.port}`;
      const shell = new Shell(folder, { DENO_DIR: `${folder}/cache` });
      const postgres = { url: server.url, table: "orders", create: true };
      const pipeline = {
        id: "load",
        stages: [
          { id: "in", connector: { file: { path: "in.jsonl" } } },
          {
            id: "twice",
            function: "export default (r) => ({ json: { n: 2 * r.json.n } })",
          },
          { id: "out", connector: { postgres } },
        ],
        edges: ["in -> twice -> out"],
      };
      const files = {
        "deno.json": JSON.stringify({
          imports: manifest.imports,
          links: manifest.links.map((link) => `file://${checkout}/${link}`),
          unstable: manifest.unstable,
          nodeModulesDir: "none",
        }),
        "deno.lock": Deno.readTextFileSync(`${checkout}/deno.lock`),
        "in.jsonl": '{"n":1}\n{"n":2}\n',
        "main.ts": `import { runOnce } from "http://${host}/mod.ts";
          console.log((await runOnce(${JSON.stringify(pipeline)})).error);`,
      };
      for (const [name, text] of Object.entries(files)) {
        Deno.writeTextFileSync(`${folder}/${name}`, text);
      }
      // No test reaches npm's registry, so the new cache shares the packages of the old one.
      const { npmCache } = JSON.parse(
        await new Shell(checkout).output("deno info --json"),
      );
      try {
        await shell.output(
          `mkdir cache; ln -s ${npmCache} cache/npm; deno cache --quiet --allow-import=${host} main.ts`,
        );
      } finally {
        await registry.shutdown();
      }
      assertEquals(
        await shell.output(
          `deno run --cached-only --allow-import=${host} --allow-net=127.0.0.1 -RWES --allow-run main.ts`,
        ),
        "undefined\n",
      );
      const rows = await server.sql`select n::int from orders order by n`;
      assertEquals(rows.map(({ n }) => n), [2, 4]);
    }),
);
