/** Goal: a port takes renewed files, and fails no request for that. Method: senders that never retry post meanwhile. */
import { createHmac } from "node:crypto";
import { assertEquals, assertRejects } from "@std/assert";
import { nextTurn } from "../../../lib/base/pause.ts";
import { httpSource } from "../../../lib/connectors/http/definition.ts";
import { driver } from "../../../lib/connectors/http/source.ts";
import { Backlog } from "../../../lib/connectors/shared/contract/backlog.ts";
import type { Listener } from "../../../lib/connectors/shared/contract/listener_contract.ts";
import { Channel } from "../../../lib/core/net/channel.ts";
import { exportMethod } from "../../../lib/connectors/otlp/protocol.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { openssl, opensslMissing } from "../../fixtures/net/authority.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chain } from "../../fixtures/releases/pipelines.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { listening } from "../otlp/listening.ts";

interface Pair {
  readonly cert: string;
  readonly key: string;
}

async function issue(
  name: string,
  kind = "ec -pkeyopt ec_paramgen_curve:P-256",
): Promise<Pair> {
  const text = await openssl(
    `req -x509 -newkey ${kind} -nodes -keyout - -subj /CN=${name} ` +
      "-addext basicConstraints=critical,CA:FALSE -addext subjectAltName=IP:127.0.0.1",
  );
  const [key, cert] = text.split(/(?=-----BEGIN CERTIFICATE)/);
  return { key: key!, cert: cert! };
}

/** Posts on a new connection, which trusts only this certificate. Resolves with the status. */
async function post(
  address: string,
  { cert }: Pair,
  body: BodyInit,
  headers = {},
  http2 = false,
): Promise<number> {
  using client = Deno.createHttpClient({ caCerts: [cert], http2 });
  const answer = await fetch(`https://${address}`, {
    method: "POST",
    body,
    headers,
    client,
  });
  await answer.bytes();
  return answer.status;
}

/** A source without a router. The record "slow" is settled when `slow` resolves. */
async function webhook(
  given: object,
  slow?: Promise<void>,
  listen = `127.0.0.1:${freePort()}`,
) {
  const options = (more: object) => optionsOf(httpSource, { listen, ...more });
  const source = await driver.open(options(given), stageOf()) as Listener;
  const texts: string[] = [];
  await source.listen(async ([record]) => {
    texts.push(textOf(record!.payload));
    if (texts.at(-1) === "slow") await slow;
    return [];
  }, new Backlog());
  return {
    listen,
    texts,
    renew: async (more: object) => await source.renew!(options(more)),
    [Symbol.asyncDispose]: async () => await source.close(),
  };
}

for (const http2 of [false, true]) {
  testOrSkip(
    opensslMissing,
    `renewals fail no sender of HTTP/${http2 ? 2 : 1} that never waits`,
    async () => {
      const pairs = [await issue("old"), await issue("next")];
      const both = { key: "", cert: pairs.map(({ cert }) => cert).join("") };
      await using hook = await webhook({ tls: pairs[0] });
      const answers: Promise<unknown>[] = [];
      for (let n = 0; n < 100; n++) {
        answers.push(post(hook.listen, both, `${n}`, {}, http2).catch(String));
        await nextTurn();
        await hook.renew({ tls: pairs[n % 2] });
      }
      assertEquals(new Set(await Promise.all(answers)), new Set([200]));
      assertEquals(hook.texts.sort(), [...answers.keys()].map(String).sort());
    },
  );

  const listen = `127.0.0.1:${freePort()}`;
  for (const host of ["127.0.0.1", listen]) {
    Deno.test({
      name: `a renewal fails no request of HTTP/${http2 ? 2 : 1}, ${
        host === listen ? "without" : "with"
      } a relay`,
      ignore: opensslMissing !== undefined,
      permissions: { net: [host], run: true, env: true, read: true, sys: true },
    }, async () => {
      const [old, next] = [await issue("old"), await issue("next")];
      const settled = Promise.withResolvers<void>();
      await using hook = await webhook({ tls: old }, settled.promise, listen);
      const { readable, writable } = new TransformStream<Uint8Array>();
      const upload = writable.getWriter();
      const open = [readable, "slow"].map((body) =>
        post(hook.listen, old, body, {}, http2)
      );
      await upload.write(bytesOf("up"));
      let sent = 0;
      let isRenewed = false;
      const senders = Array.from({ length: 4 }, async () => {
        using client = Deno.createHttpClient({
          caCerts: [old.cert, next.cert],
          http2,
        });
        while (!isRenewed) {
          const answer = await fetch(`https://${hook.listen}`, {
            method: "POST",
            body: `${sent++}`,
            client,
          });
          assertEquals(await answer.json(), { accepted: 1 });
        }
      });
      const pass = (goal = sent + 100) => until(() => sent > goal);
      await pass();
      const renewed = hook.renew({ tls: next });
      await pass();
      await upload.write(bytesOf("load"));
      await upload.close();
      await renewed;
      await pass();
      isRenewed = true;
      await Promise.all(senders);
      settled.resolve();
      assertEquals(await Promise.all(open), [200, 200]);
      assertEquals(await post(hook.listen, next, "new"), 200);
      assertEquals(
        hook.texts.sort(),
        [...Array(sent).keys(), "upload", "slow", "new"].map(String).sort(),
      );
    });
  }
}

