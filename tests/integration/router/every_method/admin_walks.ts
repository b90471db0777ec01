/** RouterAdmin. */
import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { ClusterHealth } from "../../../../proto/messages/router.ts";
import {
  adminService,
  historyService,
  jointService,
  sourceAdminService,
} from "../../../../proto/services.ts";
import { lineAs } from "../../../fixtures/routers/router_setup.ts";
import type { Walk } from "./walk.ts";

const admin = adminService.methods;
const { changePipelines } = jointService.methods;
const { listChanges, getVersion, previewEdit } = historyService.methods;
const { acceptGaps, cutover, recopy, trigger, verify } =
  sourceAdminService.methods;

export const adminWalks: readonly Walk[] = [
  {
    title: "a pipeline is created, changed and deleted",
    run: async (here, there, id) => {
      const of = { pipelineId: id };
      const config = lineAs(id, "nobody");
      const update = { ...of, config: { ...config, description: "new" } };
      const listed = async (includeDisabled: boolean): Promise<boolean> => {
        const { pipelines } = await there.answers(admin.listPipelines, {
          includeDisabled,
        });
        return pipelines.some((each) => each.id === id);
      };
      await here.answers(admin.getPipeline, of, { found: false });
      await here.refuses(Code.NotFound, admin.updatePipeline, update);
      await here.refuses(Code.NotFound, admin.enablePipeline, of);
      await here.refuses(Code.NotFound, admin.disablePipeline, of);
      await here.refuses(Code.NotFound, acceptGaps, of);
      await here.refuses(Code.NotFound, admin.deletePipeline, of);
      await here.refuses(Code.NotFound, recopy, of);
      await here.refuses(Code.NotFound, verify, of);
      await here.refuses(Code.NotFound, trigger, of);
      await here.refuses(Code.NotFound, cutover, of);
      await here.refuses(Code.NotFound, listChanges, of);
      await here.refuses(Code.NotFound, previewEdit, of);
      await here.refuses(Code.NotFound, changePipelines, { enable: [id] });
      const endless = { ...config, edges: [] };
      await here.refuses(Code.InvalidArgument, admin.createPipeline, {
        config: endless,
      });

      await here.answers(admin.createPipeline, { config }, { success: true });
      await there.answers(admin.createPipeline, { config }, { success: false });
      await there.answers(admin.getPipeline, of, {
        found: true,
        status: { version: 1n, enabled: true },
      });
      await there.answers(admin.updatePipeline, update, {
        success: true,
        version: 2n,
      });
      await here.refuses(Code.InvalidArgument, admin.updatePipeline, {
        ...of,
        config: endless,
      });
      await here.answers(admin.getPipeline, of, {
        config: { description: "new" },
        status: { version: 2n },
      });
      const { changes } = await here.answers(listChanges, of);
      assertEquals(changes.map(({ kind }) => kind), ["updated", "created"]);
      await here.answers(previewEdit, { config }, { effects: [] });
      await here.answers(getVersion, of, { version: 1n, config: { id } });
      await here.refuses(Code.NotFound, getVersion, { ...of, version: 3n });
      assertEquals(await listed(false), true);
      await here.answers(acceptGaps, of, { accepted: {} });
      await here.answers(
        admin.disablePipeline,
        { ...of, drain: true },
        { pendingRecords: 0n },
      );
      assertEquals([await listed(false), await listed(true)], [false, true]);
      await there.answers(admin.enablePipeline, of, { success: true });
      await here.answers(changePipelines, { enable: [id] }, { warnings: [] });
      await here.answers(recopy, of, { tables: [] });
      await here.refuses(Code.FailedPrecondition, trigger, of);
      await here.answers(admin.deletePipeline, of, { success: false });
      await here.answers(
        admin.deletePipeline,
        { ...of, force: true },
        { success: true },
      );
      await there.answers(admin.getPipeline, of, { found: false });
      await there.refuses(Code.NotFound, admin.deletePipeline, of);
    },
  },
  {
    title: "the status of the cluster and of a node",
    run: async (here, there) => {
      const seen = await here.answers(
        admin.getClusterStatus,
        {},
        {
          health: ClusterHealth.Healthy,
          nodes: [{ nodeId: 1n }, { nodeId: 2n }, { nodeId: 3n }],
        },
      );
      const { leaderId, term } = seen;
      await there.answers(admin.getClusterStatus, {}, { leaderId, term });
      const { metrics } = await here.answers(admin.getMetrics, {});
      const [name] = Object.keys(metrics);
      const one = await here.answers(admin.getMetrics, {
        metricNames: [name!],
      });
      assertEquals(Object.keys(one.metrics), [name]);
    },
  },
];
