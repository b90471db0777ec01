/**
 * Goal: a service with `requiredToken` serves only callers with the token, and a wrong token costs no record.
 * Method: direct calls, and a router and a sidecar in this process. No leak checks: grpc-js may still be dialling.
 */
import {
  assert,
  assertEquals,
  assertRejects,
  assertStringIncludes,
} from "@std/assert";
import { Sidecar } from "@conveyor/grpc";
import {
  type ConnectorOptions,
  serveLookup,
  serveSink,
  serveSource,
  serveTransform,
} from "@conveyor/grpc/connector";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { HealthCheckResponseServingStatus as Serving } from "../../../proto/messages/health.ts";
import { healthService, sinkService } from "../../../proto/services.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { chain } from "../../fixtures/releases/pipelines.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const secret = "k7Qz-93xw-Lm20";
const guarded = { ...local, requiredToken: secret };
const count = 20;
const all = Array.from({ length: count }, (_, at) => at + 1);

function test(name: string, fn: () => Promise<void>): void {
  Deno.test({ name, sanitizeOps: false, sanitizeResources: false, fn });
}

/** Writes one record. Resolves with the error, if the sink refuses it. */
async function write(
  url: string,
  bearerToken?: string,
): Promise<ConveyorError | undefined> {
  const channel = await Channel.connect(url, {
    ...bearerToken && { bearerToken },
  });
  const records = [{ id: { sourceId: "direct", sequenceNumber: 1n } }];
  return await channel
    .unary(sinkService.methods.writeBatch, { batch: { records } })
    .then(() => undefined, (error) => error)
    .finally(() => channel.close());
}

/** The records 1 to `count`. They have one key, so a test record would overtake the first one. */
function serveNumbers(options: ConnectorOptions) {
  return serveSource(async function* ({ sourceId, positions }) {
    for (const n of all.slice(Number(positions.get(0) ?? 1n) - 1)) {
      const id = { sourceId, sequenceNumber: BigInt(n) };
      yield { id, key: "one", json: { n } };
    }
  }, options);
}

async function output(router: EmbeddedRouter, ...words: string[]) {
  return (await router.ctl(...words, "-o", "json")).stdout;
}

async function assertNoDeadLetters(router: EmbeddedRouter): Promise<void> {
  const listed = await output(router, "letters", "list");
  assertEquals(JSON.parse(listed), []);
}

test("a sink refuses direct calls without its token, but answers health checks", async () => {
  let written = 0;
  await using sink = await serveSink(() => written++, guarded);
  const cases = [
    [undefined, "the call has none"],
    ["other", "does not accept the token"],
    [secret.slice(0, -1), "does not accept the token"],
    [`${secret}0`, "does not accept the token"],
  ] as const;
  for (const [token, words] of cases) {
    const error = await write(sink.url, token);
    assertEquals(error?.code, Code.Unauthenticated);
    assertStringIncludes(error!.message, words);
  }
  assertEquals(written, 0);
  assertEquals([await write(sink.url, secret), written], [undefined, 1]);
  const channel = await Channel.connect(sink.url);
  const { message } = await channel.unary(healthService.methods.check, {})
    .finally(() => channel.close());
  assertEquals(message.status, Serving.Serving);
});

test("a function changes the tokens, and its failure refuses all calls", async () => {
  let tokens = ["old", "new"];
  const errors: unknown[] = [];
  await using sink = await serveSink(() => {}, {
    ...local,
    requiredToken: () => tokens,
    onError: (_where, error) => errors.push(error),
  });
  const served = async () =>
    [await write(sink.url, "old"), await write(sink.url, "new")]
      .map((error) => error === undefined);
  assertEquals(await served(), [true, true]);
  tokens = ["new"];
  assertEquals(await served(), [false, true]);
  tokens = [];
  assertEquals(await served(), [false, false]);
  assertStringIncludes(String(errors[0]), "at least one token");
});

test("a bad requiredToken is refused with its field and rule, and is not shown", async () => {
  const register = {
    router: "http://127.0.0.1:1",
    service: { serviceId: "a", name: "a" },
  };
  const cases: [options: object, field: string, rule: string][] = [
    [{ requiredToken: undefined }, "requiredToken", 'found "undefined"'],
    [{ requiredToken: "" }, "requiredToken", "visible ASCII"],
    [{ requiredToken: `${secret}\n` }, "requiredToken", "visible ASCII"],
    [{ requiredToken: [] }, "requiredToken", "at least one token"],
    [{ requiredToken: [secret, 5] }, "requiredToken[1]", "visible ASCII"],
    [{ requiredToken: () => null }, "requiredToken", "visible ASCII"],
    [{ requiredToken: secret, register }, "requiredToken", 'with "register"'],
  ];
  for (const [options, field, rule] of cases) {
    const { code, details, message } = await assertRejects(
      () => serveSink(() => {}, { ...local, ...options }),
      ConveyorError,
      rule,
    );
    assertEquals([code, details[0]?.field], [Code.InvalidArgument, field]);
    assert(!message.includes(secret));
  }
});

