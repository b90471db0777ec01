import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { readPipelines } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import { ownSinks } from "../../../../../lib/pipelines/plan/checks/edge_checks.ts";
import { planFrom } from "../../../../fixtures/flow/plans.ts";

const read = (source: string, sink: string, edges = "in -> out", more = "") =>
  readPipelines(
    "a.yaml",
    `{ id: a, stages: [{ id: in, connector: { ${source} } }, { id: out, connector: { ${sink} } }, ${more}], edges: [${edges}] }`,
  )[0]!.plan.warnings.join();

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
  const many =
    'kafka: { brokers: ["127.0.0.1:9092"], topics: ["a*"], exclude: [ac] }';
  assertThrows(() => read(many, kafka("ab")), Error, "its own source");
  read(many, kafka("ac"));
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
      'postgres: { url: "${env:PG}", table: a }',
      "stdout: { format: jsonl }",
    ]
  ) assertThrows(() => read(otlp, sink), Error, "protobuf");
  read(otlp, `http: { ${url} }`);
  read(otlp, `otlp: { ${url} }`);
  read(otlp, 'otlp: { url: "${env:COLLECTOR}" }');
  const split = 'otlp: { listen: "127.0.0.1:4317", split: true }';
  assertEquals(read(split, "file: { path: out.jsonl }"), "");
  assertEquals(read(split, `otlp: { ${url} }`), "");
});

Deno.test("a loop is refused on a plain edge, and gets a warning on any other path", () => {
  // Each source has a sink that writes into it, and one that does not.
  const cases = [
    [
      'kafka: { brokers: ["localhost:1"], topic: a }',
      'kafka: { brokers: ["127.0.0.1:1"], topic: @ }',
      "a",
      "b",
    ],
    [
      "file: { path: d/*.jsonl, follow: true }",
      "file: { @ }",
      "folder: ./d",
      "folder: d, gzip: true",
    ],
    [
      "file: { path: d/a*, follow: true }",
      "file: { path: @ }",
      "d/all.log",
      "d/ball.log",
    ],
    [
      'http: { listen: "0.0.0.0:1", path: /a }',
      'http: { url: "http://localhost:1/@" }',
      "a",
      "b",
    ],
    [
      'otlp: { listen: "127.0.0.1:1" }',
      'otlp: { url: "http://127.0.0.1:@" }',
      "1",
      "2",
    ],
    [
      'redis: { url: "redis://localhost", stream: a }',
      'redis: { url: "redis://localhost:6379/@", stream: a }',
      "0",
      "1",
    ],
    [
      'postgres: { url: "${env:PG}", tables: ["public.*"], exclude: [b] }',
      'postgres: { url: "${env:PG}", table: @ }',
      "public.a",
      "b",
    ],
  ] as const;
  for (const [source, sink, same, other] of cases) {
    const loop = sink.replace("@", same);
    if (source.startsWith("postgres")) {
      assertMatch(read(source, loop), /own source/);
    } else assertThrows(() => read(source, loop), Error, "own source");
    assertMatch(
      read(
        source,
        loop,
        "{ from_stage: in, to_stage: out, condition: { record_type: a } }",
      ),
      /may write into its own/,
    );
    assertMatch(
      read(source, loop, "in -> t -> out", "{ id: t, transform: t }"),
      /may write into its own/,
    );
    assertEquals(read(source, sink.replace("@", other)), "");
  }
});

Deno.test("a pipeline gets a warning if its payloads may not fit the sink", () => {
  const json = "stdout: { format: jsonl }";
  assertMatch(read('generate: { template: "tick {{n}}" }', json), /needs JSON/);
  assertMatch(read("file: { path: a, format: text }", json), /needs JSON/);
  assertMatch(
    read("generate: {}", 'otlp: { url: "http://a:1" }'),
    /needs OTLP/,
  );
  assertEquals(read("generate: {}", json), "");
});

Deno.test("a loop behind routing rules gets a warning, as the rules can end it", () => {
  const redis = 'connector: { redis: { url: "redis://127.0.0.1", stream: a } }';
  const [file] = readPipelines(
    "a.yaml",
    `id: a
stages:
  - id: in
    ${redis}
    routing_rules:
      - { name: again, condition: { record_type: retry }, target_stages: [out] }
  - { id: out, ${redis} }
edges: [in -> out]`,
  );
  assertMatch(
    file!.plan.warnings.join(),
    /may write into its own source/,
  );
});

Deno.test("ownSinks() has the sinks of the same connector that get every record", () => {
  const nats = (options: string) =>
    `connector: { nats: { servers: ["127.0.0.1:1"], ${options} } }`;
  const plan = planFrom(
    {
      in: nats("stream: s"),
      all: nats("subject: all"),
      some: nats("subject: some"),
      log: "connector: log",
    },
    "in -> all, in -> log, { from_stage: in, to_stage: some, condition: { record_type: a } }",
  );
  assertEquals(
    ownSinks(plan, "in").map(({ options }) => JSON.parse(options).subject),
    ["all"],
  );
});
