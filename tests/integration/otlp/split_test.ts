/** Split records of `otlp`: their keys in a retry, and their way back into requests. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { otlpSink } from "../../../lib/connectors/otlp/definition.ts";
import { driver } from "../../../lib/connectors/otlp/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { until } from "../../fixtures/time/until.ts";
import { listening } from "./listening.ts";
import { logs, through } from "./split_router.ts";

Deno.test("otlp sink finds the split records that its server refuses or fails at", async () => {
  const stored: string[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const bodies: string[] =
        textOf(await request.bytes()).match(/line \d+/g) ?? [];
      if (bodies.includes("line 7")) return new Response("", { status: 400 });
      if (bodies.includes("line 12")) return new Response("", { status: 500 });
      stored.push(...bodies);
      return new Response();
    },
  );
  await using router = await through(
    `export default (record) => record.json.body === "line 3" ? { ...record, json: { line: 3 } } : record;`,
    `http://127.0.0.1:${server.addr.port}`,
  );
  await router.begin();
  const lines = Array.from({ length: 20 }, (_, n) => `line ${n}`);
  await router.post(
    "logs",
    logs(...lines.map((stringValue) => ({ body: { stringValue } }))),
  );
  assertEquals(stored, lines.filter((_, n) => ![3, 7, 12].includes(n)));
  assertMatch(
    (await router.letters()).join("\n"),
    /^12: .*500.*\n3: .*"line" is not a field.*\n7: .*400$/,
  );
  // The source has watched this request without times for a sender that leaves.
  assertEquals(
    router.process.lines.filter((line) => /Deno\.serve/.test(line)),
    [],
  );
});

Deno.test("otlp sink makes one request of each signal, up to a size", async () => {
  const seen: string[] = [];
  let reasons: string[] = [];
  await using target = await listening({}, ([record]) => {
    seen.push(`${record!.recordType} ${record!.metadata!.items}`);
    return Promise.resolve(reasons);
  });
  await using sink = await openSink(
    driver,
    optionsOf(otlpSink, { url: target.url }),
  );
  const span = { recordType: "otlp.span", payload: bytesOf("{}") };
  const log = (body: string) => ({
    recordType: "otlp.log_record",
    payload: bytesOf(JSON.stringify({ body })),
  });
  const large = log("x".repeat(600_000));
  assertEquals(
    await sink.write([span, large, span, log(""), large]),
    Array(5).fill("ok"),
  );
  assertEquals(seen, ["otlp.traces 2", "otlp.logs 2", "otlp.logs 1"]);
  reasons = ["too old"];
  for (const result of await sink.write([span, span])) {
    assertMatch(result, /rejected 2 of 2 items: too old/);
  }
});

Deno.test("otlp source gives a retry the same keys, and equal new events other keys", async () => {
  for (const protocol of ["grpc", "http/protobuf"]) {
    const keys: string[][] = [];
    let outcome = (): Promise<string[]> => Promise.resolve([]);
    await using source = await listening(
      { protocol: protocol.split("/")[0], split: true },
      (records) => {
        keys.push(records.map(({ id }) => textOf(id!.idempotencyKey)));
        return outcome();
      },
    );
    const given = { url: source.url, protocol, signal: "logs" };
    await using sink = await openSink(driver, optionsOf(otlpSink, given));
    const send = (timeUnixNano: string, timeoutMs?: number) =>
      sink.write(
        [JSON.stringify(logs({ timeUnixNano }, { timeUnixNano }))],
        timeoutMs,
      );
    const isRepeat = async (timeUnixNano: string) => {
      outcome = () => Promise.resolve([]);
      assertEquals(await send(timeUnixNano), ["ok"]);
      const [first, second] = keys.at(-1)!;
      assert(first !== second);
      return keys.filter(([each]) => each === first).length > 1;
    };
    assertEquals(
      [await isRepeat("1001"), await isRepeat("1001")],
      [false, true],
    );
    const milli = "1000000";
    assertEquals(
      [await isRepeat(milli), await isRepeat(milli)],
      [false, false],
    );

    outcome = () => Promise.reject(new ConveyorError(Code.Unavailable, "stop"));
    await rejection(send(milli), Code.Unavailable);
    assertEquals([await isRepeat(milli), await isRepeat(milli)], [true, false]);

    // While the first request waits, an equal request has new events.
    const waits = Promise.withResolvers<void>(),
      held = Promise.withResolvers<string[]>();
    outcome = () => (waits.resolve(), held.promise);
    await using other = await openSink(driver, optionsOf(otlpSink, given));
    const left = new AbortController();
    const first = other.write(
      [JSON.stringify(logs({ timeUnixNano: milli }, { timeUnixNano: milli }))],
      undefined,
      left.signal,
    ).catch(() => {});
    await waits.promise;
    assertEquals(await isRepeat(milli), false);
    left.abort();
    await first;
    await until(() => isRepeat(milli));
    held.resolve([]);
    assertEquals(await isRepeat(milli), false);
  }
});