test("check-service passes each kind of service only with the token, which a class may give", async () => {
  class Options {
    readonly address = local.address;
    readonly signals = false;
    readonly #token = secret;
    requiredToken(): string {
      return this.#token;
    }
  }
  for (
    const serve of [
      serveNumbers,
      (options: Options) => serveTransform((record) => record, options),
      (options: Options) => serveLookup(() => ({ a: "b" }), options),
      (options: Options) => serveSink(() => {}, options),
    ]
  ) {
    await using service = await serve(new Options());
    const words = ["check-service", service.url];
    const refused = await ctl(words);
    assert(refused.code !== 0);
    assertStringIncludes(refused.stdout, "Give its token with --bearer-token");
    const passed = await ctl([...words, "--bearer-token", secret]);
    assertEquals(passed.code, 0, passed.stdout);
  }
});

for (const role of ["source", "transform", "lookup", "sink"]) {
  test(`records wait while a ${role} refuses the token, and then all arrive in order`, async () => {
    const arrived: number[] = [];
    let refusing = role;
    const optionsOf = (own: string) => ({
      ...local,
      requiredToken: () => own === refusing ? "new" : secret,
    });
    await using source = await serveNumbers(optionsOf("source"));
    await using transform = await serveTransform(
      (record) => record,
      optionsOf("transform"),
    );
    await using lookup = await serveLookup(
      () => ({ a: "b" }),
      optionsOf("lookup"),
    );
    await using sink = await serveSink(
      ({ json }) => arrived.push(json.n),
      optionsOf("sink"),
    );
    await using router = await EmbeddedRouter.start();
    await Deno.writeTextFile(`${router.folder}/token`, secret);
    const token = `\${file:${router.folder}/token}`;
    const retry = { max_attempts: 1 };
    await router.apply(JSON.stringify(chain("p", {
      read: { source: { url: source.url, token } },
      change: { transform: { url: transform.url, token }, retry },
      find: {
        lookup: { url: lookup.url, token, key_fields: ["json.n"] },
        retry,
      },
      store: { sink: { url: sink.url, token }, retry },
    })));
    await until(async () =>
      (await output(router, "problems")).includes("does not accept the token")
    );
    assertEquals(arrived, []);
    refusing = "none";
    await until(() => arrived.includes(count));
    await assertNoDeadLetters(router);
    assertEquals(arrived, all);
  });
}

// If a stage suspects a record, it tests the next one. That test would pass if it were the first call with a valid token.
test("no record becomes a dead letter, whichever call is the first with a valid token", async () => {
  await using stack = new AsyncDisposableStack();
  const source = stack.use(await serveNumbers(local));
  const router = await EmbeddedRouter.start();
  await Deno.writeTextFile(`${router.folder}/token`, secret);
  const token = `\${file:${router.folder}/token}`;
  const sinks: number[][] = [], pipelines: string[] = [];
  for (let refusals = 1; refusals <= 12; refusals++) {
    const arrived: number[] = sinks[refusals - 1] = [];
    // The start of the service calls the function too.
    let left = Infinity;
    const { url } = stack.use(
      await serveSink(({ json }) => arrived.push(json.n), {
        ...local,
        requiredToken: () => left-- > 0 ? "new" : secret,
      }),
    );
    left = refusals;
    pipelines.push(JSON.stringify(chain(`p${refusals}`, {
      read: { source: { url: source.url } },
      store: {
        sink: { url, token },
        retry: { max_attempts: 1, max_backoff: "100ms" },
      },
    })));
  }
  await stack.use(router).apply(pipelines.join("\n---\n"));
  await until(() => sinks.every((arrived) => arrived.includes(count)));
  await assertNoDeadLetters(router);
  for (const arrived of sinks) assertEquals(arrived, all);
});

for (const way of ["a stage without a token", "a sidecar"]) {
  test(`records wait if ${way} calls the sink, and arrive when the stage has url and token`, async () => {
    const arrived: number[] = [];
    await using source = await serveNumbers(local);
    await using sink = await serveSink(
      ({ json }) => arrived.push(json.n),
      guarded,
    );
    await using router = await EmbeddedRouter.start();
    await using sidecar = new Sidecar({
      sidecarId: "pod-1",
      routers: router.url,
      grpcAddr: "127.0.0.1:0",
      services: [{ name: "store", type: "sink", url: sink.url }],
    });
    await sidecar.start();
    const apply = (sink: unknown) =>
      router.apply(JSON.stringify(chain("p", {
        read: { source: { url: source.url } },
        store: { sink },
      })));
    await apply(way === "a sidecar" ? "store" : { url: sink.url });
    await until(async () =>
      (await output(router, "problems")).includes("the call has none")
    );
    assertEquals(arrived, []);
    await Deno.writeTextFile(`${router.folder}/token`, secret);
    await apply({ url: sink.url, token: `\${file:${router.folder}/token}` });
    await until(() => arrived.includes(count));
    await assertNoDeadLetters(router);
    assertEquals(arrived, all);
  });
}
