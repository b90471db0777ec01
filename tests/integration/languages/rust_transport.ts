/** Our HTTP/2 against tonic's, in both directions: the examples with the manual's lines for TLS, pings and gzip. */
import { assert, assertEquals } from "@std/assert";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { Authority } from "../../fixtures/net/authority.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import type { LanguageProject } from "../../fixtures/services/language_project.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  days,
  expected,
  linesOf,
  roles,
  Services,
  written,
} from "./weather_steps.ts";

const imports = "use {std::time::*, tonic::codec::*, tonic::transport::*};";
/** Only with gzip does a record with this note take less room than the note. */
const note = "x".repeat(1e6);

/** Counts the bytes in both directions, and the reads from the target. */
class Meter extends TcpProxy {
  bytes = 0;
  answers = 0;
  override tamper = ({ length }: Uint8Array): void => {
    this.bytes += length;
  };
  override tamperAnswers = ({ length }: Uint8Array): void => {
    this.bytes += length;
    this.answers++;
  };
}

async function rebuild(project: LanguageProject): Promise<void> {
  const [, server, endpoint] = blocksOf("docs/tasks/rust.md", "rust")
    .map((block) => block.replace("from_secs(30)", "from_millis(10)"));
  const programs = [...roles, "producer"].map((name) => `src/bin/${name}.rs`);
  for (const file of [...programs, "src/registration.rs"]) {
    const changed = project.read(file)
      .replace("Server::builder()", server!)
      .replace(".http2_keep_alive_interval(Duration::from_secs(10))", "")
      .replace('Endpoint::from_shared(format!("http://{router}"))?', endpoint!)
      .replace("use_tls: needs_tls(address)", "use_tls: true")
      .replace(
        /((?:Server|Client)::new\([^;]*);/,
        "$1.send_compressed(CompressionEncoding::Gzip);",
      );
    project.write(file, changed + imports);
  }
  await project.shell.output("cargo build");
}

export async function runsWithTransportOptions(
  project: LanguageProject,
): Promise<void> {
  const { folder, shell, language: { command } } = project;
  await rebuild(project);
  const authority = await Authority.create(folder, "ca");
  const { certFile, keyFile } = await authority.issue("weather");
  await shell.output(`cp ${certFile} chain.pem; cp ${keyFile} key.pem`);
  const large = { ...days[1]!, note };
  project.write("days.jsonl", linesOf([...days, large]));
  project.write("pushed.jsonl", linesOf([large]));
  project.write("wet.jsonl", "");

  await using services = new Services(project);
  for (const role of ["source", "lookup", "sink"] as const) {
    await services.restart(role);
  }
  const port = freePort(), trust = ["--tls-ca", authority.caFile];
  await using router = await HostedRouter.start({
    port,
    args: ["--tls-cert", certFile, "--tls-key", keyFile, ...trust],
  });
  router.url = `https://127.0.0.1:${port}`;
  await using toRouter = new Meter(port);
  await using toSource = new Meter(services.ports.get("source")!);
  const transformPort = services.ports.get("transform")!;
  await using _transform = await project.start(
    `${
      command("transform")
    } 127.0.0.1:${transformPort} 127.0.0.1:${toRouter.port}`,
    transformPort,
  );
  project.write(
    "weather.yaml",
    services.pipeline((port) =>
      `https://127.0.0.1:${port === toSource.target ? toSource.port : port}`
    )
      .replace(/transform: {.*?}/, "transform: wet")
      .replaceAll(
        "url:",
        `tls: ${JSON.stringify({ ca: project.read("ca.pem") })}, url:`,
      )
      .replace(
        "edges: [",
        "  - { id: pushed, source: pushed }\nedges: [pushed -> wet, ",
      ),
  );
  const applied = await router.ctl(
    "apply",
    "-f",
    `${folder}/weather.yaml`,
    ...trust,
  );
  assertEquals(applied.code, 0, applied.stderr);
  await until(() => written(project).length >= 624);

  // tonic sends a ping only after the answer to the last one. Other traffic is too rare for this count.
  const meters = [toRouter, toSource];
  const connections = () => meters.map(({ accepted }) => accepted);
  const before = connections();
  for (const meter of meters) meter.answers = 0;
  await until(() => meters.every(({ answers }) => answers > 300));
  assertEquals(connections(), before);

  await shell.output(
    `timeout 60 ${
      command("producer")
    } 127.0.0.1:${toRouter.port} pushed <pushed.jsonl`,
  );
  assertEquals(written(project), [...days, large, large].flatMap(expected));
  for (const { bytes } of meters) assert(bytes < note.length, `${bytes} bytes`);
}
