/** Goal: a record that gets 429 for a long time waits in order, and becomes no dead letter. */
import { assertEquals } from "@std/assert";
import { runOnce } from "@conveyor/grpc";
import { serveTransform } from "@conveyor/grpc/connector";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { kitLine, local } from "../../fixtures/routers/kit_line.ts";

const reason = "this text is too long";
const retry = { initial_backoff: "1ms", max_backoff: "5ms" } as const;
const texts = ["a", "bad", "b", "c", "d"];
const source = { id: "in", source: texts.map((text) => ({ text })) };

/** The texts that have arrived, and the dead letters. */
type Outcome = readonly [arrived: readonly string[], letters: unknown];

function asking(arrived: string[]): (text: string) => void {
  let refusals = 40;
  return (text) => {
    if (text === "bad" && refusals-- > 0) {
      throw Object.assign(new Error(reason), { status: 429 });
    }
    arrived.push(text);
  };
}

async function inKit(): Promise<Outcome> {
  const arrived: string[] = [];
  const ask = asking(arrived);
  await using line = await kitLine({
    transform: await serveTransform((record) => {
      ask(record.text);
      return record;
    }, local),
  });
  await line.push(...texts);
  return [arrived, await line.letters()];
}

async function inClosure(): Promise<Outcome> {
  const arrived: string[] = [];
  const ask = asking([]);
  const result = await runOnce<{ text: string }>({
    id: "p",
    stages: [
      source,
      {
        id: "ask",
        retry,
        function: (record) => {
          ask(record.json.text);
          return record;
        },
      },
      { id: "out", sink: ({ json }) => arrived.push(json.text) },
    ],
    edges: ["in -> ask -> out"],
  });
  return [arrived, result.reasons];
}

async function atHttpSink(
  refusals: number,
  options: { waitMs?: number } = {},
): Promise<Outcome> {
  const arrived: string[] = [];
  await using api = new LoopbackApi(async (_, request) => {
    const { text } = await request.json();
    if (text === "bad" && refusals-- > 0) {
      return new Response(reason, { status: 429 });
    }
    arrived.push(text);
    return new Response();
  });
  const result = await runOnce({
    id: `to-${new URL(api.url).port}`,
    stages: [source, {
      id: "out",
      retry,
      connector: { http: { url: api.url, format: "raw" } },
    }],
    edges: ["in -> out"],
  }, options);
  return [arrived, result.reasons];
}

Deno.test("a record that gets 429 again and again arrives in its turn", async () => {
  for (const outcome of [inKit, inClosure, () => atHttpSink(40)]) {
    const [arrived, letters] = await outcome();
    assertEquals([[...new Set(arrived)], letters], [texts, []]);
  }
});

Deno.test("a given wait counts from the first 429 of an http sink", async () => {
  assertEquals(await atHttpSink(Infinity, { waitMs: 2_000 }), [["a"], []]);
});
