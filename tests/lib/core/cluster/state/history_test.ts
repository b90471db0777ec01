import { assert, assertEquals } from "@std/assert";
import {
  historyBytesMax,
  pipelineBytesMax,
  pipelineChangesMax,
} from "../../../../../lib/core/cluster/limits.ts";
import { encodeCommand } from "../../../../../lib/core/cluster/state/command.ts";
import {
  changeText,
  earlierVersions,
  historyChangeBytes,
  versionAt,
} from "../../../../../lib/core/cluster/state/history.ts";
import { State } from "../../../../../lib/core/cluster/state/state.ts";
import { bytesOf, Machine } from "../../../../fixtures/state/machine.ts";
import { restore } from "../../../../fixtures/state/restore.ts";

const author = "ci";
const p = { pipelineId: "p", author };

function put(machine: Machine, pipelineId: string, config: Uint8Array): void {
  const command = { pipelineId, config, author };
  machine.run(
    machine.state.pipelines.get(pipelineId)
      ? { updatePipeline: command }
      : { createPipeline: command },
  );
}

function lines({ history }: State): string[] {
  return history.of("p").map((each) => `${each.version} ${changeText(each)}`);
}

function kept({ history }: State, pipelineId: string): number[] {
  return earlierVersions(history, pipelineId).map(({ version }) => version);
}

Deno.test("History records each change, and nothing for a command that changes nothing", () => {
  const machine = new Machine();
  put(machine, "p", Uint8Array.of(1));
  put(machine, "p", Uint8Array.of(2));
  machine.refused({ createPipeline: { ...p, config: Uint8Array.of(9) } });
  machine.run({ setPipelineEnabled: { ...p, enabled: false } });
  machine.run({ setPipelineEnabled: { ...p, enabled: true } });
  machine.run({
    updatePipeline: { ...p, config: Uint8Array.of(1), restoredVersion: 1 },
  });
  machine.atMs += 5;
  machine.run({ deletePipeline: p });
  const { state } = machine;
  assertEquals(lines(state), [
    "3 deleted",
    "3 rolled back to version 1",
    "2 enabled",
    "2 updated",
    "1 created",
  ]);
  const [last] = state.history.of("p");
  assertEquals([last!.author, last!.atMs], [author, machine.atMs]);
  const firstBytes = () =>
    [1, 2, 3, 4].map((version) => versionAt(state, "p", version)?.config[0]);
  assertEquals(firstBytes(), [1, 2, 1, undefined]);
  put(machine, "p", Uint8Array.of(7));
  assertEquals(firstBytes(), [7, 2, 1, undefined]);
});

Deno.test("History leaves the state of an earlier level as it was, and then keeps the version of that level", () => {
  const [signed, unsigned] = [new State(), new State()];
  const config = Uint8Array.of(1);
  const at = { atMs: 1, level: 2 };
  signed.apply(encodeCommand({ createPipeline: { ...p, config } }), at);
  unsigned.apply(
    encodeCommand({ createPipeline: { pipelineId: "p", config } }),
    at,
  );
  assertEquals(bytesOf(signed.snapshot()), bytesOf(unsigned.snapshot()));
  const updatePipeline = { ...p, config: Uint8Array.of(2) };
  signed.apply(encodeCommand({ updatePipeline }), { atMs: 2, level: 3 });
  assertEquals(versionAt(signed, "p", 1)?.config, config);
});

Deno.test("History drops the oldest changes of a pipeline, also after a snapshot", () => {
  const [machine, loaded] = [new Machine(), new Machine()];
  put(machine, "quiet", Uint8Array.of(1));
  for (let at = 0; at < 40; at++) put(machine, "p", Uint8Array.of(at));
  const [early, bytes] = [
    machine.state.snapshot(),
    bytesOf(machine.state.snapshot()),
  ];
  restore(loaded.state, [bytes]);
  for (const each of [machine, loaded]) {
    for (let at = 40; at < 80; at++) put(each, "p", Uint8Array.of(at));
  }
  assertEquals(bytesOf(early), bytes);
  assertEquals(
    bytesOf(loaded.state.snapshot()),
    bytesOf(machine.state.snapshot()),
  );
  assertEquals(machine.state.history.size, pipelineChangesMax + 1);
  assertEquals(kept(machine.state, "p").at(-1), 80 - pipelineChangesMax);
});

Deno.test("History bounds the bytes of one pipeline, and of all", () => {
  const machine = new Machine();
  const large = new Uint8Array(pipelineBytesMax);
  const ids = ["a", "b", "c", "d", "e"];
  for (const id of ids) {
    for (let at = 0; at < 9; at++) put(machine, id, large);
  }
  assertEquals(kept(machine.state, "e"), [8, 7, 6, 5, 4, 3, 2]);
  assertEquals(kept(machine.state, "a"), [8, 7, 6]);
  const bytes = ids.flatMap((id) => machine.state.history.of(id))
    .reduce((sum, each) => sum + each.replaced.length + historyChangeBytes, 0);
  assert(bytes <= historyBytesMax);
});
