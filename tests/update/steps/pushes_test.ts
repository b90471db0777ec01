/** Runs the changelog's steps for clients on programs of the last release's manual. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { serveSink } from "../../../lib/connector/connector.ts";
import {
  Code,
  ConveyorError,
  PushError,
  SinkClient,
  SourceClient,
  WriteError,
} from "../../../mod.ts";
import {
  lastRelease,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { line, RouterSetup } from "../../fixtures/routers/router_setup.ts";

const ignore = await releaseMissing(lastRelease) !== undefined;
const AsyncFunction = (async () => {}).constructor;

/** The text of a page of the release, from `first` to the end of the line with `last`. */
async function released(page: string, first: string, last = first) {
  const { stdout } = await new Deno.Command("git", {
    args: ["show", `${lastRelease}:docs/${page}`],
    cwd: import.meta.dirname,
  }).output();
  const text = new TextDecoder().decode(stdout);
  const start = text.indexOf(first);
  assert(start >= 0, `${page} lacks ${first}`);
  return text.slice(start, text.indexOf("\n", text.indexOf(last, start)));
}

function run(program: string, names: object) {
  return new AsyncFunction(...Object.keys(names), program)(
    ...Object.values(names),
  );
}

async function shop(setup: RouterSetup) {
  const stored = [];
  await setup.sink("store", ({ text }) => void stored.push(text));
  await (await setup.admin()).createPipeline(line("store"));
  return stored;
}

Deno.test(
  "a web server that reads an outcome answers 503 again when it catches PushError",
  { ignore },
  async () => {
    await using setup = await RouterSetup.start();
    const names = { source: await setup.source(), json: 1, PushError };
    const old = await released(
      "tasks/library.md",
      "const [outcome] = await source.push({ json }",
      "return new Response",
    );
    await assertRejects(() => run(old, names), PushError);
    const caught = old.replace(
      "30_000 })",
      `$&.catch((error) => {
    if (error instanceof PushError) return error.outcomes;
    throw error;
  })`,
    );
    assertEquals((await run(caught, names)).status, 503);
    const stored = await shop(setup);
    assertEquals([(await run(caught, names)).status, stored], [200, ["1"]]);
  },
);

Deno.test(
  "a producer connects when logsRejections is removed",
  { ignore },
  async () => {
    await using setup = await RouterSetup.start();
    const stored = await shop(setup);
    const option =
      (await released("reference/producers.md", "logsRejections: false")).split(
        "`",
      )[0];
    const program = (options: string) => `
    const source = await SourceClient.connect(url, "numbers", { ${options} });
    await source.push({ json: 1 });
    await source.close();`;
    const names = { SourceClient, url: setup.url };
    await assertRejects(
      () => run(program(option), names),
      ConveyorError,
      "logsRejections",
    );
    await run(program(""), names);
    assertEquals(stored, ["1"]);
  },
);

Deno.test(
  "records that the manual let pass with a warning arrive after their steps",
  { ignore },
  async () => {
    await using setup = await RouterSetup.start();
    const stored = await shop(setup);
    const record = { payload: Uint8Array.of(49), json: 2 };
    const names = { source: await setup.source(), key: "a", total: 9, record };
    const push = (written: string) =>
      run(`await source.push(${written})`, names);
    const stray =
      (await released("reference/library.md", "{ key, total }")).split("`")[0];
    for (
      const old of [
        stray,
        "{ json: 1, total }",
        "{ key, json: undefined }",
        "record",
      ]
    ) {
      assertEquals(
        (await assertRejects(() => push(old))).code,
        Code.InvalidArgument,
      );
    }
    await push("{ key, json: { total } }");
    await push("{ key }");
    await push("{ ...record, payload: undefined, json: record.json }");
    assertEquals(stored, ['{"total":9}', "", "2"]);
  },
);

Deno.test(
  "a writer gets its results when it catches WriteError",
  { ignore },
  async () => {
    const stored = [];
    await using server = await serveSink(({ json }) => {
      if (json === 2) throw new Error("no price");
      stored.push(json);
    }, { address: "127.0.0.1:0", signals: false });
    await using sink = await SinkClient.connect(server.url, "wall");
    const outputRecords = [1, 2].map((json) => ({
      id: { sourceId: "a", sequenceNumber: BigInt(json) },
      json,
    }));
    const old = await released("tasks/core.md", "await sink.writeBatch(");
    const { results } = await run(
      `try { ${old} } catch (error) { if (error instanceof WriteError) return error.response; }`,
      { sink, results: [{ outputRecords }], WriteError },
    );
    assertEquals([results.map(({ success }) => success), stored], [[
      true,
      false,
    ], [1]]);
  },
);
