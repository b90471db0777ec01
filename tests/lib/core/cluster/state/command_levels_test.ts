import { assertEquals } from "@std/assert";
import {
  decodeCommand,
  encodeCommand,
} from "../../../../../lib/core/cluster/state/command.ts";
import {
  atLevel,
  commandLevel,
  levelOf,
  levelsOf,
  oldestLevel,
} from "../../../../../lib/core/cluster/state/command_levels.ts";
import type { Command } from "../../../../../proto/messages/state.ts";

/** Levels as if leaving groups and the preferences of members were added later. */
const levels = { leaveGroup: 1, "joinGroup.preferences": 2 } as const;

const leave = { leaveGroup: { serviceId: "a", groupId: "g" } };
const join = {
  joinGroup: {
    serviceId: "a",
    groupId: "g",
    stageId: "s",
    preferences: [1],
    handsOver: false,
  },
};

Deno.test("levelsOf() returns the level that knows all fields of a command, and the one that knows its kind", () => {
  assertEquals(levelsOf(leave, levels), { full: 1, least: 1 });
  assertEquals(levelsOf(join, levels), { full: 2, least: 0 });
  // Unset fields do not raise the level.
  const plain = { joinGroup: { ...join.joinGroup, preferences: [] } };
  assertEquals(levelsOf(plain, levels), { full: 0, least: 0 });
  assertEquals(levelOf("joinGroup.preferences", levels), 2);
});

Deno.test("atLevel() drops the fields that a version of this level does not know", () => {
  const read = (command: Partial<Command>, level: number) => {
    const decoded = decodeCommand(encodeCommand(command));
    return typeof decoded !== "string" && atLevel(decoded, level, levels);
  };
  assertEquals(read(leave, 0), undefined);
  assertEquals(read(leave, 1), leave);
  assertEquals(read(join, 2), join);
  assertEquals(read(join, 1), {
    joinGroup: { ...join.joinGroup, preferences: [] },
  });
});

Deno.test("levelsOf() is 0 for a command without a row", () => {
  assertEquals(levelsOf(leave), { full: 0, least: 0 });
  assertEquals(levelsOf(join), { full: 0, least: 0 });
  assertEquals(decodeCommand(encodeCommand(join), 0), join);
  assertEquals([oldestLevel, commandLevel], [13, 13]);
});

Deno.test("levelsOf() needs the level of a pipeline to create, update and restore it", () => {
  const found = [0, 2, 3].map((leastLevel) =>
    [
      { createPipeline: { leastLevel } },
      { updatePipeline: { leastLevel } },
      { beginRestore: { level: leastLevel } },
    ].map((command) => levelsOf(command).least).join()
  );
  assertEquals(found, ["0,0,0", "2,2,2", "3,3,3"]);
});
