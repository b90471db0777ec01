/** The cursors of a source, as its Worker reaches them. Partitions that advance together share one message. */
import { ConveyorError } from "../../../base/errors.ts";
import type { CursorStore } from "../../../sdk/cursors/cursor_store.ts";
import type { Link } from "./link.ts";
import type {
  Advanced,
  DriverCalls,
  PartitionCursor,
  RouterCalls,
} from "./worker_calls.ts";

export function routerCursors(
  router: Link<DriverCalls, RouterCalls>,
): CursorStore {
  const waiting: PartitionCursor[] = [];
  let answers: Promise<readonly Advanced[]>;
  const send = () => router.call("advanceCursors", waiting.splice(0));
  return {
    load: (_sourceId, partition) => router.call("loadCursor", partition),
    rewound: (_sourceId, partition, saved) =>
      router.call("rewound", { ...saved, partition }),
    epoch: (_sourceId, partition) => router.call("epoch", partition),
    restoredAt: () => router.call("restoredAt", undefined),
    save: (_sourceId, partition, saved) =>
      router.call("saveCursor", { ...saved, partition }),
    advance: async (partition, saved) => {
      const at = waiting.push({ ...saved, partition }) - 1;
      if (at === 0) answers = Promise.resolve().then(send);
      const answer = (await answers)[at]!;
      if (typeof answer === "boolean") return answer;
      throw new ConveyorError(answer.code, answer.message);
    },
  };
}
