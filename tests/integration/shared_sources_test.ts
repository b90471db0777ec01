/**
 * Goal: one command changes the readers of a source between the same two records, and a lone pause warns. Method: a
 * pulled source and a producer never pause while the readers change. The sinks must have each acked record.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { AdminClient, RouterServer, SourceClient } from "@conveyor/grpc";
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import { onWarning } from "../../lib/base/log.ts";
import { answers } from "../../lib/base/released_texts.ts";
import { ServedFiles } from "../../lib/command/serve/served_files.ts";
import { commandBytesMax } from "../../lib/metadata/limits.ts";
import { routerParts } from "../../lib/router/router_parts.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import {
  reader,
  readers,
  SharedLoad,
} from "../fixtures/routers/shared_load.ts";

const abc = ["a", "b", "c"];
const xy = ["x", "y"];
const paused = (id: string) => ({ ...reader(id), enabled: false });
const large = (id: string) => ({
  ...reader(id),
  description: "x".repeat(commandBytesMax / 2.5),
});
/** Only a router can know that it has no such secret. */
const refused = (id: string) => ({
  ...reader(id),
  stages: reader(id).stages.map((stage) =>
    stage.id !== "out" ? stage : {
      id: "out",
      connector: { http: { url: "${env:CONVEYOR_SECRET_OF_NOBODY}" } },
    }
  ),
});

interface Site {
  readonly router: RouterServer;
  readonly dashboard: string;
  readonly admin: AdminClient;
  readonly load: SharedLoad;
}

function test(name: string, run: (site: Site) => Promise<void>): void {
  Deno.test(name, () =>
    inFolder(async (dataDir) => {
      await using router = new RouterServer({
        grpcAddr: "127.0.0.1:0",
        httpAddr: "127.0.0.1:0",
        dataDir,
      });
      const { grpc, http } = await router.start();
      const url = `http://${grpc}`;
      await using admin = await AdminClient.connect(url);
      await using load = new SharedLoad([url]);
      await Promise.all([...abc, ...xy].map((id) => load.sink(id)));
      await load.servePulled();
      load.keepPushing(
        await SourceClient.connect(url, "pushed"),
      );
      await run({ router, dashboard: `http://${http}`, admin, load });
    }));
}

async function idsOf(admin: AdminClient, all = false): Promise<string[]> {
  return (await admin.listPipelines(all)).map(({ id }) => id).sort();
}

async function warningsOf(
  work: (options: { onWarning(text: string): void }) => Promise<unknown>,
): Promise<string> {
  const warnings: string[] = [];
  await work({ onWarning: (text) => warnings.push(text) });
  return warnings.join("\n");
}

function logOf(work: () => Promise<unknown>): Promise<string> {
  return warningsOf((options) => {
    const stop = onWarning(options.onWarning);
    return work().finally(stop);
  });
}

/** One pass of `serve --disable-removed`. */
async function servedErrors(
  { router, load }: Site,
  pipelines: readonly object[],
): Promise<string> {
  const path = load.file(pipelines);
  const options = { path, watches: false, disablesRemoved: true };
  const files = new ServedFiles(options, router);
  await files.start().finally(() => files.close());
  return files.errors;
}

async function serve(site: Site, ids: string[]): Promise<void> {
  assertEquals(await servedErrors(site, readers(ids)), "");
}

test("apply creates, pauses and resumes readers together", async ({ load }) => {
  for (let round = 0; round < 3; round++) {
    assertEquals(await load.apply(readers(abc)), "");
    await load.assertWhole(abc);
    assertEquals(await load.apply(abc.map(paused)), "");
  }
});

test("apply --prune replaces readers", async ({ load, admin }) => {
  await load.apply(readers(abc));
  await load.assertWhole(abc);
  assertEquals(await load.apply(readers(xy), "--prune", "--yes"), "");
  await load.assertReplaced(abc, xy);
  assertEquals(await idsOf(admin, true), xy);
});

test("a refused reader stops no other, and prevents pruning", async (site) => {
  const { load, admin } = site;
  const first = await load.attempt(
    ...["apply", "-f", load.file([reader("a"), refused("b"), reader("c")])],
  );
  assert(first.code > 0);
  assertStringIncludes(first.stderr, '"b" was refused. Until it runs');
  await load.assertWhole(["a", "c"]);

  const file = load.file([reader("x"), refused("y")]);
  const second = await load.attempt("apply", "-f", file, "--prune", "--yes");
  assertStringIncludes(second.stderr, "Nothing was removed");
  await assertRejects(() => admin.applyAll([refused("b"), reader("y")]));
  await load.flowsTo(xy);
  await load.assertWhole(["a", "c"]);
});

