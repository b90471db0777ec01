/**
 * Goal: each stage runs on the routers that can run it, and dedupe keys follow their records.
 * Method: three routers, each with a working folder of its own, which stands for its machine.
 */
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { ctl } from "../../fixtures/process/ctl.ts";
import { by, Machines } from "../../fixtures/routers/machines.ts";
import { until } from "../../fixtures/time/until.ts";

function append(path: string, ids: readonly number[]): void {
  const text = ids.map((id) => `{"id":${id}}\n`).join("");
  Deno.writeTextFileSync(path, text, { append: true });
}

function linesIn(path: string): string[] {
  return existsSync(path)
    ? Deno.readTextFileSync(path).split("\n").slice(0, -1)
    : [];
}

function idsIn(path: string): string {
  return linesIn(path).map((line) => JSON.parse(line).id).join(" ");
}

function query(path: string, sql: string): string {
  try {
    using database = new DatabaseSync(path, { readOnly: true });
    return database.prepare(sql).all().flatMap(Object.values).join(" ");
  } catch (error) {
    return `${error}`;
  }
}

async function lackingSecret(machines: Machines): Promise<void> {
  const out = `${machines.shared}/secret.jsonl`;
  for (const id of [1, 2]) Deno.writeTextFileSync(machines.at(id, "path"), out);
  const store = by("file", { path: "${file:path}" });
  const names = Array.from("abcdefgh");
  for (const name of names) {
    const read = by("generate", { count: 1 });
    assertMatch(
      await machines.apply(name, { read, store }, 3),
      /cannot run on router 3: Cannot read \$\{file:path\}/,
    );
  }
  await until(() => linesIn(out).length === names.length);
  assertEquals(await machines.pulls(3), 0);
  await until(async () => await machines.excluded("a") === "store@3");
  const { stdout } = await ctl([
    "status",
    "a",
    "--router",
    machines.cluster.urls[0]!,
  ]);
  assertMatch(
    stdout,
    /store .* router 3 cannot run it: Cannot read \$\{file:path\}/,
  );

  await machines.apply("pushed", { read: { source: "shop" }, store });
  await machines.push(3, "shop", [7]);
  assertEquals(linesIn(out).at(-1), '{"id":7}');

  Deno.writeTextFileSync(machines.at(3, "path"), out);
  await until(async () => await machines.pulls(3) > 0);
  await until(async () => await machines.excluded("a") === "");
  await assertRejects(
    () =>
      machines.apply("none", {
        read: { source: "s" },
        store: by("file", { path: "${env:NOWHERE}" }),
      }),
    Error,
    "cannot work: Cannot read ${env:NOWHERE}",
  );
}

async function localFiles(machines: Machines): Promise<void> {
  append(machines.at(2, "in.jsonl"), [1, 2]);
  assertMatch(
    await machines.apply("tables", {
      read: by("file", { path: "*.jsonl", follow: true }),
      store: by("sqlite", {
        path: "shop.db",
        table: "t_{{json.id}}",
        create: true,
      }),
    }),
    /^Stage "read": The routers do not share the folder ".", so the stage runs only on router 2\..*\nStage "store": .* only on router 2\./s,
  );
  const both = "select id from t_1 union all select id from t_2";
  await until(() => query(machines.at(2, "shop.db"), both) === "1 2");

  // No router has both stages.
  await machines.apply("lake", {
    read: by("sqlite", { path: "shop.db", query: both }),
    store: by("file", { folder: "lake", format: "parquet" }, [3]),
  });
  const lake = machines.at(3, "lake");
  await until(() =>
    existsSync(lake) &&
    [...Deno.readDirSync(lake)].some(({ name }) =>
      /^[^.].*\.parquet$/.test(name)
    )
  );
  await machines.apply("back", {
    read: by("file", { path: "lake/" }),
    store: by("file", { path: "back.json" }, [1]),
  });
  await until(() => idsIn(machines.at(1, "back.json")) === "1 2");
  const listed = (id: number) =>
    [...Deno.readDirSync(machines.at(id, ""))].map(({ name }) => name)
      .filter((name) => name !== "path").sort();
  assertEquals([listed(1), listed(3)], [["back.json"], ["lake"]]);

  await machines.apply("own", {
    read: { source: "logs" },
    store: by("file", { path: "own.json" }, [1, 2, 3]),
  });
  for (const id of [1, 3]) {
    await machines.push(id, "logs", [id]);
    assertEquals(idsIn(machines.at(id, "own.json")), `${id}`);
  }
  await using admin = await machines.admin(1);
  const warnings: string[] = [];
  for (const path of ["dead.jsonl", `${machines.shared}/dead.jsonl`]) {
    await admin.putPipeline(
      {
        id: "dead",
        stages: [{ id: "read", source: "s" }, { id: "show", ...by("log", {}) }],
        edges: ["read -> show"],
        deadLetter: {
          connector: { name: "file", options: JSON.stringify({ path }) },
        },
      },
      { onWarning: (text) => warnings.push(text) },
    );
  }
  assertMatch(
    warnings.join("\n"),
    /^.*routers 1, 2 and 3 do not share the folder "."\. Each writes its own dead letters.*$/,
  );
  await assertRejects(
    () =>
      machines.apply("far", {
        read: { source: "s" },
        store: by("log", {}, [9]),
      }),
    Error,
    "must name a member of the cluster, which has routers 1, 2 and 3, found 9",
  );
}

