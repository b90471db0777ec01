/**
 * Goal: each stage runs on the routers that can run it, and dedupe keys follow their records.
 * Method: three routers, each with a working folder of its own, which stands for its machine.
 */
import { existsSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { ctl } from "../fixtures/process/ctl.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";

class Machines implements AsyncDisposable {
  readonly root = Deno.makeTempDirSync();
  readonly shared = `${this.root}/shared`;
  cluster!: RouterCluster;
  #pushes = 0;

  async start(): Promise<this> {
    Deno.mkdirSync(this.shared);
    this.cluster = await RouterCluster.start(3, (id) => this.options(id));
    await this.allLive();
    return this;
  }

  options(id: number): { cwd: string; env: Record<string, string> } {
    Deno.mkdirSync(this.at(id, ""), { recursive: true });
    return { cwd: this.at(id, ""), env: {} };
  }

  at(id: number, path: string): string {
    return `${this.root}/${id}/${path}`;
  }

  admin(id: number): Promise<AdminClient> {
    return AdminClient.connect(this.cluster.nodes[id - 1]!.url);
  }

  /** Only a router with a lease is checked. */
  allLive(): Promise<void> {
    const stages = { read: by("generate", {}), out: by("log", {}) };
    return until(async () => {
      const said = await this.apply("probe", stages, 1, false);
      await using admin = await this.admin(1);
      await admin.deletePipeline("probe");
      return said === "";
    });
  }

  /** Creates a chain of stages, and returns the warnings. */
  async apply(
    id: string,
    stages: Record<string, object>,
    through = 1,
    enabled = true,
  ): Promise<string> {
    await using admin = await this.admin(through);
    const warnings: string[] = [];
    await admin.createPipeline({
      id,
      enabled,
      stages: Object.entries(stages).map(([id, stage]) => ({ id, ...stage })),
      edges: [Object.keys(stages).join(" -> ")],
    }, { onWarning: (text) => warnings.push(text) });
    return warnings.join("\n");
  }

  async push(to: number, sourceId: string, ids: number[]): Promise<void> {
    const { url } = this.cluster.nodes[to - 1]!;
    await using source = await SourceClient.connect(url, sourceId);
    await source.push(ids.map((id) => ({
      id: { sequenceNumber: BigInt(++this.#pushes) },
      payload: new TextEncoder().encode(JSON.stringify({ id })),
    })));
  }

  /** The excluded routers of a pipeline as "STAGE@ROUTER". */
  async excluded(pipelineId: string): Promise<string> {
    await using admin = await this.admin(1);
    const { status } = (await admin.getPipeline(pipelineId))!;
    return status.excludedRouters.map((each) =>
      `${each.stageId}@${each.nodeId}`
    )
      .join(" ");
  }

  async pulls(id: number): Promise<number> {
    await using admin = await this.admin(id);
    return Object.entries(await admin.metrics())
      .filter(([name]) => /^conveyor_pulls\b/.test(name))
      .reduce((sum, [, value]) => sum + value, 0);
  }

  async deleteAll(): Promise<void> {
    await using admin = await this.admin(1);
    for (const { id } of await admin.listPipelines()) {
      await admin.deletePipeline(id, true);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster?.[Symbol.asyncDispose]();
    await Deno.remove(this.root, { recursive: true });
  }
}

function by(name: string, options: object, routers?: number[]): object {
  return { connector: { name, options: JSON.stringify(options) }, routers };
}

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
  await machines.deleteAll();
  await t.step(
    "no duplicate passes a dedupe stage in a rolling restart",
    () => rollingRestart(machines),
  );
  await t.step(
    "a router that joins gets the keys, and runs only stages whose folder it shares",
    () => newRouter(machines),
  );
});