test("serve starts and replaces readers together", async (site) => {
  await serve(site, abc);
  await site.load.assertWhole(abc);
  await serve(site, xy);
  await site.load.assertReplaced(abc, xy);
  assertEquals(await idsOf(site.admin), xy);
});

test("serve starts readers together after a temporary failure", async (site) => {
  const { joint } = routerParts.get(site.router)!.admin;
  const { changePipelines } = joint;
  const failures = [
    new ConveyorError(Code.Unavailable, "The cluster has no leader"),
    new ConveyorError(Code.FailedPrecondition, answers.unknownVersion),
  ];
  joint.changePipelines = (...call) =>
    failures.length > 0
      ? Promise.reject(failures.shift())
      : changePipelines(...call);
  await serve(site, abc);
  assertEquals(failures, []);
  await site.load.assertWhole(abc);
});

test("the library changes readers together", async (site) => {
  const { load, admin, router } = site;
  const created = { a: "created", b: "created", c: "created" } as const;
  const warnings = await warningsOf(async (options) => {
    assertEquals(await admin.applyAll(readers(abc), options), created);
    for (const drain of [false, true]) {
      await load.assertWhole(abc);
      await admin.disablePipelines(abc, drain, options);
      assertEquals(await idsOf(admin), []);
      await admin.enablePipelines(abc, options);
    }
    await load.assertWhole(abc);
    await admin.deletePipelines(abc, true, options);
  });
  assertEquals(warnings, "");
  assertEquals(await router.applyAll(readers(abc)), created);
  await load.assertWhole(abc);
});

test("enable, disable and delete take several ids", async ({ load, admin }) => {
  await load.apply(abc.map(paused));
  for (const stop of ["disable", "disable --drain", "delete --force"]) {
    assertEquals(await load.run("enable", ...abc), "");
    await load.assertWhole(abc);
    assertEquals(await load.run(...stop.split(" "), ...abc), "");
    assertEquals(await idsOf(admin), []);
  }
  assertEquals(await idsOf(admin, true), []);
  await load.apply(readers(abc));
  await load.assertWhole(abc);
});

test("a misspelled id changes no reader", async ({ load, admin }) => {
  async function misspell(...words: string[]): Promise<void> {
    const before = await admin.listPipelines(true);
    const { code, stderr } = await load.attempt(...words, "a", "b", "see");
    assert(code > 0);
    assertStringIncludes(stderr, 'no pipeline "see"');
    assertEquals(await admin.listPipelines(true), before);
  }
  await load.apply(abc.map(paused));
  await misspell("enable");
  await misspell("delete");
  await load.run("enable", ...abc);
  await misspell("disable");
  await misspell("delete", "--force");
  await load.assertWhole(abc);
});

test("readers above one entry of the log start together", async ({ load }) => {
  assertEquals(await load.apply(abc.map(large)), "");
  await load.assertWhole(abc);
  assertEquals(await load.apply(readers(abc)), "");
});

const tooLarge =
  /at most 2097152 bytes, found 2\d{6}\. .* run "conveyor ([\w ]+)"/;

/** The new order of their stages counts as a change of their routes. */
function largeEdits(enabled: boolean) {
  return abc.map(large)
    .map((each) => ({ ...each, enabled, stages: each.stages.toReversed() }));
}

test("too large an edit changes no reader, and its way out loses nothing", async (site) => {
  const { load, admin, router } = site;
  // The reader "x" has no edit, but must pause too.
  await load.apply(readers([...abc, "x"]));
  const before = await admin.listPipelines(true);
  const file = load.file([...largeEdits(true), paused("y")]);
  const { code, stderr } = await load.attempt("apply", "-f", file);
  assert(code > 0);
  assertMatch(stderr, tooLarge);
  assertStringIncludes(
    stderr,
    '"c": it must change together with pipeline "a"',
  );
  // The refusal has not kept the later file from being stored.
  await admin.deletePipeline("y");
  for (const client of [admin, router]) {
    const error = await assertRejects(
      () => client.applyAll(largeEdits(true)),
      Error,
    );
    assertMatch(error.message, tooLarge);
  }
  assertEquals(await admin.listPipelines(true), before);
  await load.assertWhole([...abc, "x"]);

  assertEquals(await load.run(...tooLarge.exec(stderr)![1]!.split(" ")), "");
  assertEquals(await load.apply(largeEdits(false)), "");
  assertEquals(await load.run("enable", ...abc, "x"), "");
  assertEquals(await load.apply(largeEdits(true)), "");
  const { config } = (await admin.getPipeline("c"))!;
  assertEquals(config.description, large("c").description);
  await load.assertWhole([...abc, "x"]);
});

