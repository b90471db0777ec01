/**
 * Goal: no pause or resume makes a reader of a shared source miss records, unless it leaves. Method: a pulled source
 * and a producer never pause. Each way to change one reader is tried, and the advised commands are run.
 */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { routerParts } from "../../../lib/router/router_parts.ts";
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import { reader, readers } from "../../fixtures/routers/shared_load.ts";
import {
  abc,
  idsOf,
  paused,
  serve,
  servedErrors,
  type Site,
  test,
} from "../../fixtures/routers/shared_site.ts";
import { until } from "../../fixtures/time/until.ts";

/** Each way resolves with the message for its user. */
type Ways = Record<string, (site: Site) => Promise<string>>;

const command = (...words: string[]) => async ({ load }: Site) =>
  (await load.attempt(...words)).stderr;
const reasonOf = async (work: Promise<unknown>) =>
  (await assertRejects(() => work, Error)).message;
const advised = (text: string) =>
  [...text.matchAll(/"conveyor ([^"]+)"/g)].map(([, it]) => it!.split(" "));

function byFile(pipeline: ReturnType<typeof reader>): Ways {
  return {
    apply: (site) => command("apply", "-f", site.load.file([pipeline]))(site),
    serve: async (site) => {
      const others = await site.admin.listPipelines(true);
      const stay = others.filter(({ id }) => id !== pipeline.id)
        .map(({ id, enabled }) => ({ ...reader(id), enabled }));
      return await servedErrors(site, [pipeline, ...stay]);
    },
    "AdminClient.apply": ({ admin }) => reasonOf(admin.apply(pipeline)),
    "RouterServer.apply": ({ router }) => reasonOf(router.apply(pipeline)),
  };
}

const button = (name: string) => async (site: Site) => {
  const origin = site.dashboard, login = await ownerHeaders(site.router.url);
  const post = { method: "POST", headers: { origin, ...login } };
  const answer = await fetch(`${origin}/api/${name}?pipeline=a`, post);
  return (await answer.text()).replaceAll("\\", "");
};

async function gapsOf({ admin }: Site, id: string): Promise<string[]> {
  const { gaps } = (await admin.getPipeline(id))!.status;
  return Object.entries(gaps).map(([stage, it]) => `${stage} ${it.count}`)
    .sort();
}

