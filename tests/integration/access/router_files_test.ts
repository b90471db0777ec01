/** Goal: no pipeline reads or writes the state, tokens or keys of a router. Method: the owner tries each way, with all grants. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { existsSync, globSync, symlinkSync, writeFileSync } from "node:fs";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { routerFileTest } from "../../../lib/connectors/shared/files/granted_path.ts";
import { readSource } from "../../../lib/pack/package_files.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const log = { connector: "log" }, source = { source: "events" };
const reason = /a router's state, tokens or keys/;

Deno.test("no pipeline uses the files of a router, and the user's files beside them work", (t) =>
  inFolder(async (given) => {
    const folder = Deno.realPathSync(given), data = `${folder}/data`;
    writeFileSync(`${folder}/tokens`, "");
    writeFileSync(`${folder}/node`, "token-of-the-node");
    await using router = await HostedRouter.start({
      cwd: folder,
      args: [
        ...["--tokens-file", "tokens", "--tokens", "optional"],
        ...["--node-token-file", "node"],
      ],
    });
    await router.ctl("backup", "create", "b");
    await using admin = await AdminClient.connect(router.url);
    let count = 0;
    const apply = (...parts: object[]) =>
      admin.apply(chainOf(`p${++count}`, parts));

    await t.step("each file of the router and of the manual is known", () => {
      const table = /## The data directory.*?###/s.exec(
        readSource("docs/reference/operations.md"),
      )![0];
      const listed = table.match(/^\| `.*?\|/gm)!.join().match(/[\w*.-]+/g)!
        .map((name) => `${data}/${name.replace("*", "letters")}`);
      const all = [...globSync(`${data}/**/*`), ...listed];
      assertEquals(all.filter((path) => !routerFileTest({})(path)), []);
    });

    await t.step(
      "apply refuses each connector, reference and link",
      async () => {
        symlinkSync("data/raft.kv", `${folder}/link`);
        symlinkSync("data/backups", `${folder}/linked`);
        const code = "export default (r) => r";
        for (
          const path of [
            ...["data/raft.kv", "data/../data/letters.kv", "data/owner.token"],
            ...["tokens", "node", "link", "linked/new"],
          ]
        ) {
          const secrets = { secret: `\${file:${path}}` };
          for (
            const parts of [
              [on("file", { path, format: "text" }), log],
              [source, on("file", { path, format: "jsonl" })],
              [source, on("sqlite", { path, table: "t" })],
              [source, { function: { code, secrets } }, log],
            ]
          ) {
            const said = await apply(...parts).catch(({ message }) => message);
            assertMatch(said, reason, `${JSON.stringify(parts)}: ${said}`);
          }
        }
      },
    );

    await t.step("a pattern leaves them out", async () => {
      writeFileSync(`${data}/copy.txt`, "mine\n");
      const out = `${folder}/out/read.txt`;
      await apply(
        on("file", {
          path: "data/**/*",
          format: "text",
          when_done: { delete: true },
        }),
        on("file", { path: out, format: "text" }),
      );
      await until(() => !existsSync(`${data}/copy.txt`));
      assertEquals(Deno.readTextFileSync(out), "mine\n");
      assert(existsSync(`${data}/raft.mark`));
      await router.process.line("Files read to their end");
      assertEquals(router.process.lines.filter((it) => reason.test(it)), []);
      await admin.deletePipeline(`p${count}`, true);
    });

    await t.step("a record cannot name them", async () => {
      await apply(source, {
        ...on("file", { path: "data/{{json.name}}", format: "jsonl" }),
        on_error: "dead_letter",
      });
      await using events = await SourceClient.connect(router.url, "events");
      for (const name of ["orders.jsonl", "recover.order"]) {
        events.push([{ json: { name } }]).catch(() => {});
      }
      await until(() => existsSync(`${data}/orders.jsonl`));
      await until(async () =>
        reason.test(
          (await router.ctl("problems")).stdout +
            (await router.ctl("letters", "list", "-o", "json")).stdout,
        )
      );
      assert(!existsSync(`${data}/recover.order`));
    });
  }));
