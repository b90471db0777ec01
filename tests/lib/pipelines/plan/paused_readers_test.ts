import { assertEquals } from "@std/assert";
import {
  readerConflict,
  shownIdsOf,
} from "../../../../lib/pipelines/plan/paused_readers.ts";
import { draftAfter } from "../../../../lib/router/handlers/admin/edits/joint_entry.ts";
import { ServiceType } from "../../../../proto/messages/common.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import {
  configOf,
  Machine,
  serviceNamed,
} from "../../../fixtures/state/machine.ts";

/**
 * The readers that must switch together, or undefined if the switch of `ids` is allowed. `readers` has the sources of
 * each pipeline. An id in upper case is paused. "N" was never enabled, and "L" has left.
 */
function together(
  readers: { readonly [id: string]: string },
  ids: string,
): string | undefined {
  const machine = new Machine();
  const identity = { name: "orders", serviceType: ServiceType.Source };
  const service = serviceNamed("orders-1", { identity });
  machine.run({ registerService: { service } });
  const author = "test";
  for (const [pipelineId, sources] of Object.entries(readers)) {
    const stages = sources.split(" ")
      .map((id) => ({ id, service: id, type: StageType.Source }));
    const config = configOf(stages);
    const enabled = pipelineId !== "N";
    machine.run({ createPipeline: { pipelineId, config, enabled, author } });
    if (/[a-z]/.test(pipelineId)) continue;
    machine.run({ setPipelineEnabled: { pipelineId, author } });
  }
  const { services, groups, checkpoints, history, pipelines } = machine.state;
  const hasLeft = ({ pipelineId }) => pipelineId === "L";
  const before = { services, groups, checkpoints, history, pipelines, hasLeft };
  const steps = [...ids].map((pipelineId) => ({
    setPipelineEnabled: { pipelineId, enabled: /[A-Z]/.test(pipelineId) },
  }));
  const after = { ...before, pipelines: draftAfter(steps, pipelines) };
  const conflict = readerConflict(before, after, [...ids]);
  return conflict && shownIdsOf(conflict.together).join(" ");
}

Deno.test("a pause needs all readers, also by a service's id and through a second source", () => {
  const readers = { a: "orders", b: "orders-1 clicks", c: "clicks", d: "logs" };
  assertEquals(together(readers, "a"), "a b c");
  assertEquals(together(readers, "ab"), "a b c");
  assertEquals(together(readers, "abc"), undefined);
  assertEquals(together(readers, "d"), undefined);
});

Deno.test("a resume needs all readers that wait, also through a second source", () => {
  const readers = { A: "orders", B: "orders-1 clicks", C: "clicks", D: "logs" };
  assertEquals(together(readers, "A"), "A B C");
  assertEquals(together(readers, "ABC"), undefined);
  assertEquals(together(readers, "D"), undefined);
});

Deno.test("a reader does not wait if it has left, was never enabled, or misses records already", () => {
  assertEquals(together({ A: "s", L: "s", N: "s" }, "A"), undefined);
  assertEquals(together({ A: "s", B: "s", c: "s" }, "A"), undefined);
  assertEquals(together({ A: "s", N: "s" }, "N"), "A");
});

Deno.test("no joint pause helps if the other reader starts with the change", () => {
  assertEquals(together({ a: "s", N: "s" }, "aN"), "");
});
