import { assertEquals } from "@std/assert";
import { parse } from "yaml";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { configText } from "../../../../lib/router/dashboard/pipeline_text.ts";

const url = 'url: "http://127.0.0.1:1"';
const long = "x".repeat(70);
const files = {
  names: `
    stages:
      - { id: a, source: web }
      - { id: b, transform: "1", service_selector: { group_id: eu }, parallelism: 2 }
      - { id: c, lookup_service: towns, lookup: { key_fields: [town] } }
      - { id: d, sink: mail }
      - { id: e, sink: post, service_selector: { labels: { tier: gold } } }
      - { id: f, lookup: towns }
    edges:
      - a -> b
      - { from_stage: b, to_stage: c, condition: { record_type: paid } }
      - c -> d
      - a -> f -> e`,
  addresses: `
    stages:
      - { id: a, source: { ${url}, partitions: 2 } }
      - { id: b, transform: { ${url}, token: "\${env:TOKEN}" } }
      - { id: c, name: Towns, lookup: { ${url}, name: towns, key_fields: [town] } }
      - { id: d, lookup_service: { ${url} } }
      - { id: e, lookup: { ${url} } }
      - { id: f, sink: { ${url} } }
    edges: [a -> b -> c -> d -> e -> f]`,
  "hosted stages": `
    stages:
      - { id: a, connector: { generate: {} } }
      - { id: b, function: "export default (record) => record" }
      - { id: c, connector: { log: {} } }
    edges: [b -> c, a -> b]`,
  "ids that fit no chain": `
    stages:
      - { id: a, source: web }
      - { id: "b->c", sink: one }
      - { id: " d", sink: two }
      - { id: ${long}, transform: three }
      - { id: e, sink: four }
    edges:
      - { from_stage: a, to_stage: "b->c" }
      - { from_stage: a, to_stage: " d" }
      - a -> ${long}
      - ${long} -> e`,
};

const read = (text: string) => readPipelines("p.yaml", text)[0]!.config;

for (const [name, body] of Object.entries(files)) {
  Deno.test(`the short text of a pipeline with ${name} is as written, and reads back`, () => {
    const written = `    id: p${body}`;
    const config = read(written);
    const text = configText(config, true);
    assertEquals(parse(text), parse(written));
    assertEquals(read(text), config);
  });
}