async function rollingRestart(machines: Machines): Promise<void> {
  const [input, out, pushed] = ["in", "out", "pushed"].map((name) =>
    `${machines.shared}/${name}.jsonl`
  ) as [string, string, string];
  const once = { dedupe: { key: ["json.id"], within: { seconds: 3600n } } };
  append(input, [0]);
  const said = await machines.apply("orders", {
    read: by("file", { path: input, follow: true }),
    once,
    store: by("file", { path: out }),
  });
  assertEquals(said, "");
  await machines.apply("hooks", {
    read: { source: "hooks" },
    once,
    store: by("file", { path: pushed }),
  });
  await machines.apply("pinned", {
    read: { source: "idle" },
    store: by("file", { path: "pinned.json" }),
  });
  await machines.push(1, "hooks", [0]);
  // Each router fills its own room.
  const full = `${machines.shared}/full.jsonl`;
  await machines.apply("full", {
    read: { source: "full" },
    once: { dedupe: { ...once.dedupe, maxKeys: 2 } },
    store: by("file", { path: full }),
  });
  for (const id of [1, 2, 3]) await machines.push(id, "full", [id, 10 * id]);
  const ids = [0];
  const sendAllAndOne = async (to: number): Promise<void> => {
    ids.push(ids.length);
    append(input, ids);
    await machines.push(to, "hooks", ids);
    await until(() => idsIn(out).endsWith(` ${ids.at(-1)}`));
    assertEquals([idsIn(out), idsIn(pushed)], [ids.join(" "), ids.join(" ")]);
  };
  await until(() => idsIn(out) === "0");
  for (const node of machines.cluster.nodes) {
    const next = node.id % 3 + 1;
    assertEquals(await node.stop(), 0);
    await sendAllAndOne(next);
    if (node.id === 1) {
      await using admin = await machines.admin(next);
      const { status } = (await admin.getPipeline("pinned"))!;
      assertEquals(
        status.stageStatuses.store!.trouble,
        "no live router runs it: its files are on router 1",
      );
    }
    node.start(machines.options(node.id));
    await node.ready();
    await sendAllAndOne(next);
  }
  await machines.push(1, "full", [1, 10, 2, 20, 3, 30]);
  assertEquals(idsIn(full), "1 10 2 20 3 30");
}

async function newRouter(machines: Machines): Promise<void> {
  const node = machines.cluster.newcomer(4);
  node.start(machines.options(4));
  await node.ready();
  await until(async () =>
    (await machines.excluded("pinned")).includes("store@4")
  );
  await until(async () => await machines.excluded("hooks") === "");
  const before = idsIn(`${machines.shared}/pushed.jsonl`);
  await machines.push(4, "hooks", [0, 1, 99]);
  assertEquals(idsIn(`${machines.shared}/pushed.jsonl`), `${before} 99`);
  assert(
    ![...Deno.readDirSync(machines.shared)].some(({ name }) =>
      name.startsWith(".conveyor")
    ),
  );
}

async function poorRouter(machines: Machines): Promise<void> {
  const root = new URL("../../../", import.meta.url);
  const { imports } = JSON.parse(
    Deno.readTextFileSync(new URL("deno.json", root)),
  );
  for (const [name, target] of Object.entries<string>(imports)) {
    if (target.startsWith(".")) imports[name] = new URL(target, root).href;
  }
  const map = machines.at(4, "imports.json");
  Deno.writeTextFileSync(
    map,
    JSON.stringify({ imports: { ...imports, ioredis: "./missing.js" } }),
  );
  const node = machines.cluster.nodes[3]!;
  await node.stop();
  node.start({ ...machines.options(4), deno: ["-A", "--import-map", map] }, [
    "--connector-dirs",
    "granted",
  ]);
  await node.ready();
  await machines.allLive();
  const read = by("generate", { count: 1 });
  const out = `${machines.shared}/granted.jsonl`;
  for (const name of "stuvwxyz") {
    assertMatch(
      await machines.apply(name, { read, store: by("file", { path: out }) }, 4),
      /cannot run on router 4: .*--connector-dirs/,
    );
  }
  await until(() => linesIn(out).length === 8);
  const store = by("redis", { url: "redis://127.0.0.1:1", stream: "s" });
  assertMatch(
    await machines.apply("cache", { read, store }),
    /cannot run on router 4: .*cannot load it: .*missing\.js/,
  );
  await until(async () => await machines.excluded("cache") === "store@4");
  const { stdout } = await machines.cluster.ctl("status", "s");
  assertMatch(stdout, /router 4 cannot run it: .*--connector-dirs/);
  assertEquals(await machines.pulls(4), 0);
}

