import { assertEquals, assertMatch } from "@std/assert";
import { LookupClient } from "../../../clients/lookup_client.ts";
import { SinkClient } from "../../../clients/sink_client.ts";
import { TransformClient } from "../../../clients/transform_client.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { onWarning } from "../../../lib/base/log.ts";
import { describeException } from "../../../lib/sdk/exceptions.ts";
import {
  serveLookup,
  serveSink,
  serveTransform,
} from "../../../lib/sdk/mod.ts";
import { recordOf } from "../../fixtures/services/transform_server.ts";

const local = { address: "127.0.0.1:0" };

function gateOf(flight) {
  return flight.gate.name;
}

/** The lines about exceptions from this file. */
function loggedLines() {
  const lines: string[] = [];
  const stop = onWarning((text) => {
    if (text.includes("exceptions_test.ts")) lines.push(text);
  });
  return { lines, [Symbol.dispose]: stop };
}

Deno.test("each kind of service names the place of a bug, and logs its stack once", async () => {
  using logged = loggedLines();
  const broken = () => gateOf({});
  await using transform = await serveTransform(broken, local);
  await using lookup = await serveLookup(broken, local);
  await using sink = await serveSink(broken, local);
  await using transforms = await TransformClient.connect(transform.url, "t");
  await using lookups = await LookupClient.connect(lookup.url, "l");
  await using sinks = await SinkClient.connect(sink.url, "s");
  const record = recordOf(1n);
  const texts = [
    (await transforms.processBatch({ records: [record] })).results[0]
      .errorMessage,
    (await lookups.lookup(record)).errorMessage,
    (await sinks.writeBatch({ records: [record] }).catch((it) => it.response))
      .results[0].error,
  ];
  for (const text of texts) {
    assertMatch(text, /'name'\), at gateOf \(exceptions_test\.ts:\d+\)$/);
  }
  assertEquals(logged.lines.length, 1);
  assertMatch(logged.lines[0], /TypeError.*\n +at gateOf .*\n +at broken /);
});

Deno.test("describeException() keeps the text of a thrown error, and logs none that is a verdict", () => {
  using logged = loggedLines();
  const errors = [
    new ConveyorError(Code.Internal, "a"),
    Object.assign(new TypeError("b"), { permanent: true }),
    "c",
  ];
  assertEquals(errors.map(describeException), ["a", "b", "c"]);
  assertEquals(logged.lines, []);
  assertEquals(describeException(new Error("d")), "d");
  assertEquals(logged.lines.length, 1);
});
