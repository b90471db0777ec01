import { assertEquals } from "@std/assert";
import { encodeCommand } from "../../../../lib/core/cluster/state/command.ts";
import { State } from "../../../../lib/core/cluster/state/state.ts";
import { reportCommand } from "../../../../lib/router/dead_letters/letter_reports.ts";
import { lossesOf } from "../../../../lib/router/recovery/losses.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Command } from "../../../../proto/messages/state.ts";

type Commands = readonly MessageInit<Command>[];

const author = "test";
const create = (pipelineId: string) => ({
  createPipeline: { pipelineId, author, config: Uint8Array.of(10, 0) },
});
const enable = {
  setPipelineEnabled: { pipelineId: "a", enabled: true, author },
};
const remove = { deletePipeline: { pipelineId: "a", author } };
const letters = (nodeId: number, count: number) =>
  reportCommand(nodeId, {
    clusterId: "c",
    storeId: "s",
    count,
    pipelines: [["a", count]],
  });

/** Both histories begin with pipeline "a", and with 2 dead letters on router 2. */
function stateAfter(commands: Commands, atMs: number): State {
  const state = new State();
  for (const shared of [create("a"), letters(2, 2)]) {
    state.apply(encodeCommand(shared), { atMs: 1 });
  }
  for (const command of commands) state.apply(encodeCommand(command), { atMs });
  return state;
}

function losses(lost: Commands, present: Commands): string[] {
  return lossesOf({
    lost: stateAfter(lost, 2),
    present: stateAfter(present, 3),
    owner: { clusterId: "c", nodeId: 1 },
    forkMs: 1,
  }).map(({ what }) => what.replace(/^.* has | from .*/g, ""));
}

Deno.test("lossesOf() names lost changes of pipelines, and the dead letters of restored routers", () => {
  assertEquals(losses([enable, create("b"), letters(2, 5)], []), [
    'undone a change of pipeline "a"',
    'undone the creation of pipeline "b"',
    'lost 3 dead letters of pipeline "a" on router 2',
  ]);
  assertEquals(losses([remove], [enable]), [
    'undone the deletion of pipeline "a"',
  ]);
});

Deno.test("lossesOf() ignores the cluster's own changes, repeated changes, and dead letters that stay", () => {
  assertEquals(losses([], [enable, create("b"), letters(2, 0)]), []);
  assertEquals(losses([], [remove]), []);
  assertEquals(losses([enable, letters(1, 9)], [enable]), []);
});