test("each way to pause one reader is refused, and the advice loses nothing", async (site) => {
  const { load, admin } = site;
  await load.apply(abc.map(paused));
  await serve(site, abc);
  const ways: Ways = {
    ...byFile(paused("a")),
    rollback: command("rollback", "a"),
    "two of three": command("disable", "a", "b"),
    "pause --drain": command("pause", "a", "--drain"),
    disablePipeline: ({ admin }) => reasonOf(admin.disablePipeline("a")),
    drainPipeline: ({ admin }) => reasonOf(admin.drainPipeline("a")),
    dashboard: button("pause"),
  };
  for (const [way, pause] of Object.entries(ways)) {
    const told = await pause(site);
    assertMatch(told, /Cannot pause pipeline "a".* source "pu/, way);
    assertEquals(await idsOf(admin), abc, way);
    const [together, leave] = advised(told);
    assertEquals(leave, ["disable", "a", "--leave"], way);
    await load.run(...together!);
    assertEquals(await idsOf(admin), [], way);
    await load.run("enable", ...abc);
  }
  await load.assertWhole(abc);
  assertEquals(await gapsOf(site, "a"), []);
});

test("each way to start one reader is refused while others wait", async (site) => {
  const { load, admin } = site;
  await load.apply(readers(abc));
  await load.apply(abc.map(paused));
  const ways: Ways = {
    ...byFile(reader("a")),
    rollback: command("rollback", "a"),
    "two of three": command("enable", "a", "b"),
    resume: command("resume", "a"),
    enablePipeline: ({ admin }) => reasonOf(admin.enablePipeline("a")),
    dashboard: button("resume"),
  };
  for (const [way, start] of Object.entries(ways)) {
    const told = await start(site);
    assertMatch(told, /Cannot start pipeline "a".* source "pu/, way);
    assertEquals(await idsOf(admin), [], way);
    await load.run(...advised(told)[0]!);
    await load.run("enable", ...abc);
    await load.run("disable", ...abc);
  }
  await load.run("enable", ...abc);
  await load.assertWhole(abc);
});

test("a reader leaves at once, gets a gap for each pause, and holds nobody back", async (site) => {
  const { load, admin } = site;
  await load.apply(readers(abc));
  await load.run("disable", "a", "--leave");
  assertEquals(await gapsOf(site, "a"), ["pulled 1", "pushed 1"]);
  await load.apply([{ ...paused("a"), name: "edited" }]);
  await load.run("disable", "b", "c");
  await load.run("enable", "b", "c");
  assertEquals(await gapsOf(site, "a"), ["pulled 1", "pushed 1"]);
  await load.run("enable", "a");
  await load.flowsTo(abc);

  // Back among the readers, it counts again.
  await load.run("disable", ...abc);
  const [, leave] = advised(await command("enable", "b", "c")(site));
  await load.run(...leave!);
  await load.run("enable", "b", "c");
  assertEquals(await gapsOf(site, "a"), ["pulled 2", "pushed 2"]);
  await admin.acceptGaps("a");
  await load.apply([reader("x")]);
  assertEquals(await gapsOf(site, "a"), []);
  await load.assertWhole(["b", "c"]);
});

test("a reader is added unless others wait, and counts only once it was enabled", async (site) => {
  const { load } = site;
  await load.apply([reader("a"), paused("x")]);
  await load.apply([{ ...paused("x"), name: "edited" }]);
  await load.run("disable", "a");
  await load.run("enable", "a");
  await load.run("enable", "x");
  await load.apply([reader("y")]);
  await load.flowsTo(["a", "x", "y"]);
  await load.assertWhole(["a"]);
  assertEquals(await gapsOf(site, "x"), []);

  await load.run("disable", "a", "x", "y");
  await load.apply([paused("b")]);
  assertMatch(await command("enable", "b")(site), /"conveyor enable a b x y"/);
  const told = await command("apply", "-f", load.file([reader("c")]))(site);
  assertMatch(told, /Cannot start pipeline "c"/);
  await load.run(...advised(told)[0]!);
  await load.apply([reader("c")]);
  await load.flowsTo(["c"]);
  await load.assertWhole(["a"]);
  assertEquals(await gapsOf(site, "a"), []);
});

test("a removed reader leaves, also a paused one", async (site) => {
  const { load, admin } = site;
  await serve(site, abc);
  await serve(site, ["b", "c"]);
  assertEquals(await gapsOf(site, "a"), ["pulled 1", "pushed 1"]);
  await load.run("disable", "b", "--drain", "--leave");
  await load.run("delete", "b");
  await load.assertWhole(["c"]);

  await load.run("disable", "c");
  await serve(site, ["a"]);
  assertEquals(await idsOf(admin), ["a"]);
  await load.apply([paused("y")]);
  await load.run("disable", "a");
  await load.apply(readers(["y", "b"]), "--prune", "--yes");
  await load.apply([reader("y")], "--prune", "--yes");
  assertEquals(await idsOf(admin, true), ["y"]);
  await load.flowsTo(["y"]);
});

test("a reader that was paused alone without a check gets a gap", async (site) => {
  await site.load.apply(readers(abc));
  await routerParts.get(site.router)!.replicated.change("pause", {
    setPipelineEnabled: { pipelineId: "a", author: "another router" },
  });
  await until(async () => (await gapsOf(site, "a")).length === 2);
  await site.load.run("disable", "b", "c");
  await site.load.run("enable", "b", "c");
});

test("a restore makes a running source go on from the restored cursor", async (site) => {
  const { load, admin } = site;
  const [path, out] = ["in", "out"].map((it) => `${load.file([])}.${it}.jsonl`);
  const add = (n: number) =>
    Deno.writeTextFileSync(path!, `{"n":${n}}\n`, { append: true });
  const numbers = () =>
    Deno.readTextFileSync(out!).match(/\d+/g)?.map(Number) ?? [];
  const offsets = async () =>
    (await load.attempt("offsets", "p/in", "-o", "json")).stdout;
  Deno.writeTextFileSync(out!, "");
  add(1);
  await admin.apply({
    id: "p",
    enabled: true,
    stages: [
      { id: "in", connector: { file: { path, follow: true } } },
      { id: "out", connector: { file: { path: out } } },
    ],
    edges: ["in -> out"],
  });
  await until(async () => (await offsets()).includes('"cursor"'));
  await load.run("backup", "create", "one");
  add(2);
  await until(() => numbers().length === 2);
  await load.run("backup", "restore", "one");
  add(3);
  await until(() => numbers().includes(3));
  assertEquals(numbers(), [1, 2, 2, 3]);
});
