import { assertEquals, assertThrows } from "@std/assert";
import ts from "typescript";
import { lowering } from "../../../../lib/pack/client/lowering.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

/** Each line with its result, or with the name that fails the build. */
const cases: readonly { code: string; result?: string; lacks?: string }[] = [
  { code: "[1].some(Boolean);", result: "[1].some(Boolean);" },
  {
    code: "[1].keys().take(1).some(Boolean);",
    result:
      "ponyfills.IteratorObject.some(ponyfills.IteratorObject.take([1].keys(), 1), Boolean);",
  },
  {
    code: "declare const it: ArrayBuffer | undefined; it?.transfer(0);",
    result: "it && ponyfills.ArrayBuffer.transfer(it, 0);",
  },
  { code: "new Set().union(new Set());", lacks: "union" },
  { code: "new DisposableStack();", lacks: "DisposableStack" },
  { code: "new ArrayBuffer(1).detached;", lacks: "detached" },
  { code: "Array.fromAsync([1], String);", lacks: "fromAsync" },
];

Deno.test("lowering replaces what Node.js 20 lacks, or fails the build", () =>
  inFolder(async (folder) => {
    const paths = cases.map((_, at) => `${folder}/${at}.ts`);
    for (const [at, { code }] of cases.entries()) {
      await Deno.writeTextFile(paths[at]!, code);
    }
    const program = ts.createProgram(paths, {
      lib: ["lib.esnext.d.ts"],
      types: [],
    });
    function lowered(path: string): string {
      const { transformed } = ts.transform(program.getSourceFile(path)!, [
        lowering(program, paths),
      ]);
      return ts.createPrinter().printFile(transformed[0]!).trim().split("\n")
        .at(-1)!;
    }
    for (const [at, { result, lacks }] of cases.entries()) {
      if (lacks) {
        assertThrows(() => lowered(paths[at]!), Error, `lacks "${lacks}"`);
      } else assertEquals(lowered(paths[at]!), result);
    }
  }));
