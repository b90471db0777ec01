/** Goal: `was` keeps positions, keys and state, and operators see only the new ids. Method: a file feeds an API. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { ctl } from "../../fixtures/process/ctl.ts";
import { ClusterRouter } from "../../fixtures/routers/cluster_router.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import type { TestRouter } from "../../fixtures/routers/test_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";

class Shop implements AsyncDisposable {
  readonly folder = Deno.makeTempDirSync();
  readonly got: number[] = [];
  readonly keys = new Set<string | null>();
  refused = 0;
  #last = 0;
  readonly #api = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const { id } = await request.json();
      if (id === this.refused) return new Response("no", { status: 422 });
      this.got.push(id);
      this.keys.add(request.headers.get("idempotency-key"));
      return new Response("ok");
    },
  );

  constructor() {
    this.add();
  }

  add(id = ++this.#last): void {
    const path = `${this.folder}/in.jsonl`;
    Deno.writeTextFileSync(path, `{"id":${id}}\n`, { append: true });
  }

  /** Adds a record, and waits for it. No record may have arrived under a second key. */
  async flows(): Promise<void> {
    this.add();
    await until(() => this.got.includes(this.#last));
    assertEquals(this.keys.size, new Set(this.got).size);
  }

  /** Takes the ids of the pipeline, its source, its sink, and a dedupe stage if any. `b<a` was `a`. */
  file(ids: string): string {
    const [pipeline, read, send, once] = ids.split(" ").map((word) => {
      const [id, was] = word.split("<");
      return { id, was };
    });
    const file = { path: `${this.folder}/in.jsonl`, follow: true };
    const http = { url: `http://127.0.0.1:${this.#api.addr.port}` };
    const stages = [
      { ...read, connector: { file } },
      ...once ? [{ ...once, dedupe: { key: "json.id", within: "1h" } }] : [],
      { ...send, connector: { http }, own_keys: true, replaces_by: "nothing" },
    ];
    const edges = [stages.map(({ id }) => id).join(" -> ")];
    return JSON.stringify({ ...pipeline, enabled: true, stages, edges });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#api.shutdown();
    await Deno.remove(this.folder, { recursive: true });
  }
}

async function run(router: TestRouter, line: string): Promise<string> {
  const { code, stdout, stderr } = await router.ctl(...line.split(" "));
  assertEquals(code, 0, stderr);
  return stdout + stderr;
}

async function idsAt(router: TestRouter): Promise<string[]> {
  const all: { id: string }[] = JSON.parse(await run(router, "list -o json"));
  return all.map(({ id }) => id).sort();
}

const hasCursor = (router: TestRouter, source: string) =>
  until(async () =>
    /"cursor"/.test(await run(router, `offsets ${source} -o json`))
  );

Deno.test("a renamed pipeline on one router", async ({ step }) => {
  await using shop = new Shop();
  await using router = await HostedRouter.start();
  const renamed = shop.file("q<p orders<read mail<send single<once");
  shop.refused = 1;
  await router.apply(shop.file("p read send once"));
  await shop.flows();
  await hasCursor(router, "p/read");

  await step(
    "a rename without was is refused, and previews say so",
    async () => {
      const path = `${shop.folder}/edit.yaml`;
      await Deno.writeTextFile(path, shop.file("p orders mail single"));
      for (const flag of ["--diff", "--dry-run"]) {
        assertMatch(
          await run(router, `apply -f ${path} ${flag}`),
          /refused: stages\[0\].was must be "read".*refused: stages\[1\].was must be "once"/s,
        );
      }
      const refusals = {
        "p orders send once": /was must be "read".*read again/,
        "q read send once": /was must be "p".*read again/,
      };
      for (const [ids, reason] of Object.entries(refusals)) {
        assertMatch((await router.tryApply(shop.file(ids))).stderr, reason);
      }
      await Deno.writeTextFile(path, shop.file("q read send"));
      const pruning = await router.ctl("apply", "-f", path, "--prune", "--yes");
      assertMatch(pruning.stderr, /Cannot prune pipeline "p".*"was: p"/);
      assertEquals([shop.got, await idsAt(router)], [[2], ["p"]]);
    },
  );

  await step("was keeps the position and the keys of dedupe", async () => {
    await Deno.writeTextFile(`${router.folder}/q.yaml`, renamed);
    assertEquals(
      await run(router, "apply -f q.yaml --prune --yes"),
      'pipeline "q" updated\n',
    );
    shop.add(2);
    await shop.flows();
    assertEquals([shop.got, await idsAt(router)], [[2, 3], ["q"]]);
    for (const text of [renamed, await run(router, "get q")]) {
      assertMatch((await router.tryApply(text)).stdout, /unchanged/);
    }
  });

  await step("commands take and show the new ids", async () => {
    assert((await router.stage("q", "mail"))!.recordsProcessed > 0n);
    await using admin = await AdminClient.connect(router.url);
    assertMatch(
      Object.keys(await admin.metrics()).join(),
      /pipeline="q",stage="mail"/,
    );
    assertMatch(await run(router, "letters list"), / q +mail /);
    shop.refused = 0;
    await run(router, "letters replay --pipeline q --stage mail");
    assertEquals(shop.got, [2, 3, 1]);
  });

  await step("the old id neither runs twice nor deletes it", async () => {
    assertMatch(
      (await router.tryApply(shop.file("p read send once"))).stderr,
      /would then run twice.*"was: q"/,
    );
    assertMatch(
      (await router.ctl("delete", "p", "--force")).stderr,
      /no pipeline "p"/,
    );
  });

  await step("a rollback, a chain and a kill keep the state", async () => {
    assertMatch(await run(router, "rollback q"), /earlier id "p"\n$/);
    for (
      const text of [
        renamed,
        shop.file("r<q c<orders mail single"),
        shop.file("r c mail single"),
      ]
    ) {
      assertEquals(await router.apply(text), "");
      await shop.flows();
    }
    assertEquals(shop.got, [2, 3, 1, 4, 5, 6]);
    await router.restart();
    await shop.flows();
  });

  await step("a backup has the new ids", async () => {
    await run(router, "backup create copy");
    await router.apply(shop.file("s<r d<c mail single"));
    await run(router, "backup restore copy");
    assertEquals(await idsAt(router), ["r"]);
    await shop.flows();
  });

  await step(
    "a new pipeline takes the freed id, without the state",
    async () => {
      await using other = new Shop();
      await router.apply(other.file("p read send once"));
      await other.flows();
      assertEquals([other.got, await idsAt(router)], [[1, 2], ["p", "r"]]);
      await run(router, "delete p --force");
      await shop.flows();
    },
  );

  await step("a deleted pipeline comes back with its position", async () => {
    await run(router, "delete r --force");
    await run(router, "rollback r");
    await shop.flows();
  });
});

Deno.test("served files rename a pipeline before another takes its id", async () => {
  await using shop = new Shop(), other = new Shop();
  const write = (name: string, text: string) =>
    Deno.writeTextFile(`${shop.folder}/${name}.yaml`, text);
  await write("b", shop.file("p read send"));
  await using router = await HostedRouter.start({ args: [shop.folder] });
  await shop.flows();
  await write("a", other.file("p read send"));
  await write("b", shop.file("q<p in<read send"));
  await router.restart("SIGTERM");
  await other.flows();
  await shop.flows();
  assertEquals([shop.got, other.got], [[1, 2, 3], [1, 2]]);
  await write("b", shop.file("q new send"));
  router.process.signal("SIGHUP");
  assertMatch(await router.process.line("not applied"), /was must be/);
  await shop.flows();
  assertEquals(shop.got, [1, 2, 3, 4]);
});

Deno.test("three routers send the same keys after a rename and a reset", async () => {
  await using shop = new Shop();
  await using cluster = await RouterCluster.start(3);
  const [first, second, third] = cluster.urls.map((url) =>
    new ClusterRouter(cluster, [url])
  );
  await first!.apply(shop.file("p read send"));
  await shop.flows();
  await hasCursor(first!, "p/read");
  await second!.apply(shop.file("q<p send<read read<send"));
  const toTime = "offsets reset q/send --to 2026-01-31T08:00:00Z --yes";
  const { stderr } = await third!.ctl(...toTime.split(" "));
  assertMatch(stderr, /Cannot reset source "q\/send" to a time/);
  await run(third!, "offsets reset q/send --to earliest --yes");
  await until(() => shop.got.length === 4);
  await shop.flows();
  assertEquals(shop.got, [1, 2, 1, 2, 3]);
});

Deno.test("once goes on after a rename, and has the same keys without state", async () => {
  await using shop = new Shop();
  const once = async (ids: string, ...flags: string[]) => {
    await Deno.writeTextFile(`${shop.folder}/p.yaml`, shop.file(ids));
    const { code, stdout, stderr } = await ctl([
      "once",
      "p.yaml",
      "-o",
      "json",
      ...flags,
    ], { cwd: shop.folder });
    assertEquals(code, 0, stderr);
    const { pipeline_id, warnings } = JSON.parse(stdout);
    assertEquals([pipeline_id, warnings], [ids[0], []]);
    shop.add();
  };
  for (const ids of ["p read send", "q<p in<read out<send", "q in out"]) {
    await once(ids, "--data-dir", "state");
  }
  assertEquals(shop.got, [1, 2, 3]);
  await once("q<p in<read out<send");
  assertEquals([shop.got.length, shop.keys.size], [7, 4]);
});
