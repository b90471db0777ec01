/**
 * Signed webhooks with the vendors' libraries on the other side. Slack's library only checks, and has a
 * hundred dependencies. So it runs in a process of its own, and only with `-- long`.
 */
import { createHmac } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Webhook } from "standardwebhooks";
import { Code } from "../../../lib/base/errors.ts";
import {
  httpSink,
  httpSource,
} from "../../../lib/connectors/http/definition.ts";
import { Backlog } from "../../../lib/connectors/shared/contract/backlog.ts";
import { driver as sinkDriver } from "../../../lib/connectors/http/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/http/source.ts";
import type { Listener } from "../../../lib/connectors/shared/contract/listener_contract.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { until } from "../../fixtures/time/until.ts";

// The type check does not follow this import. Stripe's types would make it much slower.
const { webhooks: stripe } = (await import(String("stripe"))).default;

const keys = ["first key", "second key", "another key"]
  .map((key) => `whsec_${btoa(key)}`) as [string, string, string];
const [secret, second, wrong] = keys;
const event = '{ "id": "evt_1", "event_id": "Ev1",\r\n "name": "Zoë 🚚" }\n';
const seconds = () => Math.floor(Date.now() / 1_000);

type Sent = Record<string, string>;
type Signer = (key: string, body: string, time: number) => Sent | Promise<Sent>;

const standard = (brand: string): Signer => (key, body, time) => ({
  [`${brand}-id`]: "msg_1",
  [`${brand}-timestamp`]: `${time}`,
  [`${brand}-signature`]: [wrong, key].map((each) =>
    new Webhook(each).sign("msg_1", new Date(1_000 * time), body)
  ).join(" v1a,AAAA "),
});

const slack: Signer = (key, body, time) => ({
  "x-slack-request-timestamp": `${time}`,
  "x-slack-signature": "v0=" +
    createHmac("sha256", key).update(`v0:${time}:${body}`).digest("hex"),
});

const signers: readonly (readonly [string, Signer])[] = [
  ["standard", standard("webhook")],
  ["standard", standard("svix")],
  ["slack", slack],
  ["stripe", async (secret, payload, timestamp) => ({
    "stripe-signature": await stripe
      .generateTestHeaderStringAsync({ secret, payload, timestamp }) +
      ",v1=00,v0=00",
  })],
];

async function sourceOf(signature: object, given = {}) {
  const listen = `127.0.0.1:${freePort()}`;
  const options = optionsOf(httpSource, { listen, signature, ...given });
  const source = await sourceDriver.open(options, stageOf()) as Listener;
  const records: { key: string; payload: string }[] = [];
  await source.listen((more) => {
    for (const { id, payload } of more) {
      records.push({
        key: textOf(id?.idempotencyKey),
        payload: textOf(payload),
      });
    }
    return Promise.resolve([]);
  }, new Backlog());
  return {
    url: `http://${listen}`,
    records,
    async post(body: BodyInit, headers: Sent): Promise<string> {
      const init = { method: "POST", body, headers };
      const response = await fetch(`http://${listen}`, init);
      return `${response.status} ${await response.text()}`;
    },
    [Symbol.asyncDispose]: async () => await source.close(),
  };
}

Deno.test("http source takes what the vendors sign with either key, and gives a repeat the same key", async () => {
  for (const [scheme, sign] of signers) {
    await using source = await sourceOf({
      scheme,
      secret,
      other_secrets: [second],
    });
    const post = async (key: string, age = 0, body = event) =>
      await source.post(body, {
        ...await sign(key, event, seconds() - age),
        "idempotency-key": `not signed ${age}`,
      });
    const accepted = scheme === "slack" ? "200 " : '200 {"accepted":1}';
    assertEquals(
      [await post(secret), await post(second, 9)],
      [accepted, accepted],
    );
    assertMatch(await post(wrong), /^401 .*missing or wrong/);
    assertMatch(await post(secret, 0, event.trim()), /^401 .*missing or wrong/);
    assertMatch(await post(secret, 301), /^401 .* s old/);
    assertMatch(await source.post(event, {}), /^401 /);
    const [first] = source.records;
    assert(first!.key);
    assertEquals(source.records, [{ ...first!, payload: event }, first!]);
  }
});

Deno.test("http source knows a retry of a signed event whose body has changed", async () => {
  const keyCount = async (
    scheme: string,
    sign: Signer,
    id: string,
    given = {},
  ) => {
    await using source = await sourceOf({ scheme, secret }, given);
    for (const pending_webhooks of [2, 1]) {
      const body = JSON.stringify({ id, event_id: id, pending_webhooks });
      await source.post(body, await sign(secret, body, seconds()));
    }
    return new Set(source.records.map(({ key }) => key)).size;
  };
  for (const [scheme, sign] of signers) {
    assertEquals(await keyCount(scheme, sign, "evt_1"), 1);
    assertEquals(
      await keyCount(scheme, sign, "evt_1", { id_with_body: true }),
      2,
    );
  }
  assertEquals(await keyCount(...signers.at(-1)!, "order_1"), 2);
});

