/**
 * Goal: a limited token reaches its own names and no others, with each method. Method: a router and a sidecar in this
 * process. The requests are made from the wire contract, not from the table that the router uses.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  AdminClient,
  CheckpointClient,
  Code,
  DeadLetterClient,
  RegistryClient,
  ServiceType,
  Sidecar,
  SourceClient,
} from "@conveyor/grpc";
import { asConveyorError, ConveyorError } from "../../../lib/base/errors.ts";
import { configureLog } from "../../../lib/base/log.ts";
import { permittedAt } from "../../../lib/core/net/access/method_roles.ts";
import type { Role } from "../../../lib/core/net/access/roles.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { onlyItem } from "../../../lib/core/net/only_item.ts";
import { codecOf } from "../../../proto/codec.ts";
import { type Field, Type } from "../../../proto/declarations.ts";
import { schema } from "../../../proto/schema.ts";
import { rawCodec } from "../../../proto/service.ts";
import {
  adminService,
  jointService,
  recordTailService,
} from "../../../proto/services.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  servedPaths,
  tokenOf,
  tokensFor,
} from "../../fixtures/net/role_tokens.ts";
import {
  limitedRoles,
  pipelineThrough,
  teamToken,
  teamTokens,
} from "../../fixtures/net/team_tokens.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

configureLog({ level: "ERROR" });
const tokens = tokensFor() + teamTokens("shop");
const access = { tokens, nodeToken: tokenOf("node") };
const shop = (role: Role) => ({ bearerToken: teamToken("shop", role) });
const full = (role: Role) => ({ bearerToken: tokenOf(role) });

const nameField =
  /(source|pipeline|service|sidecar|group|consumer)Ids?$|serviceNames?$|sourceOffsets$/i;
const otherNameFields = ["identity.name"];

/** Fields that look like names, with the reason why the table need not check them. */
const unchecked: readonly (readonly [path: RegExp, why: string])[] = [
  [/Acknowledge recordAcks\./, "only the consumer's own records can be acked"],
  [/Coordinator\/\w+ directory\./, "the handler filters the directory"],
  [/Coordinator\/Heartbeat serviceHealth\./, "only the pod's services count"],
  [/GetSourceNeeds sources\./, "the answer sends such a source to a router"],
  [/ReceiveRecords batch\./, "a transform can give its outputs any source id"],
  [/PassCall sidecarId/, "the sidecar compares it with its own id"],
];

const closedToTeams =
  /Pipeline$(?<!(Get|Enable|Disable)Pipeline)|ChangePipelines|backup\.|Raft|Founding|Move|LetterSpares|GetActivity|GetBlockedHere|Placement\/(?!ReserveRate)|ClusterService\/(?!ListNodes|Status)/;

function requestTypeAt(path: string): Type {
  const [, service, method] = path.split("/");
  return schema.lookupService(service!).methods
    .find(({ name }) => name === method)!.request;
}

/** The paths of the fields with names, each as its list of fields. */
function namesIn(type: Type, above: readonly Field[] = []): Field[][] {
  if (above.some(({ parent }) => parent === type)) return [];
  // The records of a dead letter are its content.
  if (above[0]?.name === "letters" && type.name === "Record") return [];
  // A limited token may send no pipeline at all.
  if (type.name === "PipelineConfig") return [];
  return type.fields.flatMap((field) => {
    const path = [...above, field];
    const isName = nameField.test(field.name) ||
      otherNameFields.includes(textOf(path));
    if (isName && (field.keyType ?? field.type) === "string") return [path];
    return field.resolvedType instanceof Type && !field.keyType
      ? namesIn(field.resolvedType, path)
      : [];
  });
}

function textOf(path: readonly Field[]): string {
  return path.map(({ name }) => name).join(".");
}

