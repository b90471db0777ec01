/**
 * Goal: every part of the state has a maximum size, and existing items can still be changed when it is
 * full. Method: a part that reports a false size, because a million services would take too long.
 */
import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { pipelinesMax } from "../../../../../lib/core/cluster/limits.ts";
import { routerNodesMax } from "../../../../../lib/core/cluster/state/nodes.ts";
import { sidecarsMax } from "../../../../../lib/core/cluster/state/sidecars.ts";
import { watermarksMax } from "../../../../../lib/core/cluster/state/watermarks.ts";
import {
  groupMembersMax,
  groupsMax,
} from "../../../../../lib/core/cluster/state/groups.ts";
import { servicesMax } from "../../../../../lib/core/cluster/state/services.ts";
import { applyCommand } from "../../../../../lib/core/cluster/state/apply.ts";
import { encodeCommand } from "../../../../../lib/core/cluster/state/command.ts";
import { Tables } from "../../../../../lib/core/cluster/state/tables.ts";
import type { MessageInit } from "../../../../../proto/codec.ts";
import type { Command } from "../../../../../proto/messages/state.ts";
import {
  configOf,
  nodeNamed,
  serviceNamed,
  sidecarNamed,
} from "../../../../fixtures/state/machine.ts";

/** The error code of a command, or undefined if it succeeds. */
function refusal(tables: Tables, command: MessageInit<Command>) {
  const at = { index: 1, atMs: 0, level: 0 };
  const outcome = applyCommand(tables, encodeCommand(command), at);
  return outcome.kind === "refused" ? outcome.refusal.code : undefined;
}

type Sized = {
  [K in keyof Tables]: Tables[K] extends { readonly size: number } ? K : never;
}[keyof Tables];

/** From below the limit to the limit: `one` is added, `other` is refused, and `change` still succeeds. */
function fill(
  part: Sized,
  max: number,
  one: MessageInit<Command>,
  other: MessageInit<Command>,
  change: MessageInit<Command> = one,
): void {
  const tables = new Tables();
  // Groups need registered services.
  for (const id of ["one", "other"]) {
    refusal(tables, { registerService: { service: serviceNamed(id) } });
  }
  let size = max - 1;
  Object.defineProperty(tables[part], "size", { get: () => size });
  assertEquals(refusal(tables, one), undefined, `${part} below the bound`);
  size = max;
  assertEquals(refusal(tables, other), Code.ResourceExhausted, part);
  assertEquals(refusal(tables, change), undefined, `${part} that are there`);
}

Deno.test("a full state refuses new services, pipelines, groups, sidecars and watermarks", () => {
  const service = (id: string) => ({
    registerService: { service: serviceNamed(id) },
  });
  fill("services", servicesMax, service("a"), service("b"));
  const config = configOf([{ id: "in", service: "orders" }]);
  const pipeline = (pipelineId: string) => ({
    createPipeline: { pipelineId, config },
  });
  fill("pipelines", pipelinesMax, pipeline("a"), pipeline("b"), {
    updatePipeline: { pipelineId: "a", config },
  });
  const group = (groupId: string) => ({
    joinGroup: { serviceId: "one", groupId },
  });
  fill("groups", groupsMax, group("a"), group("b"));
  const sidecar = (id: string) => ({ registerSidecar: sidecarNamed(id, []) });
  fill("sidecars", sidecarsMax, sidecar("a"), sidecar("b"));
  const timestamp = { seconds: 1n, nanos: 0 };
  const watermark = (sourceId: string) => ({
    raiseWatermarks: { watermarks: [{ sourceId, timestamp }] },
  });
  fill("watermarks", watermarksMax, watermark("a"), watermark("b"));
});

Deno.test("a full group accepts its own members again, and no new ones", () => {
  const tables = new Tables();
  const ids = Array.from({ length: groupMembersMax }, (_, at) => `m${at}`);
  for (const id of [...ids, "one"]) {
    refusal(tables, { registerService: { service: serviceNamed(id) } });
  }
  const members = ids.sort().map((serviceId) => ({
    serviceId,
    preferences: [],
    assigned: [],
    givingUp: [],
  }));
  tables.groups.load({
    group: {
      groupId: "g",
      stageId: "",
      partitions: 16,
      generation: 1,
      members,
      handsOver: false,
    },
  });
  const join = (serviceId: string, preferences: readonly number[] = []) =>
    refusal(tables, { joinGroup: { serviceId, groupId: "g", preferences } });
  assertEquals(join("one"), Code.ResourceExhausted);
  assertEquals(join("m1", [3]), undefined);
});

Deno.test("a full state refuses new nodes, and accepts existing ones again", () => {
  const tables = new Tables();
  const register = (id: number) =>
    refusal(tables, { registerNode: nodeNamed(id) });
  for (let id = 1; id <= routerNodesMax; id++) {
    assertEquals(register(id), undefined);
  }
  assertEquals(register(routerNodesMax + 1), Code.ResourceExhausted);
  assertEquals(register(1), undefined);
});