Deno.test("http source answers only a signed challenge of Slack, and makes no record of it", async () => {
  await using source = await sourceOf({ scheme: "slack", secret });
  const body = '{"token":"t","challenge":"3eZb","type":"url_verification"}';
  const post = async (key: string) =>
    await source.post(body, await slack(key, body, seconds()));
  assertEquals(await post(secret), "200 3eZb");
  assertMatch(await post(wrong), /^401 /);
  assertEquals(source.records, []);
});

Deno.test("http source takes a compressed body that was signed before or after compression", async () => {
  await using source = await sourceOf({ scheme: "stripe", secret });
  const body = new Uint8Array(gzipSync(event)), time = seconds();
  const post = (signed: string | Uint8Array) => {
    const hmac = createHmac("sha256", secret).update(`${time}.`).update(signed);
    return source.post(body, {
      "content-encoding": "gzip",
      "stripe-signature": `t=${time},v1=${hmac.digest("hex")}`,
    });
  };
  assertMatch(await post("another"), /^401 /);
  assertMatch(await post(body), /^200 /);
  assertMatch(await post(event), /^200 /);
  const [first] = source.records;
  assert(first!.key);
  assertEquals(source.records, [{ ...first!, payload: event }, first!]);
});

Deno.test("http sink signs the text of a compressed body, as the vendors' libraries need it", async () => {
  const seen: [Sent, string][] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const text = textOf(gunzipSync(await request.bytes()));
      seen.push([Object.fromEntries(request.headers), text]);
      return new Response();
    },
  );
  const write = async (url: string, scheme: string, compression: string) => {
    const given = { url, signature: { scheme, secret }, compression };
    await using sink = await openSink(sinkDriver, optionsOf(httpSink, given));
    assertEquals(await sink.write([event]), ["ok"]);
  };
  for (const scheme of ["stripe", "standard", "slack"]) {
    await write(`http://127.0.0.1:${server.addr.port}`, scheme, "gzip");
    await using source = await sourceOf({ scheme, secret });
    await write(source.url, scheme, "zstd");
    assertEquals(source.records.map(({ payload }) => payload), [event]);
  }
  const [toStripe, toStandard] = seen;
  const header = toStripe![0]["stripe-signature"];
  await stripe.constructEventAsync(toStripe![1], header, secret);
  new Webhook(secret).verify(toStandard![1], toStandard![0]);
});

/** The headers of two attempts at `event`. `between` runs after the first, which fails. */
async function attempts(
  signature: object,
  between?: (first: Sent) => Promise<void>,
): Promise<Sent[]> {
  const sent: Sent[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const count = sent.push(Object.fromEntries(request.headers));
      assertEquals(await request.text(), event);
      return new Response("", { status: count === 1 ? 503 : 200 });
    },
  );
  const url = `http://127.0.0.1:${server.addr.port}`;
  await using sink = await openSink(
    sinkDriver,
    optionsOf(httpSink, { url, signature }),
  );
  await rejection(sink.write([event]), Code.Unavailable);
  await between?.(sent[0]!);
  assertEquals(await sink.write([event]), ["ok"]);
  return sent;
}

Deno.test("http sink signs for Standard Webhooks with each key, and a retry has a fresh time and the same id", async () => {
  const timeOf = (headers: Sent) => Number(headers["webhook-timestamp"]);
  const [first, retry] = await attempts(
    { scheme: "standard", secret, other_secrets: [second] },
    (first) => until(() => seconds() > timeOf(first)),
  );
  for (const key of [secret, second]) {
    for (const each of [first!, retry!]) new Webhook(key).verify(event, each);
  }
  assertEquals(retry!["webhook-id"], first!["webhook-id"]);
  assert(timeOf(retry!) > timeOf(first!));
});

Deno.test("http sink signs for Stripe with each key, for Slack, and with a plain HMAC", async () => {
  const [toStripe] = await attempts({
    scheme: "stripe",
    secret,
    other_secrets: [second],
  });
  for (const key of [secret, second]) {
    await stripe.constructEventAsync(event, toStripe!["stripe-signature"], key);
  }
  const [toSlack] = await attempts({ scheme: "slack", secret });
  const time = Number(toSlack!["x-slack-request-timestamp"]);
  assertEquals(toSlack, { ...toSlack, ...await slack(secret, event, time) });
  const [plain] = await attempts({ scheme: "hmac", header: "X-Mac", secret });
  const hmac = createHmac("sha256", secret).update(event).digest("hex");
  assertEquals(plain!["x-mac"], `sha256=${hmac}`);
});

Deno.test("http sink signs so that Slack's library takes the request", {
  ignore: !Deno.args.includes("long"),
}, async () => {
  const [headers] = await attempts({ scheme: "slack", secret });
  const program = `
    import { isValidSlackRequest } from "npm:@slack/bolt@5.2.1";
    const { headers, body, keys } = JSON.parse(Deno.args[0]);
    console.log(keys.map((signingSecret) =>
      isValidSlackRequest({ signingSecret, body, headers })).join());`;
  const given = JSON.stringify({ headers, body: event, keys });
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--quiet", "--no-config", "--no-lock", program, given],
    stderr: "inherit",
  }).output();
  assertEquals(textOf(stdout), "true,false,false\n");
});
