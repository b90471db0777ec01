/**
 * Goal: certificates give roles, are renewed while the router runs, and each refusal has its reason
 * on both sides. Method: `server.ts` in its own process, with certificates of openssl for an IP
 * address. No leak checks: grpc-js may still be dialling after a refusal.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { existsSync } from "node:fs";
import {
  AdminClient,
  type ClientTlsOptions,
  Code,
  SourceClient,
} from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { RouterChannel } from "../../../clients/router_channel.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  Authority,
  type Issued,
  openssl,
  opensslMissing,
} from "../../fixtures/net/authority.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { line, numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

interface Setup {
  readonly folder: string;
  readonly authority: Authority;
  /** The router's certificate, which expires in 3 days. */
  readonly own: Issued;
  readonly router: ServerProcess;
  readonly url: string;
  /** Issues a client certificate. */
  readonly tlsOf: (
    name: string,
    days?: number,
  ) => Promise<Issued & { readonly caFile: string }>;
}

function test(name: string, work: (setup: Setup) => Promise<void>): void {
  Deno.test({
    name: opensslMissing ? `${name} (skipped: ${opensslMissing})` : name,
    ignore: opensslMissing !== undefined,
    sanitizeOps: false,
    sanitizeResources: false,
    fn: () =>
      inFolder(async (folder) => {
        const authority = await Authority.create(folder, "ours");
        const { caFile } = authority;
        const own = await authority.issue("router", 3);
        await Deno.writeTextFile(
          `${folder}/tokens`,
          "operator cert:ada\nviewer cert:bob.test\n",
        );
        await using router = new ServerProcess([
          ...["--listen-addr", "127.0.0.1:0", "--http-addr", "127.0.0.1:0"],
          ...[
            "--data-dir",
            `${folder}/data`,
            "--tokens-file",
            `${folder}/tokens`,
          ],
          ...["--tls-cert", own.certFile, "--tls-key", own.keyFile],
          ...["--tls-ca", caFile, "--tls-client-ca", caFile],
          ...["--metrics-token", "optional"],
        ]);
        const url = (await router.url()).replace("http:", "https:");
        const tlsOf: Setup["tlsOf"] = async (...args) => ({
          caFile,
          ...await authority.issue(...args),
        });
        await work({ folder, authority, own, router, url, tlsOf });
      }),
  });
}

test("a refused client and the router's log say why, before the connect timeout", async ({ folder, authority: { caFile }, router, url, tlsOf }) => {
  const expired = await tlsOf("old", 0);
  const expiredMs = Date.now() + 1_000;
  const other = await Authority.create(folder, "other");
  const foreign = await other.issue("ada");
  await until(() => Date.now() > expiredMs);
  const cases: [string, ClientTlsOptions, string][] = [
    [url, { caFile }, "the client has no certificate"],
    [url, { caFile, ...foreign }, "does not trust the authority"],
    [url, expired, "the client's certificate has expired"],
    [url, { caFile: other.caFile }, "authority of the server's certificate"],
    [url.replace("https:", "http:"), {}, "plaintext to a TLS port"],
  ];
  for (const [url, tls, reason] of cases) {
    const connecting = AdminClient.connect(url, {
      tls,
      connectTimeoutMs: 3_600_000,
    });
    assertStringIncludes(
      (await rejection(connecting, Code.Unavailable)).message,
      reason,
    );
    assertStringIncludes(await router.line(reason), "client=127.0.0.1");
  }
  // Deno does not check the certificate of a resumed session, so a refused client must get none.
  for (const version of ["-tls1_2", "-tls1_3"]) {
    await openssl(
      `s_client ${version} -ign_eof -connect ${new URL(url).host} ` +
        `-cert ${foreign.certFile} -key ${foreign.keyFile} -sess_out ${folder}/session`,
    ).catch(() => {});
    assert(!existsSync(`${folder}/session`));
  }
});

const asAuthority = "basicConstraints=CA:TRUE";

test("both sides name the fault of a client's certificate, and the advised extension cures it", async ({ authority, router, url }) => {
  const { caFile } = authority;
  const forged = `${import.meta.dirname}/../../fixtures/net/tls/forged`;
  const version1 = {
    certFile: `${forged}/foreign_v1.pem`,
    keyFile: `${forged}/server.key`,
  };
  const cases: [Issued, string][] = [
    [version1, "has X.509 version 1"],
    [await authority.issue("bob", 90, asAuthority), "has CA:TRUE"],
    [
      await authority.issue("eve", 90, "extendedKeyUsage=serverAuth"),
      "is not for a client",
    ],
  ];
  for (const [files, fault] of cases) {
    const reason = `the client's certificate ${fault}`;
    const connecting = AdminClient.connect(url, { tls: { caFile, ...files } });
    const { message } = await rejection(connecting, Code.Unavailable);
    assertStringIncludes(message, reason);
    assert(!message.includes("trust"), message);
    await router.line(reason);
    const [, advised] = /the extension ([\w=:,]+)/.exec(message)!;
    const tls = { caFile, ...await authority.issue("ada", 90, advised) };
    await using admin = await AdminClient.connect(url, { tls });
    await admin.listPipelines();
  }
});