test("too large an edit prunes nothing", async ({ load, admin }) => {
  await load.apply(readers([...abc, "x"]));
  const file = load.file(largeEdits(true));
  const { stderr } = await load.attempt(
    "apply",
    "-f",
    file,
    "--prune",
    "--yes",
  );
  assertMatch(stderr, tooLarge);
  assertStringIncludes(stderr, "Nothing was removed");
  assertEquals(await idsOf(admin), [...abc, "x"]);
});

test("serve refuses too large an edit, and stops a removed reader with the next one", async (site) => {
  const { load, admin } = site;
  await serve(site, [...abc, "x"]);
  const told = await logOf(async () =>
    assertMatch(await servedErrors(site, largeEdits(true)), tooLarge)
  );
  assert(!told.includes("Pipeline disabled"), told);
  await load.assertWhole([...abc, "x"]);
  await serve(site, abc);
  assertEquals(await idsOf(admin), abc);
  await load.assertWhole(abc);
});

/** Each way pauses only the reader "a", and resolves with what its user is told. */
const lonePauses: Record<string, (site: Site) => Promise<string>> = {
  "--disable-removed": (site) => logOf(() => serve(site, ["b", "c"])),
  disable: ({ load }) => load.run("disable", "a"),
  "pause --drain": ({ load }) => load.run("pause", "a", "--drain"),
  apply: ({ load }) => load.apply([paused("a"), reader("b"), reader("c")]),
  async rollback({ load }) {
    await load.apply([{ ...paused("a"), name: "earlier" }]);
    await load.apply([reader("a")]);
    return await load.run("rollback", "a");
  },
  disablePipeline: ({ admin }) =>
    warningsOf((options) => admin.disablePipeline("a", false, options)),
  drainPipeline: ({ admin }) =>
    warningsOf((options) => admin.drainPipeline("a", options)),
  "AdminClient.apply": ({ admin }) =>
    warningsOf((options) => admin.apply(paused("a"), options)),
  "RouterServer.apply": ({ router }) => logOf(() => router.apply(paused("a"))),
  async dashboard({ dashboard: origin }) {
    const post = { method: "POST", headers: { origin } };
    const answer = await fetch(`${origin}/api/pause?pipeline=a`, post);
    return (await answer.json()).warnings.join();
  },
};

test("each way to pause one reader warns", async (site) => {
  const { load, admin } = site;
  await serve(site, abc);
  for (const [way, pause] of Object.entries(lonePauses)) {
    const told = (await pause(site)).replaceAll("\\", "");
    assertMatch(
      `${way}: ${told}`,
      /"a" will miss .* "pulled" .* "b", "c" .* conveyor disable a b c/,
    );
    assertEquals(await idsOf(admin), ["b", "c"], way);
    assertEquals(await load.run("enable", "a"), "", way);
  }
  await load.assertWhole(["b", "c"]);
});

test("the advised commands lose nothing", async (site) => {
  const { load, admin, dashboard } = site;
  const advised = (text: string) =>
    /together: conveyor ([\w ]+)/.exec(text)![1]!.split(" ");
  await load.apply(readers(abc, ["silent"]));
  await load.run("disable", ...abc);
  const resume = advised(await load.run("enable", "a"));
  await load.apply(readers(abc));
  await load.assertWhole(abc);

  // The dashboard advises before the pause.
  const live = await fetch(`${dashboard}/api/live?view=pipeline&pipeline=a`);
  let frame = "";
  for await (const part of live.body!) {
    frame += new TextDecoder().decode(part);
    if (/data:.*\n/.test(frame)) break;
  }
  assertEquals(await load.run(...advised(frame)), "");
  assertEquals(await idsOf(admin), []);
  assertEquals(await load.run(...resume), "");
  await load.assertWhole(abc);
});

test("pipelines with their own sources change without a warning", async ({ load }) => {
  const apart = [reader("a", ["pulled"]), reader("b", ["pushed"])];
  assertEquals(await load.apply(apart), "");
  for (const line of ["disable a", "disable a b", "enable b", "enable a b"]) {
    assertEquals(await load.run(...line.split(" ")), "");
  }
  await load.assertWhole(["a"], ["pulled"]);
  await load.assertWhole(["b"], ["pushed"]);
  assertEquals(await load.run("delete", "a", "b", "--force"), "");
});
