/** The function `copy`: what arrives, its errors, and what it leaves alone in the calling program. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { log } from "../../../lib/base/log.ts";
import { letterFileName } from "../../../lib/cli/commands/dead_letters/letter_file.ts";
import { checkout } from "../../../lib/pack/package_files.ts";
import {
  configureLog,
  ConveyorError,
  copy,
  CopyError,
  type CopyOptions,
} from "../../../mod.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";

function rowsOf(path: string, table: string): unknown[] {
  const database = new DatabaseSync(path);
  const rows = database.prepare(`select * from ${table} order by 1`).all();
  database.close();
  return rows.map(Object.values);
}

Deno.test("copy() loads a table, changes it only if asked, and its advice names options", () =>
  inFolder(async (folder) => {
    const from = `${folder}/in.csv`, to = `${folder}/shop.db`;
    Deno.writeTextFileSync(from, "title\nid;zip\n1;10115\n");
    const options = { table: "t", skipLines: 1, types: { zip: "text" } };
    const { read, written, columns } = await copy(from, to, options);
    assertEquals([read, written], [1, 1]);
    assertEquals(columns!.map(({ column }) => column), ["id", "zip"]);
    Deno.writeTextFileSync(from, "title\nid;zip\n1;20095\n2;80331\n");
    const { message } = await assertRejects(
      () => copy(from, to, options),
      ConveyorError,
    );
    assert(message.endsWith('Add "replace", "append" or "key"'), message);
    assertEquals(rowsOf(to, "t"), [[1, "10115"]]);
    await copy(from, to, { ...options, key: "id" });
    assertEquals(rowsOf(to, "t"), [[1, "20095"], [2, "80331"]]);
    await copy(to, `${folder}/out/`, { tables: "*", format: "csv" });
    assertEquals(
      Deno.readTextFileSync(`${folder}/out/t.csv`).trim().split(/\s+/),
      ["id,zip", "1,20095", "2,80331"],
    );
  }));

Deno.test("copy() refuses wrong arguments by their names", async () => {
  const removing = { append: true, read: { when_done: { delete: true } } };
  const cases: readonly [string, string, unknown, string][] = [
    ["a.csv", "b.csv", { key: "id" }, '"key": "to" is no database'],
    [
      "a.db",
      "b.csv",
      {},
      '"from": a database needs "table", "tables" or "query"',
    ],
    ["a.csv", "a.db", { replace: true, append: true }, 'with "append"'],
    ["a.csv", "a.db", { skip_lines: 1 }, 'did you mean "skipLines"?'],
    ["a.csv", "a.db", { replace: "no" }, "must be true or false"],
    ["a.csv", "a.db", { key: [] }, '"key": must be a name'],
    ["a.csv", "a.db", { headers: new Headers() }, "a plain object"],
    ["a.csv", "a.db", { connections: 99 }, "from 1 to 16, found 99"],
    ["a.csv", "a.db", { write: { nope: 1 } }, '"to": nope'],
    ["a.csv", "a.db", { signal: AbortSignal.abort() }, "has aborted"],
    ["a.csv", "a.db", { replace: true, replay: "x" }, 'without "replay"'],
    ["a.csv", "a.db", "secret", "plain object, found a string"],
    ["a.csv", "a.db", removing, 'Use runOnce with "dataDir"'],
    ["a.csv", "-", {}, "prints nothing"],
    ["", "a.db", {}, '"from": must be a non-empty string'],
  ];
  for (const [from, to, options, text] of cases) {
    const { message } = await assertRejects(
      () => copy(from, to, options as CopyOptions),
      ConveyorError,
      text,
    );
    assert(!/--[a-z]|FROM|TO/.test(message), message);
  }
});

Deno.test("two calls at once keep their own secrets and warnings, and leave the environment and the log alone", () =>
  inFolder(async (folder) => {
    const before = Deno.env.toObject(), both = Promise.withResolvers<void>();
    const tokens = new Set<string>(), lines: string[] = [];
    let during;
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async ({ headers }) => {
        const name = headers.get("authorization")!.slice("Bearer ".length, -6);
        if (tokens.add(name).size === 2) both.resolve();
        await both.promise;
        during = Deno.env.toObject();
        return new Response(`id,${name}\n1,3\n2,n/a\n3,4\n`);
      },
    );
    configureLog({ write: (line) => void lines.push(line) });
    try {
      const results = Promise.all(
        ["left", "right"].map((name) =>
          copy(
            `http://127.0.0.1:${server.addr.port}/a.csv`,
            `${folder}/${name}.db`,
            {
              headers: { Authorization: `Bearer ${name}S3cr3t` },
            },
          )
        ),
      );
      await Promise.race([both.promise, results]);
      log.warn("Of the program");
      const told = (await results).map((
        { warnings, notes },
      ) => [...new Set(`${warnings} ${notes}`.match(/left|right|program/g))]);
      assertEquals(told, [["left"], ["right"]]);
    } finally {
      configureLog();
    }
    assertEquals(lines.map((line) => line.endsWith("Of the program")), [true]);
    assertEquals(during, before);
    assertEquals(rowsOf(`${folder}/left.db`, "a"), [[1, 3], [2, null], [3, 4]]);
  }));

Deno.test("copy() rejects with the counts when its signal stops it", () =>
  inFolder(async (folder) => {
    const stop = new AbortController();
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => (stop.abort(), new Response("id\n1\n")),
    );
    const { result } = await assertRejects(
      () =>
        copy(`http://127.0.0.1:${server.addr.port}/a.csv`, `${folder}/a.db`, {
          signal: stop.signal,
        }),
      CopyError,
      "Stopped by a signal",
    );
    assertEquals([result.finished, result.written], [false, 0]);
  }));

Deno.test("copy() rejects with the error that a callback throws", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/a.csv`, "id\n1\n1\n");
    for (const name of ["onWarning", "onProgress"]) {
      const error = new Error(name);
      const options = {
        key: "id",
        [name]() {
          throw error;
        },
      };
      const call = () => copy(`${folder}/a.csv`, `${folder}/a.db`, options);
      assert(await assertRejects(call) === error);
    }
  }));

Deno.test("files of refused rows that are named at once have different names", () => {
  const names = Array.from({ length: 9 }, () => letterFileName("copy"));
  assertEquals(new Set(names).size, 9);
});

Deno.test("copy() names waitMs if a server stays away, and no password", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/a.csv`, "id\n1\n");
    const to = `postgres://ada:hunter2@127.0.0.1:${freePort()}/shop`;
    const { message, result } = await assertRejects(
      () => copy(`${folder}/a.csv`, to, { waitMs: 100 }),
      CopyError,
      "(waitMs)",
    );
    assert(!JSON.stringify([message, result]).includes("hunter2"));
  }));

Deno.test("copy() prints nothing, rejects for a refused row, and the advised replay loads it", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/in.jsonl`, '{"id":1}\n{"id":2\n');
    Deno.writeTextFileSync(
      `${folder}/main.ts`,
      `import { copy } from "@conveyor/grpc";
      const run = (options) => copy("in.jsonl", "shop.db", { table: "t", ...options });
      const first = await run({}).catch((error) => error);
      const { message, result } = await run({ append: true }).catch((error) => error);
      const replay = result.refused_file;
      Deno.writeTextFileSync(replay, Deno.readTextFileSync(replay).replace('\\\\":2"', '\\\\":2}"'));
      const { written } = await run({ replay });
      console.log(first.message.split(". ").at(-1), first.result.written, result.written, written,
        message.endsWith('replay: "' + replay + '"'));`,
    );
    assertEquals(
      await new Shell(folder).run(
        `deno run --config ${checkout}/deno.json --allow-read --allow-write --allow-env main.ts`,
      ),
      {
        code: 0,
        stdout: 'With "append", the other rows are added anyway 0 1 1 true\n',
        stderr: "",
      },
    );
    assertEquals(rowsOf(`${folder}/shop.db`, "t"), [[1], [2]]);
  }));

Deno.test("the command sends a copy that removes files to once, which runs it", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/a.csv`, "id\n1\n");
    const conveyor = `deno run -A ${checkout}/clients/ctl/conveyor.ts`;
    const command =
      `${conveyor} copy a.csv a.db --append --read 'when_done: { delete: true, after: 0s }'`;
    const shell = new Shell(folder), { stderr } = await shell.run(command);
    assert(stderr.includes("--print to once, with --data-dir"), stderr);
    await shell.output(
      `${command} --print > a.yaml && ${conveyor} once a.yaml --data-dir state`,
    );
    assertEquals(rowsOf(`${folder}/a.db`, "a"), [[1]]);
  }));