/** A request with a name of the team in each field, except in `foreign`. Protobuf merges the joined messages. */
function requestOf(type: Type, foreign?: string): Uint8Array {
  // A push reads only the last batch of a message.
  const isLast = (path: Field[]) => Number(textOf(path) === foreign);
  return new Uint8Array(
    namesIn(type).sort((a, b) => isLast(a) - isLast(b)).flatMap((path) => {
      const name = textOf(path) === foreign ? "payroll" : "shop-a";
      const message = path.reduceRight<unknown>(
        (inner, { name: key, keyType, repeated }) => ({
          [key]: keyType ? { [name]: {} } : repeated ? [inner] : inner,
        }),
        name,
      );
      return [...codecOf(type).encode(message as object)];
    }),
  );
}

async function errorOf(
  channel: Channel,
  path: string,
  request: Uint8Array,
  timeoutMs: number,
): Promise<ConveyorError | undefined> {
  const method = { path, request: rawCodec, response: rawCodec };
  const answers = channel.stream(
    { ...method, kind: "bidi" },
    onlyItem(request),
    { timeoutMs },
  );
  try {
    await Array.fromAsync(answers);
    return undefined;
  } catch (error) {
    return asConveyorError(error);
  }
}

async function tryMethod(
  channel: Channel,
  role: Role,
  path: string,
): Promise<boolean> {
  const type = requestTypeAt(path), permitted = permittedAt(path);
  const may = permitted === "anyone" ||
    permitted.includes(role) && !closedToTeams.test(path);
  const own = await errorOf(channel, path, requestOf(type), may ? 2e3 : 6e4);
  if (own?.code === Code.Unimplemented) return false;
  const isLimited = /needs the role|is limited to/.test(own?.message ?? "");
  assertEquals(isLimited, !may, `${role} ${path}: ${own?.message}`);
  for (const field of may ? namesIn(type).map(textOf) : []) {
    if (unchecked.some(([it]) => it.test(`${path} ${field}`))) continue;
    const error = await errorOf(channel, path, requestOf(type, field), 2e4);
    // On a busy machine, the first call can have ended before this answer.
    if (error?.code === Code.Unimplemented) return false;
    assertEquals(
      error?.code,
      Code.PermissionDenied,
      `${role} ${path} ${field}`,
    );
    assertStringIncludes(
      error!.message,
      `"shop ${role}" is limited to shop-*, but the call names "payroll"`,
    );
  }
  return true;
}

Deno.test("each limited role is tried against every method, with its own name and with another in each field", async () => {
  await using setup = await RouterSetup.start({ access, drainTimeoutMs: 1 });
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: setup.url,
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    settings: { access, drainTimeoutMs: 1 },
  });
  const untried = new Set(servedPaths());
  for (const url of [setup.url, `http://${(await sidecar.start()).grpc}`]) {
    await Promise.all(limitedRoles.map(async (role) => {
      const channel = await Channel.connect(url, shop(role));
      setup.own({ [Symbol.asyncDispose]: () => channel.close() });
      await Promise.all(
        servedPaths().map(async (path) => {
          if (await tryMethod(channel, role, path)) untried.delete(path);
        }),
      );
    }));
  }
  // Only the port for other routers serves these, and their rows refuse each limited token.
  assertEquals([...untried].filter((it) => !closedToTeams.test(it)), []);
});

async function shopRouter(required = true) {
  const setup = await RouterSetup.start({ access: { ...access, required } });
  const stored: number[] = [];
  await setup.sink("shop-store", (it) => void stored.push(numberOf(it)), {
    register: {
      router: setup.url,
      service: { serviceId: "shop-store-1", name: "shop-store" },
      connect: shop("service"),
    },
  });
  const admin = setup.own(
    await AdminClient.connect(setup.url, full("operator")),
  );
  for (const id of ["shop-web", "payroll"]) {
    await admin.createPipeline(pipelineThrough(id, id, "shop-store"));
  }
  const refusals = async () =>
    (await admin.metrics())["conveyor_calls_without_role_total"];
  return { setup, admin, stored, refusals };
}

