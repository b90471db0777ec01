import { assertEquals, assertStringIncludes } from "@std/assert";
import { readOptions } from "../../../../../lib/connectors/connector_options.ts";
import type { Role } from "../../../../../lib/connectors/shared/contract/contract.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";

function faultsOf(
  name: string,
  options: object,
  role: Role = "sink",
  faults = new Faults(),
): string {
  readOptions({ name, role, options: JSON.stringify(options) }, "c", faults);
  return faults.list().map(({ field, description }) =>
    `${field} ${description}`
  ).join("\n");
}

const url = "https://127.0.0.1:1";

Deno.test("a wrong placeholder in a name is refused, with the right form", () => {
  const cases = [
    ["{{country}}", "{{metadata.NAME}}, {{date}}, {{hour}}"],
    ["{{country}}", "found {{country}}; did you mean {{json.country}}?"],
    ["{{dte}}", "did you mean {{date}}?"],
    ["{{ record.json.a }}", "did you mean {{json.a}}?"],
    ["{{}}", "found {{}}"],
    ["{{week(json.at)}}", "found {{week(json.at)}}"],
    ["{{json.a", 'must end each placeholder with "}}"'],
    ["{date}", "found {date}; did you mean {{date}}?"],
    ["${json.a}", "found ${json.a}; did you mean {{json.a}}?"],
    ["${country}", "did you mean {{json.country}}?"],
    ["${HOME}", "did you mean ${env:HOME}?"],
    ["%Y-%m-%d", "found %Y-%m-%d; did you mean {{date}}?"],
    ["%Y/%m", "did you mean {{year}}/{{month}}?"],
    ["%{+YYYY.MM.dd}", "did you mean {{year}}.{{month}}.{{day}}?"],
    ["{{table}}", "has {{table}}, which needs mirror: true"],
  ];
  for (const [text, says] of cases) {
    const options = { path: "a.db", table: `t_${text}` };
    assertStringIncludes(faultsOf("sqlite", options), says!);
  }
  assertStringIncludes(
    faultsOf("sqlite", { path: "a.db", table: "{{key}}", mirror: true }),
    "must have only the placeholders {{schema}}, {{table}}, found {{key}}",
  );
  assertStringIncludes(
    faultsOf("generate", { template: '{"a":{{key}}}' }, "source"),
    "must have only the placeholders {{n}}, {{time}}",
  );
});

Deno.test("an option without placeholders refuses them", () => {
  assertStringIncludes(
    faultsOf("elasticsearch", { url, index: "a", id: "{{json.id}}" }),
    "must have no braces, found {{json.id}}; did you mean json.id?",
  );
  assertEquals(
    faultsOf("sqlite", { path: "{{date}}.db", table: "t" }),
    'c.sqlite.path takes no placeholders (only "table" can have them), found {{date}}',
  );
  assertEquals(
    faultsOf("http", { url, headers: { a: "Bearer {{token}}" } }),
    'c.http.headers["a"] takes no placeholders, found {{token}}',
  );
  assertStringIncludes(
    faultsOf("sqlite", { path: "a", query: "select '{{date}}', $1" }, "lookup"),
    "query takes no placeholders",
  );
});

Deno.test("braces that are no placeholder stay", () => {
  assertEquals(
    [
      faultsOf("file", {
        path:
          "a{b}/50%/5%YoY/100%done/a%2Fb/${env:DIR:-x}/{{json.${env:F}}}.jsonl",
      }),
      faultsOf("file", { path: "{{cookiecutter.name}}/a.csv" }, "source"),
      faultsOf("redis", { url: "redis://127.0.0.1", stream: "{key}orders" }),
      faultsOf("clickhouse", {
        url,
        table: "t",
        username: "a",
        password: "{{b}}",
      }),
      faultsOf(
        "sqlite",
        { path: "a", query: "select '{{a},{b}}', '{{a}}', $1" },
        "lookup",
      ),
      faultsOf("generate", { template: '{"a":{"b":{{n}}}}' }, "source"),
      faultsOf("file", { path: "{{a}}-%Y.jsonl" }, "sink", new Faults(true)),
    ],
    ["", "", "", "", "", "", ""],
  );
});

Deno.test("file refuses a template that leads upwards, or hides its merges", () => {
  assertStringIncludes(
    faultsOf("file", { path: "{{key}}/../a.jsonl" }),
    "without .. after a placeholder",
  );
  assertStringIncludes(
    faultsOf("file", { folder: "{{key}}", format: "parquet", merge: {} }),
    'use "partition_by"',
  );
});
