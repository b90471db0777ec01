import { assertEquals } from "@std/assert";
import {
  mayImportOnlyTypes,
  needsBundle,
  withResolvedPaths,
} from "../../../../lib/pipelines/files/function_imports.ts";
import { withLines } from "../../../../lib/core/topology/bundle_lines.ts";

Deno.test("needsBundle() finds imports of files and packages, and not of types or built-in modules", () => {
  const bundled = [
    'import { z } from "npm:zod@4";',
    "import{a}from'./a.ts'",
    'import {\n  type A, // the user\'s "type"\n  größe,\n} from "../a.ts";',
    'const a = 1; import "./a.ts";',
    'import type from "./a.ts";',
    'export { default } from "./a.ts";',
    'export * as all from "./a.ts";',
    'const { a } = await import("./a.ts");',
  ];
  const plain = [
    "export default (record) => record",
    'import { createHash } from "node:crypto";',
    'import type { A } from "./a.ts";',
    'import { type A, type B } from "./a.ts";',
    'import { RecordFunction } from "@conveyor/grpc/connector";',
    '// import { a } from "./a.ts";',
    'export default "./a.ts";',
    withLines('import "./a.ts";', []),
  ];
  assertEquals([...bundled, ...plain].filter(needsBundle), bundled);
});

Deno.test("mayImportOnlyTypes() is true only if no imported name looks like a value", () => {
  const types = [
    'import { Order, type Line, Item as Part } from "./a.ts"; let a: Order;',
    'import type { a } from "./a.ts";\nimport { Order } from "npm:b";',
  ];
  const values = [
    'import { Order } from "./a.ts"; Order.parse(1);',
    'import { Order } from "./a.ts"; new Order();',
    'import { Order, cents } from "./a.ts";',
    'import { RATES } from "./a.ts";',
    'import Order from "./a.ts";',
    'import "./a.ts";',
  ];
  assertEquals([...types, ...values].filter(mayImportOnlyTypes), types);
});

Deno.test("withResolvedPaths() changes only the paths of imports", () => {
  const code = (path: string) =>
    `import a from ${path};\nimport "npm:b";\nexport default () => "./a.ts";`;
  assertEquals(
    withResolvedPaths(code("'./a.ts'"), (path) => `/x/${path}`),
    code('"/x/./a.ts"'),
  );
});
