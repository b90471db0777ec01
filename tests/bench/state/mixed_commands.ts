/** Commands of mixed kinds for the replicated state. Every run has the same ones. */
import { seededRandom } from "../../fixtures/seeded_random.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Command } from "../../../proto/messages/state.ts";
import { serviceNamed, sidecarNamed } from "../../fixtures/state/machine.ts";

const random = seededRandom(1);
/** A random integer from 0 to `n - 1`. */
export const below = (n: number) => Math.floor(random() * n);
let index = 0;

/** The index and time of the next command in the log. */
export const at = () => ({ index: ++index, atMs: 1_700_000_000_000 + index });

/** The names of the services in a pipeline. */
export const roles = ["shop", "enrich", "archive"];

/** Kinds of commands with their share in percent. Few ids are used, so that commands affect each other. */
export const mix: readonly (readonly [
  share: number,
  name: string,
  make: () => MessageInit<Command>,
])[] = [
  [55, "commitOffsets", commitOffsets],
  [10, "commitGroupOffsets", () => ({
    commitGroupOffsets: { groupId: `g-${below(100)}`, sources: [offsets()] },
  })],
  [10, "raiseWatermarks", () => ({
    raiseWatermarks: {
      watermarks: [{
        sourceId: `source-${below(1_000)}`,
        partition: below(16),
        position: BigInt(index),
        timestamp: { seconds: BigInt(1_700_000_000 + index), nanos: 0 },
      }],
    },
  })],
  [5, "saveCheckpoint", () => ({
    saveCheckpoint: {
      serviceId: `service-${below(10_000)}`,
      checkpointId: `c-${index}`,
      data: new Uint8Array(256),
    },
  })],
  [8, "registerService", () => ({
    registerService: { service: serviceNamed(`service-${below(10_000)}`) },
  })],
  [6, "setServiceHealth", () => {
    const serviceId = `service-${below(10_000)}`;
    const registrationId = `${serviceId}-registration`;
    const health = { status: below(4) };
    return { setServiceHealth: { serviceId, registrationId, health } };
  }],
  [2, "joinGroup", () => ({ joinGroup: membership() })],
  [2, "leaveGroup", () => ({ leaveGroup: membership() })],
  [1, "registerSidecar", () => ({
    registerSidecar: sidecarNamed(
      `sidecar-${below(30)}`,
      Array.from({ length: 10 }, () => `${roles[below(3)]}-${below(100)}`),
    ),
  })],
  [1, "setPipelineEnabled", () => ({
    setPipelineEnabled: {
      pipelineId: `pipeline-${below(100)}`,
      enabled: random() < 0.7,
    },
  })],
];

/** One of 20 services in a group. */
function membership() {
  const group = below(100);
  return {
    serviceId: `service-${group * 20 + below(20)}`,
    groupId: `g-${group}`,
  };
}

function offsets() {
  return {
    sourceId: `source-${below(1_000)}`,
    partitions: [below(16), below(16), below(16), below(16)],
    offsets: [0, 1, 2, 3].map((each) => BigInt(index * 4 + each)),
  };
}

export function commitOffsets(): MessageInit<Command> {
  return { commitOffsets: { sources: [offsets()] } };
}
