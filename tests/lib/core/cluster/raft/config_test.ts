import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { checkConfig } from "../../../../../lib/core/cluster/raft/config.ts";
import type { Config } from "../../../../../lib/core/cluster/raft/types.ts";
import {
  config,
  storageWith,
} from "../../../../fixtures/consensus/raft_network.ts";

const good = config(1, storageWith([1]));

Deno.test("checkConfig() accepts a valid configuration", () => {
  checkConfig(good);
  checkConfig({ ...good, maxUncommittedBytes: Infinity });
});

const bad: readonly [option: keyof Config, value: number][] = [
  ["id", 0],
  ["id", 1.5],
  ["heartbeatTicks", 0],
  ["electionTicks", good.heartbeatTicks],
  ["electionTicks", 2.5],
  ["maxBytesPerMessage", 0],
  ["maxInflightMessages", -1],
  ["maxInflightBytes", NaN],
  ["maxCommittedBytesPerReady", 0],
  ["maxUncommittedBytes", 0.5],
  ["maxPendingReads", 0],
];

for (const [option, value] of bad) {
  Deno.test(`checkConfig() refuses ${option} = ${value} and names the option`, () => {
    const error = assertThrows(
      () => checkConfig({ ...good, [option]: value }),
      ConveyorError,
    );
    assertEquals(error.code, Code.InvalidArgument);
    assertStringIncludes(error.message, `"${option}"`);
    assertStringIncludes(error.message, `found ${value}`);
  });
}
