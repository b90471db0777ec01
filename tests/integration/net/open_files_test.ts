/**
 * Goal: each port serves again after a moment without open files. Method: `prlimit` takes all files from a
 * process, a caller connects to each port, and the process gets its files back.
 */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { fileURLToPath } from "node:url";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const missing = Deno.build.os === "linux" ? undefined : "it needs prlimit";
const hostname = "127.0.0.1";
const certFile = fileURLToPath(
  import.meta.resolve("../../fixtures/net/tls/address.pem"),
);
const keyFile = certFile.replace(/pem$/, "key");
const tls = {
  cert: Deno.readTextFileSync(certFile),
  key: Deno.readTextFileSync(keyFile),
};
const caCerts = [tls.cert];

function at(port: number): string {
  return `${hostname}:${port}`;
}

function connect(to: number | string): Promise<Deno.Conn> {
  return typeof to === "string"
    ? Deno.connect({ transport: "unix", path: to })
    : Deno.connect({ hostname, port: to });
}

function limitFiles({ pid }: ServerProcess, count: number): void {
  const args = ["--pid", `${pid}`, `--nofile=${count}:`];
  assertEquals(new Deno.Command("prlimit", { args }).outputSync().code, 0);
}

/** The shortage lasts until the result is disposed. `failing` are the ports whose failure the log must name. */
async function shortage(
  process: ServerProcess,
  ports: readonly (number | string)[],
  failing = ports,
): Promise<Disposable> {
  limitFiles(process, 3);
  for (const port of ports) {
    // A port that closes resets its caller.
    await connect(port).then((caller) => caller.close(), () => {});
  }
  for (const port of failing) {
    assertMatch(
      await process.line(`:${port} reason=`),
      /ERROR Port accepts no .*(open files|EMFILE)/,
    );
  }
  return { [Symbol.dispose]: () => limitFiles(process, 1024) };
}

/** True if the port answers the preface of HTTP/2. */
async function greets(connecting: Promise<Deno.Conn>): Promise<boolean> {
  const preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
  try {
    using caller = await connecting;
    await caller.write(new TextEncoder().encode(preface));
    return await caller.read(new Uint8Array(99)) !== null;
  } catch {
    return false;
  }
}

/** Asks on a new connection. Returns the status and the body, or an empty text. */
async function ask(url: string, init: RequestInit = {}): Promise<string> {
  using client = Deno.createHttpClient({ caCerts });
  const answer = await fetch(url, { ...init, client }).catch(() => undefined);
  return answer ? `${answer.status} ${await answer.text()}` : "";
}

function untilOk(url: string, init?: RequestInit): Promise<void> {
  return until(async () => (await ask(url, init)).startsWith("200"));
}

testOrSkip(
  missing,
  "a router's ports serve again, and it is not ready while one cannot",
  async () => {
    const port = freePort();
    const http = freePort();
    const hook = freePort();
    const secure = freePort();
    const otlp = freePort();
    await using router = await HostedRouter.start({
      port,
      http: at(http),
      script: "server.ts",
    });
    const sources = {
      hook: on("http", { listen: at(hook) }),
      secure: on("http", { listen: at(secure), tls }),
      otlp: on("otlp", { listen: at(otlp), protocol: "grpc" }),
    };
    for (const [id, source] of Object.entries(sources)) {
      await router.apply(chainOf(id, [source, on("log", {})]));
    }
    const callAll = async (body: string) => {
      await untilOk(`http://${at(hook)}`, { method: "POST", body });
      await untilOk(`https://${at(secure)}`, { method: "POST", body });
      for (const each of [port, otlp]) await until(() => greets(connect(each)));
      await until(() =>
        router.logged.filter((it) => it.includes(body)).length === 2
      );
    };
    await callAll("before");
    const readyz = `http://${at(http)}/readyz`;
    const failing = [port, http, hook, otlp];
    const short = await shortage(router.process, [secure, ...failing], failing);
    {
      using _rival = Deno.listen({ hostname, port: hook });
      short[Symbol.dispose]();
      const reason = `503 ${at(hook)} accepts no connections: Address already`;
      await until(async () => (await ask(readyz)).startsWith(reason));
    }
    await callAll("after");
    await untilOk(readyz);
    router.process.signal("SIGTERM");
    assertEquals(await router.process.ended(), 0);
  },
);

testOrSkip(
  missing,
  "gRPC and Raft with TLS serve again",
  async () => {
    const ports = [freePort(), freePort()] as const;
    await using router = await HostedRouter.start({
      port: ports[0],
      args: [
        ...["--raft-addr", at(ports[1]), "--founders", at(ports[1])],
        ...[
          "--tls-cert",
          certFile,
          "--tls-key",
          keyFile,
          "--tls-ca",
          certFile,
        ],
      ],
    });
    (await shortage(router.process, ports))[Symbol.dispose]();
    for (const port of ports) {
      await until(() =>
        greets(
          Deno.connectTls({ hostname, port, caCerts, alpnProtocols: ["h2"] }),
        )
      );
    }
  },
);

testOrSkip(
  missing,
  "a sidecar, and a service on a Unix socket, serve again",
  async () => {
    await using router = await HostedRouter.start();
    const path = `${router.folder}/sink.sock`;
    await using sink = new ServerProcess([`unix:${path}`], {
      script: "tests/fixtures/process/socket_service.ts",
    });
    await sink.line("is ready");
    const port = freePort();
    const http = freePort();
    await using sidecar = new ServerProcess([
      ...["--sidecar-id", "pod", "--cluster-endpoint", router.url],
      ...["--listen-host", hostname, "--pod-ip", hostname],
      ...["--grpc-port", `${port}`, "--http-addr", at(http)],
      ...["--local-services", "orders=source"],
    ], { script: "lib/cli/sidecar_main.ts", deno: onLoopback });
    await sidecar.line("is ready");
    {
      using _sink = await shortage(sink, [path]);
      using _sidecar = await shortage(sidecar, [port, http]);
    }
    await sink.line("Port accepts connections again");
    for (const each of [port, path]) await until(() => greets(connect(each)));
    await untilOk(`http://${at(http)}/readyz`);
    sink.signal("SIGTERM");
    assertEquals(await sink.ended(), 0);
  },
);

/** A preloaded module takes the place of a binary's runtime. `limits` is "SOFT:HARD". */
function binary(
  limits: string,
  permissions = onLoopback,
): Promise<HostedRouter> {
  const preload = btoa(`
    Object.defineProperty(Deno, "build", { value: { ...Deno.build, standalone: true } });
    new Deno.Command("prlimit", { args: ["--pid=" + Deno.pid, "--nofile=${limits}"] }).outputSync();`);
  return HostedRouter.start({
    deno: [...permissions, `--preload=data:text/javascript;base64,${preload}`],
  });
}

testOrSkip(
  missing,
  "a binary raises its limit of open files, or warns",
  async () => {
    await using raised = await binary("256:4096");
    const { pid, lines } = raised.process;
    assertMatch(
      Deno.readTextFileSync(`/proc/${pid}/limits`),
      /open files +4096/,
    );
    assertEquals(lines.filter((line) => line.includes("open files")), []);
    await using low = await binary("256:512");
    assertStringIncludes(await low.process.line("files is low"), "limit=512");
    await using barred = await binary(
      "256:4096",
      onLoopback.filter((flag) => flag !== "--allow-ffi"),
    );
    await barred.process.line("Cannot raise the limit of open files");
  },
);
