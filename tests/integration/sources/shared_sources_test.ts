/**
 * Goal: one command changes the readers of a source between the same two records. Method: a
 * pulled source and a producer never pause while the readers change. The sinks must have each acked record.
 */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { answers } from "../../../lib/base/released_texts.ts";
import { commandBytesMax } from "../../../lib/core/cluster/limits.ts";
import { routerParts } from "../../../lib/router/router_parts.ts";
import { reader, readers } from "../../fixtures/routers/shared_load.ts";
import {
  abc,
  idsOf,
  logOf,
  paused,
  serve,
  servedErrors,
  test,
  warningsOf,
  xy,
} from "../../fixtures/routers/shared_site.ts";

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
