/**
 * The router is killed when ClickHouse has stored a span and has not answered, while lines of a pod
 * wait. The SDK sends the span again, and the table must show each record once.
 */
import { assert, assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { freePort } from "../../../fixtures/process/free_ports.ts";
import { until } from "../../../fixtures/time/until.ts";
import { sdkExport } from "../../otlp/peers.ts";
import {
  pythonMissing,
  PythonServer,
} from "../../../fixtures/servers/python_server.ts";

/** The runtime has cut each line in two. */
function lines(from: number, to: number): string {
  return Array.from({ length: to - from }, (_, i) => {
    const time = `2026-01-01T00:00:00.${`${from + i}`.padStart(9, "0")}Z`;
    return `${time} stdout P line \n${time} stdout F ${from + i}\n`;
  }).join("");
}

export const checks: RecipeChecks = {
  "From pod logs and OTLP to ClickHouse": {
    missing: pythonMissing,
    async check(recipe) {
      await using server = new PythonServer("clickhouse_server.py");
      await server.restart();
      const sql = async (body: string) =>
        (await (await fetch(server.url, { method: "POST", body })).text())
          .trim();
      const count = async (condition: string) =>
        Number(await sql(`select count() from events where ${condition}`));
      const page = Deno.readTextFileSync(
        new URL("../../../../docs/tasks/recipes.md", import.meta.url),
      );
      assertEquals(await sql(/^create table events [^;]*/m.exec(page)![0]), "");
      // Merges would hide the repeats that this test wants to see.
      await sql("system stop merges events");

      const killed = Promise.withResolvers<void>();
      await using proxy = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen: () => {} },
        async (request) => {
          const { search } = new URL(request.url), body = await request.text();
          const answer = await fetch(server.url + search, {
            method: "POST",
            body,
          });
          const text = await answer.text();
          if (body.includes("otlp.span")) await killed.promise;
          return new Response(text, { status: answer.status });
        },
      );
      using _answers = { [Symbol.dispose]: killed.resolve };
      const port = freePort(), file = "pods/shop_web-1_0a1b/app/0.log";
      const append = (text: string) =>
        Deno.writeTextFileSync(`${recipe.folder}/${file}`, text, {
          append: true,
        });
      recipe.write(file, lines(0, 1_000));
      recipe.replace("/var/log/pods", `${recipe.folder}/pods`);
      recipe.replace("0.0.0.0:4318", `127.0.0.1:${port}`);
      recipe.replace(
        "https://clickhouse.example.com",
        `http://127.0.0.1:${proxy.addr.port}`,
      );
      await recipe.run();
      await until(async () => await count("pod = 'web-1'") >= 1_000);

      const exported = sdkExport(`proto_http=${port}`);
      await until(async () => await count("type = 'otlp.span'") > 0);
      append(lines(1_000, 2_000));
      await recipe.crash();
      killed.resolve();
      append(lines(2_000, 3_000));
      await recipe.shell("conveyor serve events.yaml &");
      await exported;
      await until(async () => await count("data like '%line 2999%'") > 0);

      assert(await count("type = 'otlp.span'") > 1, "the span came again");
      assertEquals(
        await sql(/^select time, JSON[^;]*/m.exec(page)![0]),
        Array.from(
          { length: 3_000 },
          (_, n) => `2026-01-01 00:00:00.${`${n}`.padStart(9, "0")}\tline ${n}`,
        ).join("\n"),
      );
      assertEquals(
        await sql(
          `select type, JSONExtractString(data, 'name') as name, JSONExtractRaw(data, 'value')
          from events final where service = 'proto_http' order by type, name format CSV`,
        ),
        `"otlp.data_point","delay",""
"otlp.data_point","orders","9007199254740993"
"otlp.data_point","queue","0.5"
"otlp.data_point","size",""
"otlp.log_record","",""
"otlp.span","pay",""`,
      );
      assertEquals(
        await sql(
          "select time, JSONExtractString(data, 'body') from events final where type = 'otlp.log_record'",
        ),
        "2026-01-01 00:00:00.123456789\tpaid",
      );
      const letters = await recipe.shell("conveyor letters list");
      assert(!/ events +\w/.test(letters), letters);
      await recipe.shell("kill $!; wait $! || true");
    },
  },
};
