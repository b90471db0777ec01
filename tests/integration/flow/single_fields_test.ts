/**
 * Goal: every protobuf library reads the same id and time from the router's records, as none has a
 * singular field twice. Method: the bytes that an exactly-once sink and a consumer get, read by protobufjs 7,
 * which keeps the last of two fields, and by Python and Go, which merge them.
 */
import { fileURLToPath } from "node:url";
import { assert, assertEquals } from "@std/assert";
import protobuf from "protobufjs-7";
import {
  AckStatus,
  RegistryClient,
  ServiceType,
  WriteStatus,
} from "@conveyor/grpc";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import { RpcServer } from "../../../lib/core/net/rpc/server.ts";
import { descriptorSetBase64 } from "../../../proto/descriptor_set.ts";
import { FieldReader } from "../../../proto/field_reader.ts";
import type { SinkServiceMethods } from "../../../proto/messages/sink.ts";
import { rawCodec, serviceOf } from "../../../proto/service.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { methods, sourceId } from "../../fixtures/services/consumer.ts";
import {
  runBesideStubs,
  stubsMissing,
} from "../../fixtures/services/python.ts";
import { isInstalled } from "../../http2/tools.ts";

const sinkService = serviceOf<SinkServiceMethods>("conveyor.sink.SinkService");
const root = fileURLToPath(new URL("../../../", import.meta.url));

interface RawSink {
  readonly writeBatch: Omit<SinkServiceMethods["writeBatch"], "request"> & {
    request: Uint8Array;
  };
}

/** A RecordBatch in protobuf's JSON. */
interface Batch {
  readonly records: readonly {
    readonly id: {
      sourceId: string;
      sequenceNumber: string;
      idempotencyKey: string;
    };
  }[];
}

/** The values of the fields of a message that are messages, texts or bytes, by number. */
function fieldsOf(message: Uint8Array): Map<number, Uint8Array[]> {
  const fields = new Map<number, Uint8Array[]>();
  for (const reader = new FieldReader(message); reader.pos < reader.end;) {
    const tag = reader.field();
    const start = reader.pos;
    reader.skipValue(tag);
    const earlier = fields.get(tag >>> 3) ?? [];
    fields.set(tag >>> 3, [...earlier, message.subarray(start, reader.pos)]);
  }
  return fields;
}

/** One RecordBatch: a record as the sink got it, and then as the consumer got it. */
async function delivered(): Promise<Uint8Array> {
  await using setup = await RouterSetup.start();
  const written = Promise.withResolvers<Uint8Array>();
  const { writeBatch } = sinkService.methods;
  const sink = setup.own(new RpcServer(undefined, () => {}));
  sink.add<RawSink>({
    ...sinkService,
    methods: { writeBatch: { ...writeBatch, request: rawCodec } },
  }, {
    writeBatch: (request: Uint8Array) => {
      written.resolve(Uint8Array.from(request));
      return { status: WriteStatus.Success };
    },
  });
  const port = Number((await sink.listen("127.0.0.1:0")).split(":")[1]);
  await setup.own(await RegistryClient.connect(setup.url)).register({
    identity: {
      serviceId: "store-1",
      name: "store",
      serviceType: ServiceType.Sink,
      capabilities: ["exactly_once"],
    },
    endpoint: { host: "127.0.0.1", port },
  });
  const { stages, edges, ...rest } = line("store");
  const labels = { "conveyor/delivery": "pull" };
  await (await setup.admin()).createPipeline({
    ...rest,
    stages: [...stages, {
      ...stages[1],
      id: "out",
      serviceSelector: { labels },
    }],
    edges: [...edges, { fromStage: "numbers", toStage: "out" }],
  });
  const source = await setup.source();
  const pushed = source.push([{
    ...numbers(1, 5)[0],
    ingestionTime: { seconds: 7n },
  }]);
  const channel = await Channel.connect(setup.url);
  setup.own({ [Symbol.asyncDispose]: () => channel.close() });
  const consumer = { sourceId, consumerId: "reader" };
  const pull = { ...methods.pullRecords, response: rawCodec };
  for await (const message of channel.stream(pull, onlyItem(consumer))) {
    const pulled = Uint8Array.from(message);
    const recordId = methods.pullRecords.response.decode(pulled).records[0]!.id;
    const recordAcks = [{ recordId, status: AckStatus.Accepted }];
    await channel.unary(methods.acknowledge, { ...consumer, recordAcks });
    await pushed;
    const [batch] = fieldsOf(await written.promise).get(2)!;
    return Uint8Array.from([...batch!, ...pulled]);
  }
  throw new Error("the pull ended without a record");
}

function assertWholeIds({ records }: Batch): void {
  assertEquals(records.map(({ id }) => id.sourceId), ["numbers", sourceId]);
  assertEquals(records[0]!.id.sequenceNumber, "5");
  for (const { id } of records) assert(id.idempotencyKey, "the id has no key");
}

Deno.test("a sink and a consumer get no field twice, and protobufjs 7 reads whole ids", async () => {
  const batch = await delivered();
  for (const record of fieldsOf(batch).get(2)!) {
    const fields = fieldsOf(record);
    assertEquals([...fields.keys()], [1, 4, 7]);
    for (
      const values of [
        ...fields.values(),
        ...fieldsOf(fields.get(1)![0]!).values(),
      ]
    ) {
      assertEquals(values.length, 1);
    }
  }
  const text = await Deno.readTextFile(`${root}proto/common.proto`);
  const type = protobuf.parse(text).root.addJSON(
    protobuf.common.get("google/protobuf/timestamp.proto")!.nested!,
  )
    .lookupType("conveyor.common.RecordBatch");
  assertWholeIds(
    type.toObject(type.decode(batch), {
      longs: String,
      bytes: String,
    }) as Batch,
  );
});

testOrSkip(stubsMissing(), "Python reads whole ids", async () => {
  await using python = await runBesideStubs(`
import common_pb2
from google.protobuf.json_format import MessageToJson
print(MessageToJson(common_pb2.RecordBatch.FromString(bytes.fromhex("${
  (await delivered()).toHex()
}"))))`);
  assertWholeIds(await new Response(python.stdout).json());
});

testOrSkip(
  isInstalled("go") ? undefined : "go is not installed",
  "Go reads whole ids",
  () =>
    inFolder(async (folder) => {
      await Deno.writeFile(
        `${folder}/set`,
        Uint8Array.fromBase64(descriptorSetBase64),
      );
      await Deno.writeFile(`${folder}/batch`, await delivered());
      const { success, stdout, stderr } = await new Deno.Command("go", {
        args: ["run", ".", `${folder}/set`, `${folder}/batch`],
        cwd: `${root}tests/fixtures/formats/go_reader`,
      }).output();
      assert(success, new TextDecoder().decode(stderr));
      assertWholeIds(await new Response(stdout).json());
    }),
);
