import { assertEquals, assertMatch } from "@std/assert";
import {
  type ApplyPort,
  ApplyRun,
} from "../../../../lib/pipelines/apply/apply_run.ts";
import {
  applyOrder,
  filesOf,
} from "../../../../lib/pipelines/apply/joint_calls.ts";
import {
  type FilePipeline,
  readPipelines,
} from "../../../../lib/pipelines/files/pipeline_file.ts";
import { Code } from "../../../../lib/base/errors.ts";
import { jointService } from "../../../../proto/services.ts";
import { lineText } from "../../../fixtures/state/stored_plans.ts";

function reader(id: string, source: string, bytes = 0): FilePipeline {
  const [file] = readPipelines(id, lineText(id, [{ source }, { sink: id }]));
  return {
    ...file!,
    config: { ...file!.config, description: "x".repeat(bytes) },
  };
}

/** The source "orders" is registered with the id "orders-1". */
function stepsOf(...files: FilePipeline[]) {
  return applyOrder(files, [], {
    stored: () => undefined,
    find: ({ service }) => service === "orders" ? ["orders-1"] : [],
  });
}

function orderWith(bytes: number): string {
  const ids = (files: readonly FilePipeline[]) =>
    files.map(({ config }) => config.id).join("");
  return stepsOf(
    reader("a", "orders"),
    reader("b", "clicks", bytes),
    reader("c", "views", bytes),
    reader("d", "orders"),
    reader("e", "clicks", bytes),
    reader("f", "mails"),
  ).map(({ alone, call }) =>
    ids(alone) + (call ? `(${ids(filesOf(call))})` : "")
  ).join("");
}

Deno.test("applyOrder() takes the files between two readers into their call", () => {
  assertEquals(orderWith(0), "(abcde)f");
});

Deno.test("applyOrder() keeps large files of other sources out of a call", () => {
  assertEquals(orderWith(800_000), "c(ad)(be)f");
});

Deno.test("warnings name only the readers of the source, however they select it", async () => {
  const warnings: string[] = [];
  const { response } = jointService.methods.changePipelines;
  const refusal = { code: Code.InvalidArgument, error: "bad" };
  const applied = [{ version: 1n }, { version: 1n }, refusal];
  const port: ApplyPort = {
    warn: (text) => warnings.push(text),
    change: () =>
      Promise.resolve(response.decode(response.encode({ applied }))),
    applyOne: () => Promise.reject(new Error("All files are in the call")),
  };
  const [step] = stepsOf(
    reader("a", "orders"),
    reader("b", "clicks"),
    reader("c", "orders-1"),
  );
  await new ApplyRun(port).jointly(step!.call!);
  assertEquals(warnings.length, 1);
  assertMatch(warnings[0]!, /"c" was refused.* pipeline "a" reads/);
});
