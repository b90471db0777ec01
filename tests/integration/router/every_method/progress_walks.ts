/** CheckpointService. */
import { Code } from "../../../../lib/base/errors.ts";
import { checkpointBytesMax } from "../../../../lib/core/cluster/limits.ts";
import { adminService, checkpointService } from "../../../../proto/services.ts";
import { line } from "../../../fixtures/routers/router_setup.ts";
import type { Walk } from "./walk.ts";

const progress = checkpointService.methods;
const { createPipeline, deletePipeline } = adminService.methods;

export const progressWalks: readonly Walk[] = [
  {
    title: "a checkpoint is saved and replaced",
    run: async (here, there, serviceId) => {
      const save = (...bytes: number[]) => ({
        serviceId,
        data: new Uint8Array(bytes),
      });
      await here.answers(
        progress.getCheckpoint,
        { serviceId },
        { found: false },
      );
      await here.answers(progress.saveCheckpoint, save(1), { success: true });
      await there.answers(
        progress.getCheckpoint,
        { serviceId },
        { found: true, data: new Uint8Array([1]) },
      );
      await there.answers(progress.saveCheckpoint, save(2), { success: true });
      const tooLarge = {
        serviceId,
        data: new Uint8Array(checkpointBytesMax + 1),
      };
      await here.refuses(
        Code.InvalidArgument,
        progress.saveCheckpoint,
        tooLarge,
      );
      await here.refuses(Code.InvalidArgument, progress.saveCheckpoint, {});
      await here.answers(
        progress.getCheckpoint,
        { serviceId },
        { data: new Uint8Array([2]) },
      );
    },
  },
  {
    title: "the offsets and watermarks of a source only rise",
    run: async (here, there, sourceId) => {
      const commit = (offset: bigint) => ({ sourceId, offset });
      const report = (position: bigint) => ({
        watermark: { sourceId, position, timestamp: { seconds: position } },
      });
      await here.answers(
        progress.getSourceOffset,
        { sourceId },
        { offsets: {} },
      );
      await here.answers(
        progress.getWatermark,
        { sourceId },
        { watermarks: [] },
      );
      await here.answers(progress.commitOffset, commit(5n), { success: true });
      await there.answers(
        progress.getSourceOffset,
        { sourceId },
        { offsets: { 0: 6n } },
      );
      await there.answers(progress.commitOffset, commit(4n), {
        success: false,
      });
      await here.answers(progress.reportWatermark, report(5n), {
        accepted: true,
      });
      await there.answers(progress.reportWatermark, report(4n), {
        accepted: false,
      });
      await here.answers(
        progress.getSourceOffset,
        { sourceId },
        { offsets: { 0: 6n } },
      );
      await there.answers(
        progress.getWatermark,
        { sourceId },
        { watermarks: [{ position: 5n }] },
      );
      await here.refuses(Code.InvalidArgument, progress.commitOffset, {});
      await here.refuses(Code.InvalidArgument, progress.reportWatermark, {});
      await here.refuses(Code.InvalidArgument, progress.getSourceOffset, {});
      await there.refuses(Code.Unimplemented, progress.noteTurn, { sourceId });
    },
  },
  {
    title: "the offsets of a source are reset, and pass refused records",
    run: async (here, there, sourceId) => {
      const hold = { first: 6n, last: 9n };
      await there.answers(progress.holdOffset, { sourceId, hold }, {});
      await here.answers(
        progress.getSourceOffset,
        { sourceId },
        { offsets: {}, holds: { 0: hold } },
      );
      await here.refuses(Code.InvalidArgument, progress.holdOffset, {});
      await here.answers(
        progress.commitOffset,
        { sourceId, offset: 5n, hold, epoch: 0n },
        { success: true },
      );
      await there.answers(
        progress.getSourceOffset,
        { sourceId },
        { offsets: { 0: 6n }, holds: { 0: hold } },
      );
      const skip = progress.skipRefusedRecords;
      await there.answers(skip, { sourceId }, { skipped: { 0: hold } });
      await here.answers(skip, { sourceId }, { skipped: {} });
      await here.refuses(Code.InvalidArgument, skip, {});
      const reset = progress.resetSourceOffset;
      await here.refuses(Code.InvalidArgument, reset, { sourceId, next: 7n });
      await here.refuses(Code.NotFound, reset, { sourceId, partition: 1 });
      await here.refuses(Code.InvalidArgument, reset, {});
      const toTime = progress.resetSourceToTime, time = "2026-01-31T08:00:00Z";
      await here.refuses(Code.InvalidArgument, toTime, { sourceId, time: "8" });
      await here.refuses(Code.FailedPrecondition, toTime, { sourceId, time });
      const forSinks = progress.resetSourceForSinks, sinks = ["out"];
      await here.refuses(Code.InvalidArgument, forSinks, { sourceId });
      await here.refuses(Code.FailedPrecondition, forSinks, {
        sourceId,
        sinks,
      });
      await here.answers(reset, { sourceId, next: 3n }, { partitions: [0] });
      await there.answers(
        progress.getSourceOffset,
        { sourceId },
        { offsets: { 0: 3n }, holds: {} },
      );
    },
  },
  {
    title: "a checkpoint is listed and deleted",
    run: async (here, there, serviceId) => {
      const { deleteCheckpoint: remove } = progress, request = { serviceId };
      await here.answers(progress.saveCheckpoint, request);
      await there.answers(progress.listCheckpoints, {});
      await there.answers(remove, request, { deleted: true });
      await here.answers(progress.getCheckpoint, request, { found: false });
      await here.answers(remove, request, { deleted: false });
      await here.refuses(Code.InvalidArgument, remove, {});
    },
  },
  {
    title: "the progress of a pipeline before, during and after its life",
    run: async (here, there, pipelineId) => {
      const { getPipelineCheckpoints: get } = progress;
      await here.refuses(Code.NotFound, get, { pipelineId });
      const { stages, edges } = line("nobody");
      const source = {
        ...stages[0]!,
        serviceSelector: { serviceName: pipelineId },
      };
      const config = { id: pipelineId, stages: [source, stages[1]!], edges };
      await here.answers(createPipeline, { config });
      await there.answers(get, { pipelineId }, { sourceOffsets: {} });
      const commit = { sourceId: pipelineId, offset: 5n };
      await here.answers(progress.commitOffset, commit);
      await there.answers(
        get,
        { pipelineId },
        { sourceOffsets: { [pipelineId]: { offsets: { 0: 5n } } } },
      );
      await here.answers(deletePipeline, { pipelineId });
      await there.refuses(Code.NotFound, get, { pipelineId });
    },
  },
];