Deno.test("an open stream ends when its token loses the name, and the producer gets the reason", async () => {
  const { setup, stored, refusals } = await shopRouter();
  await using _ = setup;
  await using source = await SourceClient.connect(
    setup.url,
    "shop-web",
    shop("source"),
  );
  await source.push(numbers(2));
  const renew = (patterns: string) =>
    setup.router.renew({ tokens: tokensFor() + teamTokens("shop", patterns) });
  renew("shop-*,carts");
  await source.push(numbers(2, 3));
  assertEquals(await refusals(), 0);
  renew("shop-s*");
  const { message } = await rejection(
    source.push(numbers(2, 5)),
    Code.PermissionDenied,
  );
  assertStringIncludes(message, 'shop-s*, but the call names "shop-web"');
  assertEquals(stored, [1, 2, 3, 4]);
  assert((await refusals())! > 0);
});

Deno.test("optional tokens serve and count a call beyond the limits", async () => {
  const { setup, stored, refusals } = await shopRouter(false);
  await using _ = setup;
  await using team = await AdminClient.connect(setup.url, shop("operator"));
  await team.createPipeline(pipelineThrough("shop-b", "shop-b", "shop-store"));
  assertEquals(await refusals(), 1);
  assertEquals((await team.listPipelines()).length, 3);
  await using source = await SourceClient.connect(
    setup.url,
    "payroll",
    shop("source"),
  );
  await source.push(numbers(2));
  assertEquals(stored, [1, 2]);
  assert((await refusals())! > 1);
});

Deno.test("the router says why a limited operator cannot apply a pipeline", async () => {
  const { setup } = await shopRouter();
  await using _ = setup;
  await using team = await AdminClient.connect(setup.url, shop("operator"));
  const { message } = await rejection(
    team.createPipeline(pipelineThrough("shop-b", "shop-b", "shop-store")),
    Code.PermissionDenied,
  );
  assertStringIncludes(message, "a pipeline can name any secret");
});

Deno.test("a source cannot take another team's source id by its label", async () => {
  const { setup } = await shopRouter();
  await using _ = setup;
  await using registry = await RegistryClient.connect(
    setup.url,
    shop("service"),
  );
  const register = (sourceId: string) =>
    registry.register({
      identity: {
        serviceId: "shop-1",
        name: "shop-b",
        serviceType: ServiceType.Source,
      },
      metadata: { labels: { "conveyor/source-id": sourceId } },
    });
  const error = await rejection(register("payroll"), Code.PermissionDenied);
  assertStringIncludes(error.message, 'the call names "payroll"');
  await register("shop-web");
});

Deno.test("a joint pause changes nothing if it names the pipeline of another team", async () => {
  const { setup, admin } = await shopRouter();
  await using _ = setup;
  const channel = await Channel.connect(setup.url, shop("operator"));
  setup.own({ [Symbol.asyncDispose]: () => channel.close() });
  for (const field of ["disable", "enable"]) {
    const { message } = await rejection(
      channel.unary(jointService.methods.changePipelines, {
        [field]: ["shop-web", "payroll"],
      }),
      Code.PermissionDenied,
    );
    assertStringIncludes(message, 'the call names "payroll"');
  }
  assertEquals((await admin.listPipelines()).length, 2);
});

Deno.test("a batch is refused whole if a later record has the source id of another team", async () => {
  const { setup, stored } = await shopRouter();
  await using _ = setup;
  const channel = await Channel.connect(setup.url, shop("source"));
  setup.own({ [Symbol.asyncDispose]: () => channel.close() });
  const records = numbers(3).map(({ id, payload }, at) => ({
    id: { ...id, sourceId: at === 1 ? "payroll" : "shop-web" },
    payload,
  }));
  const init = { init: { sourceId: "shop-web" } },
    batch = { batch: { records } };
  const paths = ["source.SourceRouter", "sidecar.SidecarDataPlane"]
    .map((service) => `/conveyor.${service}/PushRecords`);
  for (const path of paths) {
    const codec = codecOf(requestTypeAt(path));
    const messages = path.includes("Plane") ? [init, batch] : [batch];
    const answers = channel.stream(
      { path, kind: "bidi", request: rawCodec, response: rawCodec },
      ReadableStream.from(messages.map((each) => codec.encode(each).slice())),
    );
    const error = await rejection(
      Array.fromAsync(answers),
      Code.PermissionDenied,
    );
    assertStringIncludes(error.message, 'the call names "payroll"');
  }
  assertEquals(stored, []);
});

