/** Goal: a record that always gets 429 holds no other record for ever. The runs share the minute in which a quota fills. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { runOnce } from "@conveyor/grpc";
import { serveTransform } from "@conveyor/grpc/connector";
import { LoopbackApi } from "../fixtures/mocks/loopback_api.ts";
import { kitLine, local } from "../fixtures/routers/kit_line.ts";

const reason = "this text is too long";
const texts = ["a", "bad", "b", "c", "d"];
const source = { id: "in", source: texts.map((text) => ({ text })) };

/** The texts that have arrived, and the dead letters. */
type Outcome = readonly [arrived: readonly string[], letters: unknown];

function asking(arrived: string[]): (text: string) => void {
  return (text) => {
    if (text === "bad") throw Object.assign(new Error(reason), { status: 429 });
    arrived.push(text);
  };
}

async function inKit(): Promise<Outcome> {
  const arrived: string[] = [];
  await using line = await kitLine({
    transform: await serveTransform((record) => {
      asking(arrived)(record.text);
      return record;
    }, local),
  });
  await line.push(...texts);
  return [arrived, await line.letters()];
}

async function inClosure(): Promise<Outcome> {
  const arrived: string[] = [];
  const result = await runOnce<{ text: string }>({
    id: "p",
    stages: [source, {
      id: "ask",
      function: (record) => {
        asking([])(record.json.text);
        return record;
      },
    }, { id: "out", sink: ({ json }) => arrived.push(json.text) }],
    edges: ["in -> ask -> out"],
  });
  await Deno.remove(result.refused_file!);
  return [arrived, result.reasons];
}

async function atHttpSink(
  headers: HeadersInit,
  options: { waitMs?: number } = {},
): Promise<Outcome> {
  const arrived: string[] = [];
  await using api = new LoopbackApi(async (_, request) => {
    const { text } = await request.json();
    if (text === "bad") return new Response(reason, { status: 429, headers });
    arrived.push(text);
    return new Response();
  });
  const result = await runOnce({
    id: `to-${new URL(api.url).port}`,
    stages: [source, {
      id: "out",
      connector: { http: { url: api.url, format: "raw" } },
    }],
    edges: ["in -> out"],
  }, options);
  if (result.refused_file) await Deno.remove(result.refused_file);
  return [arrived, result.reasons];
}

Deno.test("a record that always gets 429 becomes a dead letter with the server's reason", async () => {
  const runs = [
    inKit(),
    inClosure(),
    atHttpSink({}),
    atHttpSink({ "retry-after": "1" }),
  ];
  for (const [arrived, letters] of await Promise.all(runs)) {
    assertEquals([...new Set(arrived)], ["a", "b", "c", "d"]);
    assertStringIncludes(Deno.inspect(letters), reason);
  }
});

Deno.test("a given wait counts from the first 429 of an http sink", async () => {
  assertEquals(await atHttpSink({}, { waitMs: 2_000 }), [["a"], []]);
});
