/** Goal: the changelog's steps for `on_error` work. Method: each runs on a program as the manual of 0.1.3 shows it. */
import { assertEquals, assertRejects } from "@std/assert";
import { DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { readPipelines } from "../../../lib/apply/pipeline_file.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { local } from "../../fixtures/routers/kit_line.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { pulled } from "../../fixtures/state/checked_plans.ts";

const line = (stage: object, out: object) => ({
  id: "wall",
  enabled: true,
  stages: [
    { id: "people", source: "people" },
    { id: "shout", ...stage },
    { id: "wall", ...out },
  ],
  edges: ["people -> shout -> wall"],
});

/** Pushes three texts. The empty one must become a dead letter, and the others must arrive. */
async function assertSetsAside(stage: object, wanted = ["HELLO", "BYE"]) {
  await using setup = await RouterSetup.start();
  const wall: string[] = [];
  const { url } = setup.ownDialed(
    await serveSink(({ text }) => wall.push(text), local),
  );
  await (await setup.admin()).apply(line(stage, { sink: { url } }));
  await using source = await SourceClient.connect(setup.url, "people");
  await source.push(["hello", "", "bye"].map((text) => ({ text })));
  await using letters = await DeadLetterClient.connect(setup.url);
  const { count } = await letters.stats();
  assertEquals([wall, Number(count)], [wanted, 3 - wanted.length]);
}

function shouting(error: Error) {
  return serveTransform((record) => {
    if (record.text === "") throw error;
    return { ...record, text: record.text.toUpperCase() };
  }, local);
}

Deno.test("a service marks its bad record as permanent", async () => {
  const error = Object.assign(new Error("no text"), { permanent: true });
  await using shout = await shouting(error);
  await assertSetsAside({ transform: { url: shout.url } });
});

Deno.test("a stage gets on_error: dead_letter in place of test", async () => {
  await using shout = await shouting(new Error("no text"));
  const stage = { transform: { url: shout.url } };
  await assertRejects(
    () => assertSetsAside({ ...stage, on_error: "test" }),
    Error,
    'set "dead_letter"',
  );
  await assertSetsAside({ ...stage, on_error: "dead_letter" });
});

Deno.test("a function with hosts marks the record that its server refuses", async () => {
  await using api = new LoopbackApi(({ pathname }) =>
    new Response(pathname.slice(1).toUpperCase(), {
      status: pathname === "/" ? 404 : 200,
    })
  );
  const code = `export default async (record) => {
    const response = await fetch("${api.url}/" + record.text);
    if (!response.ok) throw Object.assign(new Error("unknown"), { permanent: true });
    return { ...record, text: await response.text() };
  }`;
  await assertSetsAside({ function: { code, hosts: [api.host] } });
});

Deno.test("a function without hosts needs no step", async () => {
  const code =
    "export default (r) => ({ text: r.text.match(/.+/)[0].toUpperCase() })";
  await assertSetsAside({ function: code });
});

Deno.test("a stage with on_unavailable gets on_error too, to go on without a service that throws", async () => {
  await using shout = await serveTransform(() => {
    throw new Error("the database is away");
  }, local);
  await assertSetsAside({
    transform: { url: shout.url },
    on_unavailable: "dead_letter",
    on_error: "dead_letter",
    retry: { initial_backoff: "1ms" },
  }, []);
});

Deno.test("a pulled sink is accepted without the options that it cannot follow", async () => {
  const read = async (options: object) => {
    const file = line({ transform: "shout" }, { ...pulled, ...options });
    return await readPipelines("wall.yaml", JSON.stringify(file));
  };
  await assertRejects(
    () => read({ on_error: "dead_letter" }),
    Error,
    "remove it",
  );
  assertEquals((await read({})).length, 1);
});
