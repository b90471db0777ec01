/**
 * Goal: tools in other languages understand the errors, health and reflection of this server. Method:
 * Python's grpcio reads them.
 */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { serveSink } from "../../../lib/sdk/mod.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { pythonTest as test } from "../../fixtures/services/python.ts";
import {
  startTransform,
  transformService,
} from "../../fixtures/services/transform_server.ts";

const { getCapabilities } = transformService.methods;

/** An error as python_questions.py prints it. */
interface PythonError {
  readonly code: string;
  readonly text: string;
  readonly richText: string;
  readonly violations: readonly (readonly [string, string])[];
  readonly retrySeconds: number | null;
}

test("a Python client reads the code, text and details of an error of any size", async (peer) => {
  const details = Array.from({ length: 40 }, (_, at) => ({
    field: `config.stages[${at}].service_selector.service_name`,
    description:
      'must be a non-empty string of at most 255 characters, found ""',
  }));
  for (const message of ["Cannot accept the pipeline", "x".repeat(100_000)]) {
    await using server = await startTransform({
      getCapabilities: () => {
        throw new ConveyorError(Code.InvalidArgument, message, { details });
      },
    });
    const found = await peer.ask(
      server.address,
      "error",
      getCapabilities.path,
    );
    const { code, text, richText, violations } = found as PythonError;
    assertEquals([code, richText], ["INVALID_ARGUMENT", text]);
    assert(text.startsWith(message.slice(0, 500)), text);
    assertEquals(violations[0], [details[0]!.field, details[0]!.description]);
    assertEquals(violations.at(-1), [
      "",
      `and ${41 - violations.length} more`,
    ]);

    const channel = await Channel.connect(server.url);
    const own = await rejection(
      channel.unary(getCapabilities, {}),
      Code.InvalidArgument,
    );
    assertEquals(own.details.length, violations.length);
    assertEquals(channel.losses, 0);
    await channel.close();
  }
});

test("the retry delay of an error passes to a Python client, and from a Python service", async (peer) => {
  let calls = 0;
  await using busy = await startTransform({
    getCapabilities: () => {
      if (calls++ > 0) return { transformId: "free" };
      throw new ConveyorError(Code.ResourceExhausted, "Too many calls", {
        retryDelayMs: 1_500,
      });
    },
  });
  const found = await peer.ask(busy.address, "error", getCapabilities.path);
  const { code, text, richText, retrySeconds } = found as PythonError;
  assertEquals([code, retrySeconds], ["RESOURCE_EXHAUSTED", 1.5]);
  assertEquals(richText, text);

  await using python = await peer.serve();
  const channel = await Channel.connect(python.url);
  const request = { transformConfig: { busy: "0.25" } };
  const error = await rejection(
    channel.unary(transformService.methods.processBatch, request),
    Code.Unavailable,
  );
  assertEquals(error.retryDelayMs, 250);
  await channel.close();
});

test("a Python client reads the health of each service", async (peer) => {
  await using sink = await serveSink(() => {}, { address: "127.0.0.1:0" });
  const services = ["", "conveyor.sink.SinkService", "conveyor.Nothing"];
  assertEquals(await peer.ask(sink.address, "health", ...services), [
    ["SERVING", "SERVING"],
    ["SERVING", "SERVING"],
    ["NOT_FOUND", "SERVICE_UNKNOWN"],
  ]);
});

test("a Python client finds files, symbols and extensions by reflection", async (peer) => {
  await using sink = await serveSink(() => {}, { address: "127.0.0.1:0" });
  const file = "file_descriptor_response";
  const questions: readonly (readonly [string, unknown])[] = [
    ['list_services: "*"', "list_services_response"],
    ['file_by_filename: "sink.proto"', file],
    ['file_containing_symbol: "conveyor.sink.SinkService.Flush"', file],
    ['file_containing_symbol: "conveyor.common.Record.id"', file],
    ['file_containing_symbol: "conveyor.common.SERVICE_TYPE_SINK"', file],
    ['file_containing_symbol: "google.protobuf.Timestamp.seconds"', file],
    [
      'file_containing_symbol: "conveyor.common.Record.nothing"',
      Code.NotFound,
    ],
    ['file_containing_symbol: "nothing"', Code.NotFound],
    [
      'all_extension_numbers_of_type: "conveyor.common.Record"',
      ["conveyor.common.Record", []],
    ],
    [
      'all_extension_numbers_of_type: "conveyor.sink.SinkService"',
      Code.NotFound,
    ],
    [
      'file_containing_extension { containing_type: "conveyor.common.Record" extension_number: 100 }',
      Code.NotFound,
    ],
    ["", Code.InvalidArgument],
  ];
  assertEquals(
    await peer.ask(
      sink.address,
      "reflection",
      ...questions.map(([question]) => question),
    ),
    questions.map(([, answer]) => answer),
  );
});
