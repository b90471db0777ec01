/** SourceRouter, SourceService and SidecarDataPlane: records, pushed and pulled. */
import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { dataPlaneService } from "../../../../lib/router/handlers/source/data_plane_handler.ts";
import {
  AckStatus as PushStatus,
  type PushRecordsResponse,
  type SidecarDataPlaneMethods,
} from "../../../../proto/messages/sidecar.ts";
import {
  AckStatus,
  type PushRequest,
  type PushResponse,
  type SourceRouterMethods,
  type SourceServiceMethods,
} from "../../../../proto/messages/source.ts";
import type { RecordTailMethods } from "../../../../proto/messages/tail.ts";
import { type Method, serviceOf } from "../../../../proto/service.ts";
import { adminService, traceService } from "../../../../proto/services.ts";
import { line } from "../../../fixtures/routers/router_setup.ts";
import { until } from "../../../fixtures/time/until.ts";
import type { Calls } from "./calls.ts";
import type { Walk } from "./walk.ts";

const { methods: router } = serviceOf<SourceRouterMethods>(
  "conveyor.source.SourceRouter",
);
const { methods: source } = serviceOf<SourceServiceMethods>(
  "conveyor.source.SourceService",
);
const { methods: plane } = serviceOf<SidecarDataPlaneMethods>(
  dataPlaneService.name,
);
const { getStageErrors, tail } =
  serviceOf<RecordTailMethods>("conveyor.tail.RecordTail").methods;
const { createPipeline, deletePipeline } = adminService.methods;

/** A pipeline from this source to the service "store", or to consumers that pull. */
function pipeline(sourceId: string, labels: Record<string, string> = {}) {
  const { stages, edges } = line("store");
  const [first, sink] = stages;
  const serviceSelector = { serviceName: sourceId };
  return {
    id: sourceId,
    enabled: true,
    stages: [
      { ...first!, serviceSelector },
      "conveyor/delivery" in labels
        ? { ...sink!, serviceSelector: { labels } }
        : sink!,
    ],
    edges,
  };
}

function batchOf(sourceId: string, sequenceNumber: bigint) {
  const id = { sourceId, sequenceNumber };
  return { batchId: `${sequenceNumber}`, records: [{ id }] };
}

/** The ack of one pushed record. */
async function pushed(
  calls: Calls,
  method: Method<PushRequest, PushResponse>,
  sourceId: string,
  sequence: bigint,
): Promise<AckStatus | undefined> {
  const answers = await calls.stream(
    method,
    [{ batch: batchOf(sourceId, sequence) }],
    ({ ack }) => ack !== undefined,
  );
  return answers.at(-1)?.ack?.recordAcks[0]?.status;
}

function statusOf(answers: readonly PushRecordsResponse[]): string {
  return PushStatus[answers.at(-1)!.ack!.recordAcks[0]!.status];
}