async function disabledPipeline(machines: Machines): Promise<void> {
  const store = by("file", { path: "late.json" }, [2]);
  await machines.apply("late", { read: { source: "late" }, store });
  await machines.push(1, "late", [1]);
  const home = machines.cluster.nodes[1]!;
  await home.stop();
  const waiting = machines.push(1, "late", [2]);
  await using admin = await machines.admin(1);
  const trouble = async () =>
    (await admin.getPipeline("late"))!.status.stageStatuses.store?.trouble ??
      "";
  await until(async () => /No router runs|Cannot reach/.test(await trouble()));
  await machines.cluster.ctl("disable", "late");
  home.start(machines.options(2));
  await home.ready();
  await until(async () => (await trouble()).includes("conveyor enable late"));
  await machines.cluster.ctl("enable", "late");
  await waiting;
  assertEquals(idsIn(machines.at(2, "late.json")), "1 2");
}

async function removedRouter(machines: Machines): Promise<void> {
  const stages = (name: string, routers?: number[]) => ({
    read: { source: name },
    store: by("file", { path: `${name}.json` }, routers),
  });
  for (const name of ["kept", "lost"]) {
    await machines.apply(name, stages(name), 3);
    await machines.push(1, name, [1]);
  }
  await until(async () =>
    await machines.excluded("kept") === "store@1 store@2 store@4"
  );
  const { code, stderr } = await machines.cluster.ctl("nodes", "remove", "3");
  assertEquals(code, 0);
  assertMatch(
    stderr,
    /^Warning: no other router runs stage "store" of pipeline "kept", .* files are on router 3/,
  );
  Deno.renameSync(machines.at(3, "kept.json"), machines.at(2, "kept.json"));
  await until(async () => {
    await using admin = await machines.admin(1);
    const { status } = (await admin.getPipeline("kept"))!;
    return status.excludedRouters.some(({ nodeId, reason, isLack }) =>
      nodeId === 1n && !isLack && reason === "its files are on another router"
    ) && !status.excludedRouters.some(({ nodeId }) => nodeId === 2n);
  });
  // The record waits for a router, and does not begin a file on router 2.
  const waiting = machines.push(2, "lost", [2]);
  await until(async () => {
    await using admin = await machines.admin(2);
    const { status } = (await admin.getPipeline("lost"))!;
    return /No router runs the stage now: it has no copy/
      .test(status.stageStatuses.store!.trouble);
  });
  await machines.apply("lost", stages("lost", [1]));
  await Promise.all([waiting, machines.push(1, "kept", [2])]);
  const found = (name: string) =>
    [1, 2].map((id) => idsIn(machines.at(id, name)));
  assertEquals(
    [found("kept.json"), found("lost.json")],
    [["", "1 2"], ["2", ""]],
  );
}

Deno.test("stages run on the routers that can run them", async (t) => {
  await using machines = new Machines();
  await machines.start();
  await t.step(
    "a router that lacks a secret takes no partition and passes pushed records on, until it is mended",
    () => lackingSecret(machines),
  );
  await machines.deleteAll();
  await t.step(
    "a stage with local files runs where they are, or on the routers that it names",
    () => localFiles(machines),
  );
  await t.step(
    "records of a disabled pipeline wait for a restarted router, until the advised enable",
    () => disabledPipeline(machines),
  );
  await machines.deleteAll();
  await t.step(
    "no duplicate passes a dedupe stage in a rolling restart",
    () => rollingRestart(machines),
  );
  await t.step(
    "a router that joins gets the keys, and runs only stages whose folder it shares",
    () => newRouter(machines),
  );
  await machines.deleteAll();
  await t.step(
    "a router that lacks a grant or a library takes no partition, and is named",
    () => poorRouter(machines),
  );
  await t.step(
    "a stage follows the files of a removed router",
    () => removedRouter(machines),
  );
});
