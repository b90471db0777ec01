import { assert, assertEquals } from "@std/assert";
import { TransformClient } from "../../../clients/transform_client.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import {
  serveTransform,
  type TransformFunction,
  type TransformOptions,
} from "../../../lib/sdk/mod.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { TransformStatus } from "../../../proto/messages/transform.ts";
import { recordOf } from "../../fixtures/services/transform_server.ts";

const address = "127.0.0.1:0";

async function withTransform(
  transform: TransformFunction,
  use: (client: TransformClient) => Promise<void>,
  options: TransformOptions = {},
): Promise<void> {
  await using server = await serveTransform(transform, { address, ...options });
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  await use(client);
}

/** Handles each record according to its type. */
const obedient: TransformFunction = async (record) => {
  await Promise.resolve();
  switch (record.recordType) {
    case "drop":
      return null;
    case "none":
      return [];
    case "split":
      return [{ recordType: "first" }, { recordType: "second" }];
    case "rename":
      return { ...record, id: { sourceId: "renamed", sequenceNumber: 9n } };
    case "throw":
      throw new Error("the record is bad");
    default:
      return { ...record, recordType: record.recordType.toUpperCase() };
  }
};

function typed(...types: string[]): MessageInit<Record>[] {
  return types.map((recordType, i) => ({
    ...recordOf(BigInt(i + 1)),
    recordType,
  }));
}

Deno.test("serveTransform() returns a status for each record that fits its output", async () => {
  await withTransform(obedient, async (client) => {
    const { batchId, results } = await client.processBatch({
      batchId: "b",
      records: typed("a", "drop", "none", "split", "throw", "rename"),
    });
    assertEquals(batchId, "b");
    assertEquals(
      results.map((result) => [
        result.originalId?.sequenceNumber,
        TransformStatus[result.status],
        result.outputRecords.map(({ recordType }) => recordType),
        result.errorMessage,
      ]),
      [
        [1n, "Success", ["A"], ""],
        [2n, "Filtered", [], ""],
        [3n, "Filtered", [], ""],
        [4n, "Split", ["first", "second"], ""],
        [5n, "Error", [], "the record is bad"],
        [6n, "Success", ["rename"], ""],
      ],
    );
    const ids = results.map(({ outputRecords }) =>
      outputRecords.map(({ id }) => [id?.sourceId, id?.sequenceNumber])
    );
    assertEquals(ids[3], [["test", 4n], ["test", 4n]]);
    assertEquals(ids[5], [["renamed", 9n]]);
  });
});

Deno.test("serveTransform() gives each output the mark of its record's cells", async () => {
  await withTransform(obedient, async (client) => {
    const records = typed("split").map((each) => ({ ...each, cells: "n" }));
    const { results } = await client.processBatch({ batchId: "b", records });
    assertEquals(results[0]!.outputRecords.map(({ cells }) => cells), [
      "n",
      "n",
    ]);
  });
});

Deno.test("serveTransform() marks no empty text as NULL that the function has added", async () => {
  const encoder = new TextEncoder();
  const add = () => ({ payload: encoder.encode('{"a":"","b":""}') });
  await withTransform(add, async (client) => {
    const payload = encoder.encode('{"a":""}');
    const records = [{ ...recordOf(1n), payload, cells: "n" }];
    const { results } = await client.processBatch({ records });
    assertEquals(
      results[0]!.outputRecords[0]!.cells,
      '[["a",true],["b",false]]',
    );
  });
});

Deno.test("serveTransform() fails a record if the function returns nothing", async () => {
  for (const given of [undefined, [undefined], "text", 0]) {
    const forgetful = (() => given) as unknown as TransformFunction;
    await withTransform(forgetful, async (client) => {
      const records = [recordOf(1n)];
      const { results: [result] } = await client.processBatch({ records });
      assertEquals(result?.status, TransformStatus.Error);
      assert(
        result?.errorMessage.startsWith(
          "a transform must return a record, records or null, but returned ",
        ),
      );
    });
  }
});

Deno.test("serveTransform() blames the record only for an error whose code does", async () => {
  const errors = [
    new ConveyorError(Code.InvalidArgument, "no price"),
    new ConveyorError(Code.Internal, "a bug"),
    new Error("a bug"),
  ];
  const errorOf = ({ id }: Record) => errors[Number(id!.sequenceNumber) - 1]!;
  for (
    const transform of [
      (record: Record) => Promise.reject(errorOf(record)),
      {
        transformBatch: (all: readonly Record[]) =>
          Promise.resolve(all.map(errorOf)),
      },
    ]
  ) {
    await using server = await serveTransform(transform, { address });
    await using client = await TransformClient.connect(server.url, "t");
    const { results } = await client.processBatch({
      records: typed("a", "b", "c"),
    });
    assertEquals(results.map((it) => it.recordAtFault), [true, false, false]);
  }
});

