/**
 * Goal: every method of the control plane fails with NOT_FOUND for an unknown id, except those with another
 * defined answer. Method: each method once, on an empty cluster. A method without a test fails the test.
 */
import { assert, assertEquals, assertObjectMatch } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import type { Method } from "../../../../proto/service.ts";
import {
  adminService,
  backupService,
  checkpointService,
  registryService,
  sidecarService,
  sourceAdminService,
} from "../../../../proto/services.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import { pipelineConfig } from "../../../fixtures/flow/pipelines.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

const id = "nobody";
const serviceId = id;
const groupId = id;
const sourceId = id;
const pipelineId = id;
const sidecarId = id;
const snapshotId = id;

type Requests = { readonly [name: string]: Record<string, unknown> };

/** These methods need a known id. */
const refused: Requests = {
  resetSourceOffset: { sourceId },
  resetSourceForSinks: { sourceId, sinks: ["out"] },
  resetSourceToTime: { sourceId, time: "2026-01-31T08:00:00Z" },
  deregister: { serviceId, registrationId: "r" },
  joinGroup: { serviceId, groupId },
  leaveGroup: { serviceId, groupId },
  commitGroupOffset: { groupId, sourceId, serviceId, generation: 1n },
  getPipelineCheckpoints: { pipelineId },
  deregisterSidecar: { sidecarId },
  watchPipelineAssignments: { sidecarId },
  updatePipeline: { pipelineId, config: pipelineConfig({ id }) },
  deletePipeline: { pipelineId },
  enablePipeline: { pipelineId },
  disablePipeline: { pipelineId },
  acceptGaps: { pipelineId },
  recopy: { pipelineId },
  trigger: { pipelineId },
  verify: { pipelineId },
  cutover: { pipelineId },
  streamSnapshot: { snapshotId },
  restoreSnapshot: { snapshotId },
};

/**
 * These methods say so in their answer. After a heartbeat the caller registers again, and removing an
 * unknown item has already succeeded.
 */
const answered: {
  readonly [name: string]: {
    readonly request: Record<string, unknown>;
    readonly answer: Record<string, unknown>;
  };
} = {
  "registry.heartbeat": {
    request: { serviceId, registrationId: "r" },
    answer: { acknowledged: false },
  },
  "sidecar.heartbeat": {
    request: { sidecarId, registrationId: "r" },
    answer: { acknowledged: false, replacedBy: "" },
  },
  getPipeline: { request: { pipelineId }, answer: { found: false } },
  getCheckpoint: { request: { serviceId }, answer: { found: false } },
  deleteCheckpoint: { request: { serviceId }, answer: { deleted: false } },
  deleteSnapshot: { request: { snapshotId }, answer: { success: false } },
  // Offsets are not registered first, so a source without commits has none.
  getSourceOffset: { request: { sourceId }, answer: { offsets: {} } },
  skipRefusedRecords: { request: { sourceId }, answer: { skipped: {} } },
  getGroupOffsets: { request: { groupId }, answer: { sourceOffsets: {} } },
  getWatermark: { request: { sourceId }, answer: { watermarks: [] } },
  // These fields only filter.
  getServiceEndpoints: {
    request: { serviceName: id, groupId },
    answer: { endpoints: [] },
  },
  getMetrics: { request: { metricNames: [id] }, answer: { metrics: {} } },
};

/** These methods have no id, or create the item that they name. */
const others = [
  ...["register", "listServices", "watchServices"],
  ...["commitOffset", "holdOffset", "reportWatermark", "saveCheckpoint"],
  ...["listCheckpoints", "registerSidecar", "noteTurn"],
  ...["createPipeline", "listPipelines", "getClusterStatus"],
  ...["createSnapshot", "uploadSnapshot", "listSnapshots", "getStateMetadata"],
];

const services = {
  registry: registryService,
  checkpoint: checkpointService,
  sidecar: sidecarService,
  admin: adminService,
  sourceAdmin: sourceAdminService,
  backup: backupService,
};

Deno.test("every method fails with NOT_FOUND for an unknown id, or answers as defined", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls } = cluster.node(1);
  const first = async (
    method: Method<unknown, unknown>,
    request: Record<string, unknown>,
  ): Promise<unknown> => {
    if (method.kind === "unary") {
      const unary = method as Method<unknown, unknown, "unary">;
      return (await calls.unary(unary, request)).message;
    }
    const requests = ReadableStream.from([request]);
    for await (const message of calls.stream(method, requests)) return message;
  };
  const met = new Set<string>();
  for (const [room, { methods }] of Object.entries(services)) {
    for (const [short, method] of Object.entries(methods)) {
      const name = short === "heartbeat" ? `${room}.${short}` : short;
      met.add(name);
      const request = refused[name];
      if (request !== undefined) {
        const error = await rejection(first(method, request), Code.NotFound);
        assert(error.message.includes(`"${id}"`), error.message);
        continue;
      }
      if (others.includes(name)) continue;
      const { request: asked, answer } = answered[name]!;
      assertObjectMatch(await first(method, asked) as object, answer);
    }
  }
  const known = [Object.keys(refused), Object.keys(answered), others].flat();
  assertEquals([...met].sort(), known.sort());
});
