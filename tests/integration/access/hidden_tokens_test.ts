/** Goal: no output of a router shows the token of a stage. Method: services quote their token in each kind of error. */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { configureLog } from "../../../lib/base/log.ts";
import { HiddenTokens } from "../../../lib/router/hosting/addresses/hidden_tokens.ts";
import type { CallContext } from "../../../lib/core/net/rpc/handler.ts";
import { LookupStatus } from "../../../proto/messages/lookup.ts";
import { WriteStatus } from "../../../proto/messages/sink.ts";
import { TransformStatus } from "../../../proto/messages/transform.ts";
import {
  healthService,
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../../proto/services.ts";
import { chain } from "../../fixtures/releases/pipelines.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { PlainServer } from "../../fixtures/services/plain_services.ts";
import { until } from "../../fixtures/time/until.ts";

const secret = "k7Qz-93xw-Lm20";
const quoted = ({ metadata }: CallContext) => `bad ${metadata.authorization}`;

function refuse(_request: unknown, call: CallContext): never {
  throw new ConveyorError(Code.PermissionDenied, quoted(call));
}

function refusesCalls(): PlainServer {
  return new PlainServer()
    .add(healthService, { check: refuse })
    .add(sourceService, { pullRecords: refuse, getWatermark: refuse })
    .add(transformService, { processBatch: refuse, getCapabilities: refuse })
    .add(lookupService, { batchLookup: refuse })
    .add(sinkService, { writeBatch: refuse });
}

function refusesRecords(): PlainServer {
  return new PlainServer().add(transformService, {
    processBatch: ({ inputBatch }, call) => ({
      results: inputBatch!.records.map(({ id }) => ({
        originalId: id,
        status: TransformStatus.Error,
        recordAtFault: true,
        errorMessage: quoted(call),
      })),
    }),
  }).add(lookupService, {
    batchLookup: ({ records }, call) => ({
      results: records.map(({ id }) => ({
        originalId: id,
        status: LookupStatus.Error,
        recordAtFault: true,
        errorMessage: quoted(call),
      })),
    }),
  }).add(sinkService, {
    writeBatch: ({ batch }, call) => ({
      status: WriteStatus.Failed,
      results: batch!.records.map(({ id }) => ({
        recordId: id,
        error: quoted(call),
      })),
    }),
  });
}

const cases = [
  {
    what: "a call",
    serve: refusesCalls,
    roles: ["source", "transform", "lookup", "sink"],
    command: ["status"],
  },
  {
    what: "a record",
    serve: refusesRecords,
    roles: ["transform", "lookup", "sink"],
    command: ["letters", "list", "--pipeline"],
  },
];

for (const { what, serve, roles, command } of cases) {
  Deno.test(`the error for ${what} shows the reference in place of the token`, async () => {
    const outputs: string[] = [];
    using stack = new DisposableStack();
    configureLog({ level: "DEBUG", write: (line) => outputs.push(line) });
    stack.defer(configureLog);
    await using server = await serve().listen();
    await using router = await EmbeddedRouter.start();
    await Deno.writeTextFile(`${router.folder}/token`, secret);
    const token = `\${file:${router.folder}/token}`;
    const said = async (...words: string[]) => {
      const { stdout, stderr } = await router.ctl(...words, "-o", "json");
      outputs.push(stdout, stderr);
      return stdout;
    };
    for (const role of roles) {
      const keys = role === "lookup" && { key_fields: ["json.n"] };
      outputs.push(
        await router.apply(JSON.stringify(chain(role, {
          ...role !== "source" &&
            { in: { connector: { generate: { count: 1 } } } },
          service: { [role]: { url: server.url, token, ...keys } },
          ...role !== "sink" && { out: { connector: { log: {} } } },
        }))),
      );
      await until(async () =>
        (await said(...command, role)).includes("bad Bearer")
      );
      assert(
        (await said(...command, role)).includes(`bad Bearer ${token}`),
        role,
      );
      await said("trace", `${role}/in`, "1");
    }
    await said("problems");
    assertEquals(outputs.filter((each) => each.includes(secret)), []);
  });
}

Deno.test("a token stays hidden after the next one has come", () => {
  const tokens = new HiddenTokens("…");
  tokens.add(secret);
  tokens.add("the-next-one");
  assertEquals(tokens.hide(`${secret}, the-next-one`), "…, …");
});