testOrSkip(
  opensslMissing,
  "a sender may connect before a renewal, and greet after it",
  async () => {
    const [old, next] = [await issue("old"), await issue("next")];
    await using hook = await webhook({ tls: old });
    const hostname = "127.0.0.1";
    const early = await Deno.connect({
      hostname,
      port: Number(hook.listen.split(":")[1]),
    });
    await post(hook.listen, old, "a");
    await hook.renew({ tls: next });
    const secure = await Deno.startTls(early, {
      hostname,
      caCerts: [old.cert],
    });
    await secure.write(
      bytesOf("POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 1\r\n\r\nb"),
    );
    for await (const answer of secure.readable) {
      assertEquals(textOf(answer).split("\r")[0], "HTTP/1.1 200 OK");
      break;
    }
    assertEquals(hook.texts, ["a", "b"]);
  },
);

testOrSkip(
  opensslMissing,
  "a port with TLS refuses a second source, and carries large bodies",
  async () => {
    const tls = await issue("old");
    await using hook = await webhook({ tls });
    await assertRejects(
      () => webhook({ tls }, undefined, hook.listen),
      Error,
      "the address is in use",
    );
    const large = [...Array(400_000).keys()].join();
    assertEquals(await post(hook.listen, tls, large), 200);
    assertEquals(await post(hook.listen, tls, large + large, {}, true), 413);
    assertEquals(hook.texts, [large]);
  },
);

testOrSkip(
  opensslMissing,
  "a port keeps its certificate if the new one cannot work",
  async () => {
    const old = await issue("old");
    const weak = await issue("weak", "rsa:1024");
    await using hook = await webhook({ tls: old });
    for (const tls of [{ ...old, cert: weak.cert }, weak, weak]) {
      await assertRejects(() => hook.renew({ tls }));
      assertEquals(await post(hook.listen, old, "a"), 200);
    }
    assertEquals(hook.texts, ["a", "a", "a"]);
  },
);

testOrSkip(
  opensslMissing,
  "a port takes a new key for signatures",
  async () => {
    const tls = await issue("old");
    const given = (secret: string) => ({
      tls,
      signature: { header: "sig", secret },
    });
    await using hook = await webhook(given("old"));
    await hook.renew(given("next"));
    for (const key of ["old", "next"]) {
      const sig = createHmac("sha256", key).update(key).digest("hex");
      await post(hook.listen, tls, key, { sig });
    }
    assertEquals(hook.texts, ["next"]);
  },
);

testOrSkip(
  opensslMissing,
  "an otlp source takes a new certificate and token",
  async () => {
    const old = { tls: await issue("old"), token: "old" };
    const next = { tls: await issue("next"), token: "next" };
    const logs = Uint8Array.fromHex("0a06120412001200");
    let delivered = 0;
    const deliver = () => {
      delivered++;
      return Promise.resolve([]);
    };
    await using http = await listening({ ...old, protocol: "http" }, deliver);
    await http.renew(next);
    await post(`127.0.0.1:${http.port}/v1/logs`, next.tls, logs, {
      authorization: "Bearer next",
      "content-type": "application/x-protobuf",
    });
    await using grpc = await listening(old, deliver);
    await grpc.renew(next);
    const channel = await Channel.connect(
      `https://127.0.0.1:${grpc.port}`,
      { tls: { ca: next.tls.cert }, bearerToken: "next" },
    );
    await channel.unary(exportMethod("logs"), logs).finally(() =>
      channel.close()
    );
    assertEquals(delivered, 2);
  },
);

testOrSkip(
  opensslMissing,
  "a router follows the files of a webhook, and reports half a renewal",
  async () => {
    const [old, next] = [await issue("old"), await issue("next")];
    await using router = await EmbeddedRouter.start();
    const file = (name: string, text: string) => {
      Deno.writeTextFileSync(`${router.folder}/${name}`, text);
      return `\${file:${router.folder}/${name}}`;
    };
    const listen = `127.0.0.1:${freePort()}`;
    const path = `${router.folder}/out.jsonl`;
    const tls = { cert: file("cert", old.cert), key: file("key", old.key) };
    await router.apply(JSON.stringify(chain("hooks", {
      in: {
        connector: {
          http: {
            listen,
            tls,
            username: "a",
            password: file("password", "first"),
          },
        },
      },
      out: { connector: { file: { path } } },
    })));
    const send = (pair: Pair, password: string, n: number) =>
      post(`a:${password}@${listen}`, pair, `{"n":${n}}`).catch(() => 0);
    await until(async () => await send(old, "first", 1) === 200);

    file("cert", next.cert);
    await until(async () =>
      /keeps an old.*must be the private key/.test(
        (await router.ctl("problems", "-o", "json")).stdout,
      ), { stallMs: 120_000 });
    assertEquals(await send(old, "first", 2), 200);

    file("password", "second");
    file("key", next.key);
    await until(async () => !(await router.stage("hooks", "in"))!.trouble);
    assertEquals(await send(next, "first", 0), 401);
    assertEquals(await send(next, "second", 3), 200);
    assertEquals(Deno.readTextFileSync(path), '{"n":1}\n{"n":2}\n{"n":3}\n');
  },
);
