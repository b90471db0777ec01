import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { placementService } from "../../../../proto/services.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import type { Walk } from "./walk.ts";

const { methods } = placementService;

export const placementWalks: readonly Walk[] = [{
  title: "routers check and run stages for each other",
  run: async (here, there, name) => {
    const config = configCodec.encode({ id: name });
    await here.answers(methods.checkStages, { config }, { stages: [] });
    await here.refuses(Code.InvalidArgument, methods.checkStages, {});
    const stage = { pipelineId: name, stageId: "store" };
    const options = JSON.stringify({
      path: `${Deno.makeTempDirSync()}/a.jsonl`,
    });
    const connector = { ...stage, name: "file", role: "sink", options };
    const { nodeIds } = await here.answers(methods.findSharers, connector);
    assertEquals(nodeIds, [1, 2, 3]);
    await there.answers(
      methods.seeMark,
      { connector, mark: "x" },
      { isSeen: false },
    );
    await here.answers(
      methods.runStep,
      { connector, step: "holds" },
      { result: "" },
    );
    await here.refuses(Code.InvalidArgument, methods.runStep, {
      connector,
      step: "write",
    });
    await there.answers(methods.callStage, stage, {
      error: { noAnswer: "unsent" },
    });
    assertEquals(await here.stream(methods.getKeys, [stage]), []);
    await here.answers(methods.fetchKeys, { nodeId: 1 });
    const claim = { ...stage, nodeId: 1, digests: new Uint8Array(16) };
    await there.answers(methods.claimKeys, claim, { known: [], busy: [] });
    await here.refuses(Code.FailedPrecondition, methods.claimKeys, stage);
    await here.refuses(Code.InvalidArgument, methods.claimKeys, {
      ...claim,
      digests: new Uint8Array(3),
    });
    await here.refuses(Code.InvalidArgument, methods.claimKeys, {
      ...claim,
      arrived: { entries: new Uint8Array(3) },
    });
    const waiting = { ...stage, rate: 5, records: 1 };
    await there.answers(methods.reserveRate, waiting, {
      records: 1,
      sharers: 3,
    });
    await here.refuses(Code.InvalidArgument, methods.reserveRate, stage);
    await there.answers(methods.getGroupCalls, { groupId: "g" }, { calls: [] });
    await here.refuses(Code.InvalidArgument, methods.getGroupCalls, {});
    Deno.removeSync(JSON.parse(options).path.replace("/a.jsonl", ""));
  },
}];
