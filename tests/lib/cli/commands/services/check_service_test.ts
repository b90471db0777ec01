/**
 * Goal: `check-service` names each mistake, and passes all that the contract allows. Method: small services
 * on real ports, each with one planted mistake or one oddity.
 */
import { fileURLToPath } from "node:url";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
} from "../../../../../lib/sdk/mod.ts";
import type { Handlers } from "../../../../../lib/core/net/rpc/handler.ts";
import { RpcServer } from "../../../../../lib/core/net/rpc/server.ts";
import type { MessageInit } from "../../../../../proto/codec.ts";
import type { Record } from "../../../../../proto/messages/common.ts";
import { LookupStatus } from "../../../../../proto/messages/lookup.ts";
import {
  type SinkServiceMethods,
  WriteStatus,
} from "../../../../../proto/messages/sink.ts";
import type { PullRequest } from "../../../../../proto/messages/source.ts";
import {
  type TransformResult,
  TransformStatus,
} from "../../../../../proto/messages/transform.ts";
import {
  adminService,
  healthService,
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../../../../proto/services.ts";
import { freePort } from "../../../../fixtures/process/free_ports.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";
import { runInProcess } from "../../../../fixtures/process/in_process.ts";
import { checkService } from "../../../../fixtures/services/checked.ts";

type Service = (server: RpcServer) => RpcServer;
type Change = (record: Record) => MessageInit<TransformResult> | [];

const { Success, Filtered, Split } = TransformStatus;
const kept = (record: Record) => ({
  originalId: record.id!,
  status: Success,
  outputRecords: [record],
});

const transform =
  (change: Change, { states = 0, takes = Infinity } = {}): Service =>
  (server) =>
    server.add(transformService, {
      ...states > 0 && { getCapabilities: () => ({ maxBatchSize: states }) },
      processBatch({ inputBatch }) {
        const { records } = inputBatch!;
        if (records.length <= takes) {
          return { results: records.flatMap(change).reverse() };
        }
        throw new ConveyorError(Code.ResourceExhausted, "too many");
      },
    });
const withNumber = (change: (number: bigint) => bigint) =>
  transform((record) => ({
    ...kept(record),
    originalId: {
      ...record.id,
      sequenceNumber: change(record.id!.sequenceNumber),
    },
  }));
const withOutput = (change: (record: Record) => MessageInit<Record>) =>
  transform((record) => ({ ...kept(record), outputRecords: [change(record)] }));

const sink = (handlers: Handlers<SinkServiceMethods>): Service => (server) =>
  server.add(sinkService, handlers);
const sinkOf = (status: WriteStatus, result: object) =>
  sink({
    writeBatch: ({ batch }) => ({
      status,
      results: batch!.records.map(({ id }) => ({ recordId: id!, ...result })),
    }),
  });
const lookupOf = (result: object): Service => (server) =>
  server.add(lookupService, {
    batchLookup: ({ records }) => ({
      results: records.map(({ id }) => ({ originalId: id!, ...result })),
    }),
  });

const startOf = ({ start }: PullRequest) => start[0]?.nextSequence ?? 1n;
/** A source of four batches with five records each. */
const source =
  (
    numberOf: (request: PullRequest, at: bigint) => bigint,
    ownId?: string,
  ): Service =>
  (server) =>
    server.add(sourceService, {
      async *pullRecords(request) {
        const sourceId = ownId ?? request.sourceId;
        for (let at = 0n; at < 20n; at += 5n) {
          yield {
            records: [0n, 1n, 2n, 3n, 4n].map((more) => ({
              id: { sourceId, sequenceNumber: numberOf(request, at + more) },
            })),
          };
        }
      },
    });

async function checked(service: Service, flags = "", env = {}) {
  const server = service(new RpcServer({}, () => {}));
  try {
    const address = await server.listen("127.0.0.1:0");
    return await checkService(`${address} ${flags}`, env);
  } finally {
    await server.close(1_000);
  }
}

const isJson = ({ payload }: Record) => payload[0] === 0x7b;
const parsing = (code: Code) =>
  transform((it) => {
    if (isJson(it)) return kept(it);
    throw new ConveyorError(code, "JSONDecodeError");
  });
const refusing = (recordAtFault: boolean) =>
  transform((it) =>
    isJson(it) ? kept(it) : { originalId: it.id!, status: 3, recordAtFault }
  );
const parsingSink = (retryable: boolean) =>
  sink({
    writeBatch: ({ batch }) => ({
      results: batch!.records.map((it) => ({
        recordId: it.id!,
        ...isJson(it) ? { success: true } : { error: "no JSON", retryable },
      })),
    }),
  });

const mistakes: readonly (readonly [said: string, Service])[] = [
  ["stop its lane. The call failed with UNKNOWN", parsing(Code.Unknown)],
  [
    "stop its lane. The call failed with UNAVAILABLE",
    parsing(Code.Unavailable),
  ],
  ["the status ERROR and record_at_fault", refusing(false)],
  ["an error and without retryable", parsingSink(true)],
  [
    "Results are missing for 1 of 3",
    transform((it) => it.id!.sequenceNumber === 2n ? [] : kept(it)),
  ],
  ["has no id", transform((it) => ({ status: Success, outputRecords: [it] }))],
  ["4294967307 was cut", withNumber((it) => it === 2n ** 32n + 11n ? 11n : it)],
  ["was cut or rounded", withNumber((it) => BigInt(Number(it)))],
  [
    "fails with large sequence numbers",
    withNumber((it) => BigInt.asIntN(64, it)),
  ],
  ["has several results", withNumber(() => 1n)],
  ["but the records had ids such as", withNumber((it) => it + 100n)],
  [
    "in place of the original's",
    transform((it) => kept({ ...it, id: { ...it.id!, sourceId: "made" } })),
  ],
  ["is unspecified", transform((it) => ({ ...kept(it), status: 0 }))],
  [
    "SUCCESS and no output",
    transform((it) => ({ ...kept(it), outputRecords: [] })),
  ],
  ["no id.source_id", withOutput(({ payload }) => ({ payload }))],
  [
    "lost its idempotency key",
    withOutput((it) => ({
      ...it,
      id: { ...it.id, idempotencyKey: new Uint8Array() },
    })),
  ],
  [
    "lost the field cells",
    withOutput(({ id, payload }) => ({ id: id!, payload })),
  ],
  [
    "max_batch_size of 100, but does not take 100",
    transform(kept, { states: 100, takes: 99 }),
  ],
  [
    "states no max_batch_size, but does not take 500",
    transform(kept, { takes: 64 }),
  ],
  ["is unspecified", lookupOf({})],
  [
    "not UTF-8",
    lookupOf({
      status: LookupStatus.Found,
      lookupData: { a: Uint8Array.of(255) },
    }),
  ],
  [
    "has no BatchLookup",
    (it) =>
      it.add(lookupService, {
        getCapabilities: () => ({ supportsBatch: true }),
      }),
  ],
  ["Results are missing for 3 of 3", sink({ writeBatch: () => ({}) })],
  ["neither success nor an error", sinkOf(WriteStatus.Success, {})],
  [
    "answers PENDING",
    sink({
      writeBatch: () => ({ status: WriteStatus.Pending }),
      flush: () => ({ success: true }),
    }),
  ],
  ["ignores the start positions", source((_, at) => at)],
  ["a restart loses a record", source((it, at) => startOf(it) + 1n + at)],
  ["do not rise", source((it, at) => startOf(it) + at % 5n)],
  ["no id.source_id", source((it, at) => startOf(it) + at, "")],
  [
    "NOT_SERVING",
    (it) =>
      transform(kept)(it).add(healthService, { check: () => ({ status: 2 }) }),
  ],
  [
    "NOT_SERVING",
    (it) =>
      transform(kept)(it).add(healthService, {
        check: ({ service }) => ({ status: service ? 2 : 1 }),
      }),
  ],
  ["never calls WriteStream", sink({ async *writeStream() {} })],
  [
    "never calls ProcessStream",
    (it) => it.add(transformService, { async *processStream() {} }),
  ],
  [
    "never calls ProcessStream",
    (it) =>
      it.add(transformService, {
        getCapabilities: () => ({}),
        async *processStream() {},
      }),
  ],
  ["It answers TIMEOUT", lookupOf({ status: LookupStatus.Timeout })],
  [
    "raise --timeout-ms",
    transform((it) => {
      if (it.id!.sequenceNumber < 2n ** 32n) return kept(it);
      throw new ConveyorError(Code.DeadlineExceeded, "too slow");
    }),
  ],
  ["Check the port", (it) => it.add(healthService, {})],
  [
    "This is a router",
    (it) => it.add(adminService, { listPipelines: () => ({}) }),
  ],
];

Deno.test("check-service names each planted mistake, and no other", async () => {
  for (const [said, service] of mistakes) {
    const { code, wrong } = await checked(
      service,
      "--allow-writes --full-batch",
    );
    assertEquals([code, wrong.length], [1, 1], `${said}: ${wrong}`);
    assertStringIncludes(wrong[0]!, said);
  }
});

Deno.test("check-service sends a large batch only with --full-batch", async () => {
  const sent = async (states: number, flags = ""): Promise<number> => {
    let count = 0;
    const counting = transform((it) => (count++, kept(it)), { states });
    assertEquals((await checked(counting, flags)).code, 0);
    return count;
  };
  assertEquals([await sent(0), await sent(512), await sent(8)], [7, 7, 15]);
  assertEquals(await sent(0, "--full-batch"), 507);
});

const oddities: { readonly [name: string]: Service } = {
  "INVALID_ARGUMENT for a bad record": parsing(Code.InvalidArgument),
  "record_at_fault": refusing(true),
  "a sink that refuses a bad record": parsingSink(false),
  "partial ids": transform((it) => ({
    ...kept(it),
    originalId: { ...it.id, idempotencyKey: new Uint8Array() },
  })),
  "splits with new ids": transform((it) => ({
    originalId: it.id!,
    status: Split,
    outputRecords: [it, { ...it, id: { sourceId: "part" } }],
  })),
  "SUCCESS for a split": transform((it) => ({
    ...kept(it),
    outputRecords: [it, it],
  })),
  "a rollback": sinkOf(WriteStatus.Failed, { success: true }),
  "room for one record": sink({
    getCapacity: () => ({ availableCapacity: 1n }),
    writeBatch: ({ batch }) => ({
      results: [{ recordId: batch!.records[0]!.id!, success: true }],
    }),
  }),
  "batches that it does not state": (it) =>
    it.add(lookupService, {
      getCapabilities: () => ({}),
      batchLookup: ({ records }) => ({
        results: records.map(({ id }) => ({ originalId: id!, status: 2 })),
      }),
    }),
  "health checks that fail": (it) =>
    transform(kept)(it).add(healthService, {
      check: () => Promise.reject(new Error()),
    }),
  "a filter": transform(({ id }) => ({ originalId: id!, status: Filtered })),
  "one record a call": transform(kept, { states: 1, takes: 1 }),
  "refused samples": transform(({ id }) => ({ originalId: id!, status: 3 })),
  "an exception for the samples": transform(() => {
    throw new ConveyorError(Code.Unknown, "KeyError: 'amount'");
  }),
  "held records": lookupOf({ notTried: true }),
  "a lookup without batches": (it) =>
    it.add(lookupService, {
      lookup: ({ inputRecord }) => ({
        originalId: inputRecord!.id!,
        status: 2,
      }),
    }),
  "a status without results": sink({ writeBatch: () => ({ status: 1 }) }),
  "results without a status": sinkOf(0, { success: true }),
  "a sink that refuses": sinkOf(WriteStatus.Failed, { error: "no column" }),
  "gaps in the numbers": source((it, at) => startOf(it) + at * 7n),
  "a name of its own": source((it, at) => startOf(it) + at, "own"),
};

Deno.test("check-service passes all that the contract allows", async () => {
  for (const [name, service] of Object.entries(oddities)) {
    const { code, wrong, roles } = await checked(service, "--allow-writes");
    assertEquals([code, wrong, roles.length], [0, [], 1], name);
  }
});

Deno.test("check-service passes the services of the kit, and finds their roles", async () => {
  const options = { address: "127.0.0.1:0", signals: false };
  const services = {
    transform: serveTransform((it) => ({ ...it, json: [it.json] }), options),
    lookup: serveLookup(({ json }) => ({ id: `${json.id}` }), options),
    sink: serveSink(({ json }) => void json, options),
    source: serveSource(async function* ({ sourceId, positions }) {
      for (let n = positions.get(0) ?? 1n;; n++) {
        yield { id: { sourceId, sequenceNumber: n } };
      }
    }, options),
  };
  for (const [role, started] of Object.entries(services)) {
    await using server = await started;
    const found = await checkService(`${server.address} --allow-writes`);
    assertEquals([found.roles, found.wrong, found.unchecked], [[role], [], []]);
    const other = role === "sink" ? "source" : "sink";
    const { wrong } = await checkService(`${server.address} --role ${other}`);
    assertStringIncludes(wrong[0]!, `It is no ${other}`);
  }
});

Deno.test("check-service writes and acknowledges only with --allow-writes", async () => {
  const calls: string[] = [];
  const both: Service = (server) =>
    server.add(sinkService, {
      writeBatch: () => (calls.push("write"), { status: WriteStatus.Success }),
      flush: () => (calls.push("flush"), {}),
    }).add(sourceService, {
      async *pullRecords(request) {
        const { sourceId } = request;
        yield {
          records: [{ id: { sourceId, sequenceNumber: startOf(request) } }],
        };
      },
      acknowledge: () => (calls.push("ack"), {}),
    });
  const { code, roles, unchecked } = await checked(both);
  assertEquals([code, roles, calls], [0, ["sink", "source"], []]);
  assertEquals(unchecked.map((it) => it.includes("--allow-writes")), [
    true,
    true,
  ]);
  assertEquals((await checked(both, "--allow-writes")).unchecked, []);
  assertEquals(calls, ["write", "write", "write", "ack"]);
});

Deno.test("check-service sends the samples of a file, with the flags of push", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/a.csv`, "city\nOslo\n");
    const seen = new Set<string>();
    const service: Service = (server) =>
      server.add(lookupService, {
        batchLookup({ lookupId, keyFields, records }) {
          for (const { payload, metadata } of records) {
            const key = metadata[keyFields[0]!];
            seen.add(`${lookupId} ${key} ${new TextDecoder().decode(payload)}`);
          }
          return {
            results: records.map(({ id }) => ({ originalId: id!, status: 2 })),
          };
        },
      });
    await checked(service, `-f ${folder}/a.csv --metadata zip=7 --name towns`);
    assertEquals(
      [...seen],
      ['towns 7 {"city":"Oslo"}', "towns 7 check-service: no JSON"],
    );
  }));

Deno.test("check-service never sends the token of the routers", async () => {
  const seen = new Set<unknown>();
  const guarded: Service = (server) =>
    server.add(transformService, {
      processBatch(_, { metadata }) {
        seen.add(metadata.authorization?.[0]);
        throw new ConveyorError(Code.Unauthenticated, "who are you?");
      },
    });
  const env = {
    CONVEYOR_BEARER_TOKEN: "router",
    CONVEYOR_TLS_CA: "absent.pem",
  };
  assertStringIncludes(
    (await checked(guarded, "", env)).wrong[0]!,
    "--bearer-token",
  );
  await checked(guarded, "--bearer-token flag", env);
  await checked(guarded, "", { ...env, CONVEYOR_SERVICE_BEARER_TOKEN: "own" });
  assertEquals([...seen], [undefined, "Bearer flag", "Bearer own"]);
  const help = await runInProcess("conveyor", ["help", "check-service"], {});
  assertStringIncludes(help.stdout, "[CONVEYOR_SERVICE_BEARER_TOKEN]");
});

Deno.test("check-service names a wrong port, and a wrong use of TLS", async () => {
  const pem = (name: string) =>
    fileURLToPath(
      new URL(`../../../../fixtures/net/tls/${name}`, import.meta.url),
    );
  const [cert, key] = ["server.pem", "server.key"]
    .map((name) => Deno.readTextFileSync(pem(name))) as [string, string];
  const options = { address: "127.0.0.1:0", signals: false };
  await using plain = await serveSink(() => {}, options);
  await using secure = await serveSink(() => {}, {
    ...options,
    tls: { cert, key },
  });
  const faults = {
    "a gRPC server listens": `127.0.0.1:${freePort()}`,
    "write https://": `http://${secure.address}`,
    "does not trust": `https://${secure.address}`,
    "use http://": `https://${plain.address}`,
  };
  await Promise.all(
    Object.entries(faults).map(async ([said, url]) => {
      const { code, wrong } = await checkService(`${url} --timeout-ms 2000`);
      assertEquals(code, 69);
      assertStringIncludes(wrong[0]!, said);
    }),
  );
  const line =
    `https://${secure.address} --tls-server-name localhost --tls-ca ${
      pem("ca.pem")
    }`;
  assertEquals((await checkService(line)).wrong, []);
});
