/** DeadLetters. */
import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  type DeadLettersMethods,
  ReplayStatus,
} from "../../../../proto/messages/dead_letters.ts";
import { serviceOf } from "../../../../proto/service.ts";
import { sparesService } from "../../../../proto/services.ts";
import type { Walk } from "./walk.ts";

const { methods: letters } = serviceOf<DeadLettersMethods>(
  "conveyor.router.DeadLetters",
);

export const letterWalks: readonly Walk[] = [
  {
    title: "dead letters are stored, read, replayed and discarded",
    run: async (here, there, pipelineId) => {
      const filter = { pipelineId };
      const letter = (sequenceNumber: bigint) => ({
        record: { id: { sourceId: pipelineId, sequenceNumber } },
        pipelineId,
        stageId: "store",
        errorCode: "DATA_LOSS",
      });
      const keep = { letters: [letter(1n), letter(2n)] };
      assertEquals(await here.stream(letters.list, [{ filter }]), []);
      await here.refuses(Code.NotFound, letters.get, { deadLetterId: "none" });
      await here.answers(letters.stats, { filter }, { count: 0n });
      await here.refuses(Code.InvalidArgument, letters.keep, {
        letters: [{ pipelineId }],
      });

      await here.answers(letters.keep, keep);
      const kept = await here.stream(letters.list, [{ filter }]);
      const ids = kept.map(({ deadLetterId }) => deadLetterId);
      assertEquals(ids.length, 2);
      await here.answers(
        letters.get,
        { deadLetterId: ids[0]! },
        { pipelineId },
      );
      await here.answers(letters.stats, { filter }, { count: 2n });
      const found = await here.stream(letters.search, [{ filter }]);
      assertEquals(found[0]!.groups[0]!.deadLetterIds, ids);
      const none = { filter, text: "in no record" };
      const nothing = await here.stream(letters.search, [none]);
      assertEquals(nothing.flatMap(({ groups }) => groups), []);
      // Each node stores its own dead letters.
      await there.answers(letters.stats, { filter }, { count: 0n });
      const { holders } = await here.answers(letters.listHolders, {});
      const counts = await Promise.all(
        holders.map(async ({ nodeId }) =>
          (await there.answers(letters.stats, {
            filter: { ...filter, nodeId },
          })).count
        ),
      );
      assertEquals(counts.filter((count) => count > 0n), [2n]);
      await here.refuses(Code.NotFound, letters.stats, {
        filter: { nodeId: 99n },
      });
      const replayed = await here.stream(letters.replay, [{ filter }]);
      const refused = replayed.filter(({ status }) =>
        status !== ReplayStatus.Settled
      );
      assertEquals(refused.length, 2, "there is no such pipeline");
      const { jobs } = await here.answers(letters.listReplays, { filter });
      const { replayId, failed } = jobs.at(-1)!;
      assertEquals(failed, 2n);
      const { job } = await here.answers(letters.cancelReplay, { replayId });
      assertEquals(job, jobs.at(-1));

      await here.refuses(Code.InvalidArgument, letters.setAside, filter);
      await here.refuses(Code.NotFound, letters.setAside, {
        pipelineId,
        recordName: "none",
      });
      await here.refuses(Code.InvalidArgument, letters.getBlocked, {});
      await here.refuses(Code.NotFound, letters.getBlocked, {
        recordName: "none",
      });
      await here.refuses(Code.InvalidArgument, letters.replay, {});
      await here.refuses(Code.InvalidArgument, letters.discard, {});
      const one = { deadLetterIds: ids.slice(0, 1) };
      await here.answers(letters.discard, { filter: one }, { discarded: 1n });
      await here.answers(letters.discard, { filter: one }, { discarded: 0n });
      await here.refuses(Code.InvalidArgument, letters.discard, { filter });
      await here.answers(
        letters.discard,
        { filter, yes: true },
        { discarded: 1n },
      );
      await here.refuses(Code.NotFound, letters.get, {
        deadLetterId: ids[0]!,
      });
    },
  },
  {
    title: "a router keeps spares only in the latest session of their lot",
    run: async (here, _there, lot) => {
      const { listSpares, keepSpares, findKnown } = sparesService.methods;
      await here.refuses(Code.Aborted, keepSpares, { lot, session: "a" });
      const [page] = await here.stream(listSpares, [{ lot, session: "a" }]);
      assertEquals(page!.ids, []);
      await here.answers(keepSpares, { lot, session: "a" });
      await here.answers(findKnown, { ids: ["none"] }, { ids: [] });
    },
  },
  {
    // After a move the router stores no dead letters for a while, so this comes last.
    title: "a router without dead letters has none to move",
    run: async (here) => {
      const { holders } = await here.answers(letters.listHolders, {});
      const { nodeId } = holders[0]!;
      assertEquals(await here.stream(letters.move, [{ nodeId }]), []);
    },
  },
];
