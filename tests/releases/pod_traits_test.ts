/** Goal: releases keep the traits of a pod's services, even if they do not know them, and so reach the same state. */
import { assertEquals } from "@std/assert";
import { encodeCommand } from "../../lib/metadata/state/command.ts";
import { State } from "../../lib/metadata/state/state.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { bytesOf, sidecarNamed } from "../fixtures/state/machine.ts";

const services = [{}, {
  labels: { region: "eu", 1: "x".repeat(100_000) },
  groupIds: ["g"],
  isUnhealthy: true,
}]
  .map((traits, at) => ({
    serviceName: "store",
    localEndpoint: `http://localhost:${at + 1}`,
    traits,
  }));
const command = encodeCommand({
  registerSidecar: sidecarNamed("pod", [], { services }),
});

function outcomeIn(state: State): Uint8Array[] {
  const { answer } = state.apply(command, { atMs: 1_000 });
  assertEquals(state.sidecars.size, 1);
  return [answer, bytesOf(state.snapshot())];
}

for (
  const release of [
    "65e7f5e",
    "25c9b68",
    "d4ace07",
    "ad00571",
    "7948727",
    "4a8bf918",
    "a257a774",
    "e73374b7",
    "dbc4ea43",
    "39ed5f10",
  ]
) {
  testOrSkip(
    await releaseMissing(release),
    `a sidecar with traits gives the same snapshot in ${release}`,
    async () => {
      const folder = release === "65e7f5e" ? "lib" : "lib/metadata";
      const released = await import(
        `${await packageOf(release)}${folder}/state/state.ts`
      );
      assertEquals(outcomeIn(new released.State()), outcomeIn(new State()));
    },
  );
}