export const recordWalks: readonly Walk[] = [
  {
    title: "a stage is tailed",
    run: async (here, there, pipelineId) => {
      const stage = { pipelineId, stageId: "store" };
      await here.refuses(Code.NotFound, tail, stage);
      await there.answers(createPipeline, { config: pipeline(pipelineId) });
      await here.refuses(Code.InvalidArgument, tail, {
        ...stage,
        recordsPerSecond: 1001,
      });
      await here.answers(tail, stage, { error: "" });
      await here.answers(getStageErrors, stage, { errors: [] });
      await here.refuses(Code.InvalidArgument, getStageErrors, { pipelineId });
      await there.answers(deletePipeline, { pipelineId, force: true });
    },
  },
  {
    title: "records are pushed without a pipeline, and with one",
    run: async (here, there, sourceId) => {
      const push = (
        calls: Calls,
        method: Method<PushRequest, PushResponse>,
        sequence: bigint,
      ) => pushed(calls, method, sourceId, sequence);
      const one = { sourceId, requestedCredits: 1n };
      const { pushRecords } = router;
      assertEquals(await push(here, pushRecords, 1n), AckStatus.Rejected);
      await here.answers(createPipeline, { config: pipeline(sourceId) });
      assertEquals(await push(here, pushRecords, 1n), AckStatus.Accepted);
      assertEquals(await push(here, pushRecords, 1n), AckStatus.Accepted);
      assertEquals(
        await push(there, source.pushRecords, 2n),
        AckStatus.Accepted,
      );
      const events = { sourceId, events: [{ text: "1" }] };
      await there.answers(router.push, events, { settled: 1 });
      await here.refuses(Code.InvalidArgument, router.push, {});
      await here.answers(router.requestCredits, one);
      await there.answers(source.requestCredits, one);
      await here.refuses(Code.InvalidArgument, router.requestCredits, {});
      await here.answers(deletePipeline, { pipelineId: sourceId, force: true });
      assertEquals(await push(here, pushRecords, 3n), AckStatus.Rejected);
    },
  },
  {
    title: "records are pulled without a pipeline, and with one",
    run: async (here, there, name) => {
      const of = { sourceId: `${name}/store`, consumerId: "reader" };
      await here.refuses(Code.NotFound, source.pullRecords, of);
      await here.refuses(Code.InvalidArgument, source.acknowledge, {});
      const labels = { "conveyor/delivery": "pull" };
      const config = pipeline(name, labels);
      await here.answers(createPipeline, { config });
      // The other node may be slightly behind.
      let acked: AckStatus | undefined;
      const settled = until(async () => {
        acked = await pushed(there, router.pushRecords, name, 1n);
        return acked !== AckStatus.Rejected;
      });
      const [batch] = await here.stream(
        source.pullRecords,
        [of],
        ({ records }) => records.length > 0,
      );
      const [record] = batch!.records;
      const ack = {
        ...of,
        recordAcks: [{ recordId: record!.id, status: AckStatus.Accepted }],
      };
      await here.answers(source.acknowledge, ack, { acknowledged: 1n });
      await settled;
      assertEquals(acked, AckStatus.Accepted);
      await here.answers(source.acknowledge, ack, { acknowledged: 0n });
      await here.answers(source.getWatermark, {});
      await there.answers(deletePipeline, { pipelineId: name, force: true });
    },
  },
  {
    title: "records reach the data plane without a pipeline, and with one",
    run: async (here, there, name) => {
      const batch = batchOf(name, 1n);
      const hand = { pipelineId: name, stageId: "store", batch };
      const push = (calls: Calls) =>
        calls.stream(
          plane.pushRecords,
          [{ init: { sourceId: name } }, { batch }],
          ({ ack }) => ack !== undefined,
        );
      await here.refuses(Code.InvalidArgument, plane.pushRecords, { batch });
      assertEquals(statusOf(await push(here)), "Retry");
      await here.answers(plane.receiveRecords, hand, { success: false });
      await here.answers(createPipeline, { config: pipeline(name) });
      assertEquals(statusOf(await push(here)), "Success");
      assertEquals(statusOf(await push(there)), "Success");
      const next = { ...hand, batch: batchOf(name, 2n) };
      await there.answers(plane.receiveRecords, next, { success: true });
      const of = { pipelineId: name };
      const none = { records: 0n, takesRecords: true };
      await here.answers(plane.getPendingRecords, of, none);
      const claim = { sourceId: name, partitions: [0], sidecarId: "x" };
      await here.answers(plane.getHeldPartitions, claim, { partitions: [] });
      await here.refuses(Code.InvalidArgument, plane.getHeldPartitions, {});
      const sources = [{ sourceId: "nobody" }];
      await here.answers(
        plane.getSourceNeeds,
        { sources },
        { needs: [{ needsRouter: false }] },
      );
      await here.refuses(Code.InvalidArgument, plane.getSourceNeeds, {
        sources: [{}],
      });
      await here.answers(plane.getActivity, {}, { pipelines: { [name]: {} } });
      await here.answers(
        plane.setAsideHere,
        { ...of, recordName: "none" },
        { stageId: "" },
      );
      await here.refuses(Code.InvalidArgument, plane.setAsideHere, of);
      await here.answers(
        plane.getBlockedHere,
        { recordName: "none" },
        { stageId: "" },
      );
      await here.refuses(Code.InvalidArgument, plane.getBlockedHere, {});
      const { traceRecord } = traceService.methods;
      await here.answers(traceRecord, { sourceId: "nobody" }, { places: [] });
      await here.refuses(Code.InvalidArgument, traceRecord, {});
      await here.answers(deletePipeline, { pipelineId: name, force: true });
    },
  },
];