Deno.test("serveTransform() passes the config of the stage to the function", async () => {
  await withTransform(
    (record, { config }) => ({ ...record, recordType: config["mode"] ?? "" }),
    async (client) => {
      const config = { mode: "fast" };
      const { results } = await client.processBatch(
        { records: typed("a") },
        config,
      );
      assertEquals(results[0]?.outputRecords[0]?.recordType, "fast");
      for await (
        const result of client.processStream(typed("a"), { config })
      ) assertEquals(result.outputRecords[0]?.recordType, "fast");
    },
  );
});

Deno.test("serveTransform() returns one result for each record on a stream", async () => {
  await withTransform(obedient, async (client) => {
    const types = Array.from(
      { length: 500 },
      (_, i) => i % 10 === 0 ? "throw" : "a",
    );
    const results = await Array.fromAsync(
      client.processStream(typed(...types)),
    );
    assertEquals(
      results.map(({ originalId }) => originalId?.sequenceNumber),
      types.map((_, i) => BigInt(i + 1)),
    );
    assertEquals(
      results.filter(({ status }) => status === TransformStatus.Error).length,
      50,
    );
  });
});

Deno.test("serveTransform() handles at most `concurrency` records at once", async () => {
  let running = 0;
  let most = 0;
  await withTransform(
    async (record) => {
      most = Math.max(most, ++running);
      for (let turn = 0; turn < 5; turn++) await Promise.resolve();
      running--;
      return record;
    },
    async (client) => {
      const { results } = await client.processBatch({
        records: Array.from({ length: 50 }, (_, i) => recordOf(BigInt(i))),
      });
      assertEquals(results.length, 50);
      assertEquals(most, 3);
    },
    { concurrency: 3 },
  );
});

Deno.test("serveTransform() reports its capabilities", async () => {
  await withTransform(
    (record) => record,
    async (client) => {
      const told = await client.getCapabilities();
      assertEquals(told.transformId, "upper");
      assertEquals(told.supportedRecordTypes, ["a", "b"]);
      assertEquals(told.supportsStreaming, true);
    },
    { id: "upper", recordTypes: ["a", "b"] },
  );
});

Deno.test("serveTransform() handles whole batches if transformBatch is given", async () => {
  const outputs: { [sequence: string]: unknown } = {
    1: { recordType: "made" },
    2: null,
    3: [{}, {}],
    4: new Error("no remedy"),
  };
  await using server = await serveTransform(
    {
      transformBatch: (records) =>
        Promise.resolve(
          records.map(({ id }) => outputs[String(id!.sequenceNumber)] as never),
        ),
    },
    { address },
  );
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  const { results } = await client.processBatch({
    records: [1n, 2n, 3n, 4n].map((sequence) => recordOf(sequence)),
  });
  assertEquals(results.map(({ status }) => TransformStatus[status]), [
    "Success",
    "Filtered",
    "Split",
    "Error",
  ]);
  assertEquals(results[3]?.errorMessage, "no remedy");
});

Deno.test("serveTransform() fails every record if transformBatch returns a wrong number of results", async () => {
  await using server = await serveTransform(
    { transformBatch: () => Promise.resolve([null]) },
    { address },
  );
  await using client = await TransformClient.connect(
    `http://${server.address}`,
    "t",
  );
  const { results } = await client.processBatch({
    records: [recordOf(1n), recordOf(2n)],
  });
  assertEquals(results.map(({ errorMessage }) => errorMessage), [
    "the transform returned 1 outputs for 2 records",
    "the transform returned 1 outputs for 2 records",
  ]);
});

Deno.test("serveTransform() passes a plain object, because libraries refuse or skip instances of classes", async () => {
  const seen: Record[] = [];
  await withTransform(
    (record) => (seen.push(record), record),
    async (client) => {
      await client.processBatch({ records: typed("a") });
    },
  );
  assert(Object.getPrototypeOf(seen[0]) === Object.prototype);
  assertEquals(
    Reflect.ownKeys({ ...seen[0] }).filter((name) =>
      typeof name !== "string" || /json|text|bytes/.test(name)
    ),
    [],
  );
});
