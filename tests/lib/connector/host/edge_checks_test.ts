import { assertThrows } from "@std/assert";
import { readPipelines } from "../../../../clients/ctl/pipeline_file.ts";

const read = (source: string, sink: string) =>
  readPipelines(
    "a.yaml",
    `{ id: a, stages: [{ id: in, connector: { ${source} } }, { id: out, connector: { ${sink} } }], edges: [in -> out] }`,
  );

Deno.test("a pipeline is refused if a sink writes into its own source", () => {
  const s3 = (more: string) =>
    `s3: { bucket: shop, access_key_id: a, secret_access_key: b, ${more} }`;
  const redis = (stream: string) =>
    `redis: { url: "redis://127.0.0.1", stream: ${stream} }`;
  const archive = s3('prefix: "archive/{{date}}/"');
  assertThrows(() => read(s3(""), archive), Error, "its own source");
  assertThrows(() => read(redis("a"), redis("a")), Error, "its own source");
  const kafka = (topic: string) =>
    `kafka: { brokers: ["127.0.0.1:9092"], topic: ${topic} }`;
  assertThrows(() => read(kafka("a"), kafka("a")), Error, "its own source");
  read(kafka("a"), kafka("b"));
  read(s3("prefix: in/"), archive);
  read(s3("suffix: .csv"), archive);
  read(redis("a"), redis("b"));
});

Deno.test("a pipeline is refused if OTLP requests go to a sink that needs JSON", () => {
  const otlp = 'otlp: { listen: "127.0.0.1:4317" }';
  const url = 'url: "http://127.0.0.1:1"';
  for (
    const sink of [
      "file: { path: out.jsonl }",
      `opensearch: { ${url}, index: a }`,
      `clickhouse: { ${url}, table: a }`,
      `http: { ${url}, format: json }`,
    ]
  ) assertThrows(() => read(otlp, sink), Error, "protobuf");
  read(otlp, `http: { ${url} }`);
  read(otlp, `otlp: { ${url} }`);
});