Deno.test("a tail ends when a rename gives its pipeline to another team", async () => {
  const { setup, admin } = await shopRouter();
  await using _ = setup;
  const channel = await Channel.connect(setup.url, shop("operator"));
  setup.own({ [Symbol.asyncDispose]: () => channel.close() });
  const rename = (was: string, id: string) =>
    admin.updatePipeline(was, {
      ...pipelineThrough(id, "shop-web", "shop-store"),
      was,
    });
  await rename("shop-web", "shop-site");
  const request = { pipelineId: "shop-site", stageId: "s1" };
  const tail = channel.stream(
    recordTailService.methods.tail,
    onlyItem(request),
  );
  await tail.next();

  await rename("shop-site", "shop-front");
  const source = setup.own(
    await SourceClient.connect(setup.url, "shop-web", full("source")),
  );
  await source.push(numbers(1));
  assertEquals((await tail.next()).value.records.length, 1);

  await rename("shop-front", "hr-site");
  const { message } = await rejection(Array.fromAsync(tail), Code.Unavailable);
  assertStringIncludes(message, 'but the call names "shop-site"');
});

Deno.test("the global watermark and the holders count only what a token reaches", async () => {
  const { setup, admin } = await shopRouter();
  await using _ = setup;
  const marks = async (as) =>
    setup.own(await CheckpointClient.connect(setup.url, as));
  const [all, own] = [await marks(full("source")), await marks(shop("source"))];
  await all.reportWatermark({
    sourceId: "payroll",
    timestamp: { seconds: 1n },
  });
  const slowest = async (client) => {
    const mark = { sourceId: "shop-web", timestamp: { seconds: 9n } };
    return (await client.reportWatermark(mark)).currentGlobalWatermark.sourceId;
  };
  assertEquals(
    [await slowest(all), await slowest(own)],
    ["payroll", "shop-web"],
  );

  await setup.sink("picky", () => {
    throw new ConveyorError(Code.InvalidArgument, "bad");
  }, {
    register: {
      router: setup.url,
      service: { serviceId: "picky-1", name: "picky" },
      connect: full("service"),
    },
  });
  for (const [id, count] of [["shop-bad", 1], ["hr-bad", 2]]) {
    await admin.createPipeline(pipelineThrough(id, id, "picky"));
    await using source = await SourceClient.connect(
      setup.url,
      id,
      full("source"),
    );
    await source.push(numbers(count));
  }
  const held = async (as) => {
    await using letters = await DeadLetterClient.connect(setup.url, as);
    return (await letters.holders())[0].count;
  };
  await until(async () => await held(full("viewer")) === 3n);
  assertEquals(await held(shop("viewer")), 1n);
});

Deno.test("a refusal has the other readers in `related`, as far as the token reaches them", async () => {
  const { setup, admin } = await shopRouter();
  await using _ = setup;
  await admin.createPipeline(pipelineThrough("hr-spy", "shop-web", "hr-store"));
  const refusal = async (as) => {
    const channel = await Channel.connect(setup.url, as);
    setup.own({ [Symbol.asyncDispose]: () => channel.close() });
    const { disablePipeline } = adminService.methods;
    const call = channel.unary(disablePipeline, { pipelineId: "shop-web" });
    return await rejection(call, Code.FailedPrecondition);
  };
  const [whole, limited] = [
    await refusal(full("operator")),
    await refusal(shop("operator")),
  ];
  assertEquals(limited.message, whole.message);
  assertEquals(whole.related[0].names, ["hr-spy", "shop-web"]);
  assertEquals(limited.related, [{
    kind: "pipeline",
    names: ["shop-web"],
    hidden: 1,
    command: "disable",
  }]);
  const { message } = await rejection(
    admin.disablePipeline("shop-web"),
    Code.FailedPrecondition,
  );
  assertStringIncludes(message, 'run "conveyor disable hr-spy shop-web"');
});
