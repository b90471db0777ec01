import { assertEquals } from "@std/assert";
import {
  exposition,
  numbers,
} from "../../../../lib/core/monitoring/exposition.ts";
import { knownLabels } from "../../../../lib/core/monitoring/sample.ts";
import { type Metric, single } from "../../../../lib/core/monitoring/sample.ts";

const settled: Metric = {
  name: "settled_total",
  kind: "counter",
  help: 'Records\nsettled, by "pipeline".',
  samples: [{ labels: { pipeline: 'a"b\\c\nd' }, value: 3 }],
};

Deno.test("exposition() writes valid, escaped text for Prometheus", () => {
  assertEquals(
    exposition([() => [settled], () => [single("up", "gauge", "Up.", 1)]]),
    [
      '# HELP settled_total Records\\nsettled, by "pipeline".',
      "# TYPE settled_total counter",
      'settled_total{pipeline="a\\"b\\\\c\\nd"} 3',
      "# HELP up Up.",
      "# TYPE up gauge",
      "up 1",
      "",
    ].join("\n"),
  );
  assertEquals(exposition([]), "");
});

Deno.test("exposition() merges metrics with the same name", () => {
  const other = {
    ...settled,
    samples: [{ labels: { pipeline: "b" }, value: Infinity }],
  };
  const lines = exposition([() => [settled], () => [other]]).split("\n");
  assertEquals(lines.filter((line) => line.startsWith("# TYPE")).length, 1);
  assertEquals(lines[3], 'settled_total{pipeline="b"} +Inf');
});

Deno.test("numbers() returns each value by its name and labels", () => {
  assertEquals(
    numbers([() => [single("up", "gauge", "Up.", 1), {
      ...settled,
      samples: [{ labels: { pipeline: "x" }, value: 2 }],
    }]]),
    new Map([["up", 1], ['settled_total{pipeline="x"}', 2]]),
  );
});

Deno.test("the value of a label is hidden unless the label is known", () => {
  const samples = [{ labels: { stage: "in", error: "ada" }, value: 1 }];
  const series = numbers([
    () => [{ name: "t", kind: "gauge", help: "", samples }],
  ]);
  assertEquals([...series.keys()], ['t{stage="in",error="(hidden)"}']);
});

Deno.test("each label in the manual is known", () => {
  const page = Deno.readTextFileSync(
    new URL("../../../../docs/reference/metrics.md", import.meta.url),
  );
  const labels = page.matchAll(/^\| `conveyor_\w+` *\|([^|]*)/gm)
    .flatMap(([, cell]) => cell.match(/(?<=`)\w+(?=`)/g) ?? []);
  assertEquals(new Set(labels), knownLabels);
});
