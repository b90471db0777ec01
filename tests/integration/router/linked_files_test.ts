/** Deno opens no SQLite file behind a link, and systemd makes the data directory one. */
import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { hasFatalDamage } from "../../../lib/core/cluster/store/fatal_damage.ts";
import { Shop } from "../disk/shop.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import { linksMissing } from "../../fixtures/process/system_lacks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";

function link(folder: string, name: string): void {
  Deno.mkdirSync(`${folder}/private/${name}`, { recursive: true });
  Deno.symlinkSync(`private/${name}`, `${folder}/${name}`);
}

/** Overwrites the page of a table that Deno KV reads by itself. */
function damageQueue(path: string): void {
  using database = new DatabaseSync(Deno.realPathSync(path), {
    readOnly: true,
  });
  const { at } = database.prepare(
    "select (rootpage - 1) * page_size as at from sqlite_schema, pragma_page_size where name = 'queue'",
  ).get()!;
  Deno.writeFileSync(path, Deno.readFileSync(path).fill(0xff, at, at + 100));
}

testOrSkip(
  linksMissing,
  "a buffer in a linked data directory keeps its records through a kill",
  () =>
    inFolder(async (cwd) => {
      link(cwd, "data");
      await using shop = new Shop();
      await using router = await HostedRouter.start({ cwd });
      await router.apply(shop.file());
      await shop.push(router.url, 50);
      await router.restart("SIGKILL");
      await shop.start();
      await shop.delivered();
    }),
);

for (const file of ["raft.kv", "letters.kv"]) {
  testOrSkip(
    linksMissing,
    `a damaged ${file} is found behind a link`,
    () =>
      inFolder(async (cwd) => {
        link(cwd, "data");
        await using router = await HostedRouter.start({ cwd });
        router.process.signal("SIGTERM");
        await router.process.ended();
        damageQueue(`${cwd}/data/${file}`);
        const flags = ["--listen-addr=127.0.0.1:0", "--http-addr=off"];
        const { code, stderr } = await runServer(flags, {
          deno: onLoopback,
          cwd,
        });
        assertMatch(stderr, /\.kv cannot be opened: it is damaged/);
        assertEquals(code, 78);
      }),
  );
}

Deno.test("a file that cannot be opened does not count as undamaged, but a missing and an empty one do", () =>
  inFolder((folder) => {
    assertEquals(hasFatalDamage(`${folder}/missing.kv`), false);
    Deno.writeTextFileSync(`${folder}/empty.kv`, "");
    assertEquals(hasFatalDamage(`${folder}/empty.kv`), false);
    assertThrows(() => hasFatalDamage(folder));
  }));

testOrSkip(
  linksMissing,
  "the connector writes, replaces and reads in a linked folder, and through a link to its file",
  async () => {
    using folder = new OnceFolder();
    link(folder.path, "tables");
    Deno.symlinkSync("tables/shop.db", `${folder.path}/alias.db`);
    folder.write("orders.jsonl", '{"id":1}\n');
    for (
      const line of [
        "copy orders.jsonl tables/shop.db",
        "copy orders.jsonl alias.db --replace",
        "copy alias.db back.jsonl --table orders",
      ]
    ) {
      const { code, stderr } = await folder.run(line);
      assertEquals(code, 0, stderr);
    }
    assertEquals(folder.lines("back.jsonl"), ['{"id":1}']);
    assertEquals(folder.names("private/tables"), ["shop.db"]);
  },
);