test("both sides name the fault of a server's certificate from the right authority", async ({ authority, own, router, url, tlsOf }) => {
  const tls = await tlsOf("ada");
  const cases = [
    [asAuthority, "has CA:TRUE", "has CA:TRUE"],
    [
      "extendedKeyUsage=clientAuth",
      "lacks the usage serverAuth",
      "is not for a server",
    ],
  ] as const;
  const reloads = () =>
    router.lines.filter((line) => line.includes("Certificates reloaded"))
      .length;
  for (const [extension, atClient, atServer] of cases) {
    const before = reloads();
    const faulty = await authority.issue("faulty", 90, extension);
    await Deno.copyFile(faulty.certFile, own.certFile);
    await Deno.copyFile(faulty.keyFile, own.keyFile);
    router.signal("SIGHUP");
    await until(() => reloads() > before);
    const connecting = AdminClient.connect(url, { tls });
    const { message } = await rejection(connecting, Code.Unavailable);
    assertStringIncludes(message, atClient);
    await router.line(`the server's certificate ${atServer}`);
  }
});

test("the name in a certificate gives ctl its role", async ({ url, tlsOf }) => {
  const run = async (name: string, ...args: string[]) => {
    const { caFile, certFile, keyFile } = await tlsOf(name);
    return await ctl([
      ...[...args, "--router", url, "--tls-ca", caFile],
      ...["--tls-cert", certFile, "--tls-key", keyFile],
    ]);
  };
  assertEquals((await run("ada", "backup", "create")).code, 0);
  assertStringIncludes(
    (await run("bob", "backup", "create")).stderr,
    '"bob.test" has the role viewer',
  );
  assertStringIncludes(
    (await run("eve", "nodes")).stderr,
    'its certificate "eve" is not in the tokens file',
  );
});

test("the problem before an expiry names the command that renews", async ({ url, tlsOf }) => {
  const { caFile, certFile, keyFile } = await tlsOf("ada");
  await until(async () => {
    const { stdout } = await ctl([
      ...["status", "--router", url, "--tls-ca", caFile],
      ...["--tls-cert", certFile, "--tls-key", keyFile],
    ]);
    return /conveyor\s+access\s+renew/.test(stdout);
  });
});

test("the router takes a new authority and certificate from its files, and outlives SIGHUP with a bad pair", async ({ folder, authority, own, router, url, tlsOf }) => {
  const [, http] = /http=(\S+)/.exec(await router.line("grpc="))!;
  const daysLeft = async (): Promise<number> => {
    const metrics = await (await fetch(`http://${http}/metrics`)).text();
    const [, at] = /expiry_timestamp_seconds\{use="server"\} (\d+)/.exec(
      metrics,
    )!;
    return Math.round((Number(at) - Date.now() / 1_000) / 86_400);
  };
  await router.line("WARN Certificate expires soon use=server");
  assertEquals(await daysLeft(), 3);
  const next = await Authority.create(folder, "next");
  const renewed = await next.issue("router");
  await Deno.copyFile(renewed.certFile, own.certFile);
  router.signal("SIGHUP");
  assertStringIncludes(
    await router.line("Certificates not reloaded"),
    'must be the private key of "--tls-cert"',
  );
  await router.line("Tokens reloaded");
  await using admin = await AdminClient.connect(url, {
    tls: await tlsOf("ada"),
  });

  await Deno.copyFile(next.caFile, authority.caFile);
  await Deno.copyFile(renewed.keyFile, own.keyFile);
  await router.line("Certificates reloaded");
  assertEquals(await daysLeft(), 90);
  // The open connection stays. The router dials the sink with its new certificate.
  await admin.createPipeline(line("store"));
  const tls = { caFile: next.caFile, ...await next.issue("ada") };
  const read = Deno.readTextFileSync;
  let stored = 0;
  await using _store = await serveSink(() => void stored++, {
    address: "127.0.0.1:0",
    signals: false,
    tls: {
      cert: read(tls.certFile),
      key: read(tls.keyFile),
      clientCa: read(tls.caFile),
    },
    register: {
      router: url,
      useTls: true,
      service: { serviceId: "store-1", name: "store" },
      connect: { tls },
    },
  });
  await using source = await SourceClient.connect(url, "numbers", { tls });
  await source.push(numbers(3));
  assertEquals(stored, 3);
});

test("a client reads its certificate files again for its next connection", async ({ folder, authority: { caFile }, url, tlsOf }) => {
  const files = await (await Authority.create(folder, "other")).issue("ada");
  const options = { tls: { caFile, ...files }, retry: { maxAttempts: 1 } };
  await using admin = new AdminClient(RouterChannel.open(url, options));
  const { message } = await rejection(admin.listPipelines(), Code.Unavailable);
  assertStringIncludes(message, 'does not trust the authority "CN=other"');
  const good = await tlsOf("ada");
  await Deno.copyFile(good.certFile, files.certFile);
  await Deno.copyFile(good.keyFile, files.keyFile);
  await until(() => admin.listPipelines().then(() => true, () => false));
});
